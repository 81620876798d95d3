// SPDX-License-Identifier: Apache-2.0
//
// Drives one pure node in real time: feeds it frames, requests and timers, and
// performs what it puts out. What a step sends, answers or decides leaves only
// when the blocking writes of it and of every step before it are durable. What the steps
// of one wake-up write is one batch; steps go on while it is synced, and what they write
// makes up the next (adaptive group commit). Background writes hold nothing back, unless
// their sync stalls: a node whose disk hangs must not look healthy to its peers.
//
// Timers and notes take effect at once: nobody outside can see them. A timer of no
// time fires when all inputs of the wake-up have been taken in, so that a machine can
// treat as one what came together. Belongs to one loop's thread.
//
// Backends that take delay reports (core/api/node_delays.h) have their timeouts fired only
// after the links were read, so that a node that was stalled itself does not blame a peer.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "apps/control/code/peer_filter.h"
#include "apps/control/links/held_timeouts.h"
#include "apps/control/links/retransmit_timers.h"
#include "apps/host/links/links.h"
#include "apps/host/node/check_queue.h"
#include "apps/host/node/protocol_meters.h"
#include "apps/host/node/rejected_peers.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/os/histogram.h"
#include "apps/host/os/timer_heap.h"
#include "apps/host/storage/committer.h"
#include "apps/service/commit_delay.h"
#include "apps/service/disk/log_growth.h"
#include "core/base/prng.h"
#include "core/kernel/node.h"

namespace parley {

class DelayReporter;
class ProgramGuard;
class RefinementGuard;
class TraceWriter;
class Workers;

/// By instance, 0 for the kernel itself, and declaration.
using NoteKey = std::pair<InstanceId, const NoteDeclaration*>;
struct NoteKeyHash {
  std::size_t operator()(const NoteKey& key) const {
    return std::hash<const void*>{}(key.second) ^ (std::size_t{key.first.value} << 1);
  }
};

/// Hears what the programs of a node do, on the node's thread. Must not call the driver back
/// before it returns.
class ProgramWatcher {
 public:
  virtual ~ProgramWatcher() = default;
  /// Of any instance, at once.
  virtual void on_notes(const std::vector<NodeOutput::Noted>& notes) = 0;
  /// Once they cannot be undone any more.
  virtual void on_outputs(const std::vector<NodeOutput::Told>& outputs) = 0;
};

struct DriverStatistics {
  std::array<std::uint64_t, std::variant_size_v<NodeInput>> inputs{};
  std::uint64_t persists = 0;
  std::uint64_t sends = 0;
  std::uint64_t timer_changes = 0;
  std::uint64_t replies = 0;
  std::uint64_t decides = 0;
  std::uint64_t draws = 0;
  std::uint64_t requests_expired = 0;
  std::unordered_map<NoteKey, std::uint64_t, NoteKeyHash> notes;
  std::map<InstanceId, std::uint64_t> decided_position;
  std::map<InstanceId, LogGrowth> logs;
  DurationHistogram commit_seconds{std::chrono::microseconds{62}};
  DurationHistogram step_seconds{std::chrono::microseconds{1}};  ///< Of one step in 64.
};

class Driver final : public LinkReceiver, private Chooser {
 public:
  /// The answer to a request; nullopt: none came in time, the outcome is unknown.
  using Answer = std::function<void(std::optional<SharedBytes> value)>;

  struct Parts {
    const Tables& tables;
    PrincipalId self;
    const Keys& keys;
    EventLoop& loop;
    Workers& workers;
    Committer& committer;
    TraceWriter* trace;  ///< May be null.
    RefinementGuard* guard = nullptr;
    ProgramGuard* programs = nullptr;
    /// The store cannot be trusted, or the guard found something: called once, and
    /// nothing happens after it.
    std::function<void(const Error&)> failed;
  };

  explicit Driver(Parts parts);
  ~Driver() override;

  /// Effect: where frames go from now on. Precondition: before boot.
  void attach(FrameOutlet& outlet) { outlet_ = &outlet; }
  /// The same for programs; without it nobody hears them.
  void attach(ProgramWatcher& watcher) { watcher_ = &watcher; }
  void attach(PeerFilter& filter) { filter_ = &filter; }
  /// Where health checks go, which are frames but no statements (apps/control/health/heartbeat.h).
  void attach_heartbeats(std::function<void(PrincipalId from, ByteView frame)> take) {
    take_heartbeat_ = std::move(take);
  }
  /// `task` runs whenever the steps of a wake-up are through. It must not call the driver.
  void attach_settled(Task task) { on_settled_ = std::move(task); }
  /// `task` runs before the node takes an input. It may call `tell`.
  void attach_before_input(std::function<void(SteadyClock::time_point now)> task) {
    before_input_ = std::move(task);
  }
  /// Steps the node with a request that needs no answer, ahead of the timers that are due.
  void tell(InstanceId instance, PortId port, ByteView value);
  /// The node's first step.
  void boot(const Boot& boot);

  void on_frame(PrincipalId from, ByteView frame) override;
  void on_peer_restarted(PrincipalId peer) override;
  void on_peer_greeted(PrincipalId peer, ByteView extensions) override;
  void on_connection_changed() override;
  bool congested(PrincipalId peer) const override;
  /// Effect: what the last steps wrote begins to be synced, what they sent
  /// leaves. To be called when a wake-up's inputs are through.
  void settle() override;

  void request(InstanceId instance, PortId port, ByteView value, Duration deadline, Answer answer);
  void change_membership(InstanceId instance, SharedMembership membership);
  /// Fires the timers that are due.
  void catch_up();
  /// The node steps with it, and with nothing before it: a program whose state has been carried
  /// over must take no further step. Parts::tables and Parts::keys stay those of the node's start.
  void reload(const Reload& next);
  /// Blocks until the store has the batch that is being written. Returns the changes that follow
  /// it.
  const std::vector<StoreChange>& await_store();
  /// As if a step had made these blocking writes. The next step begins their commit.
  void write(std::vector<StoreChange> changes);
  /// Ends the node with Parts::failed. If a step is running, none of its output is performed.
  void fail(const Error& error);

  /// Nothing is being checked, synced or held back.
  bool idle() const {
    return !committing_ && next_.output.persists.empty() && answered_.empty() && checks_.idle();
  }
  /// As ServiceDriver::durable_step.
  std::optional<std::uint64_t> durable_step() const {
    return failed_ || next_.blocks || syncing_.blocks ? std::nullopt : std::optional{steps_};
  }
  bool syncing() const { return committing_; }
  /// About the shortest of the recent syncs.
  Duration sync_time() const { return sync_time_; }
  /// About how much the steps have put out that is not durable yet.
  std::size_t unsynced_bytes() const { return syncing_.bytes + next_.bytes; }
  bool has_failed() const { return failed_; }
  const DriverStatistics& statistics() const { return statistics_; }
  const ProtocolMeters& meters() const { return meters_; }
  const RejectedPeers& rejected_peers() const { return rejected_peers_; }
  const Node& node() const { return node_; }
  /// Null: programs are not checked.
  const ProgramGuard* programs() const { return parts_.programs; }
  std::size_t timers_count() const {
    return timers_.size() + timeouts_.size() + settling_timers_.size();
  }
  std::size_t requests_count() const { return requests_.size(); }

 private:
  /// What steps wrote, and what they do besides once it is durable.
  struct Batch {
    NodeOutput output;                  ///< Without timers; decides and notes for the guard only.
    std::vector<InstanceId> reports{};  ///< One for each write that is WriteMode::Reported.
    bool blocks = false;                ///< Later output waits for it.
    std::size_t steps = 0;
    std::size_t bytes = 0;
    void clear() {
      output.clear();
      reports.clear();
      blocks = false;
      steps = 0;
      bytes = 0;
    }
  };

  std::uint64_t choose(InstanceId instance, std::uint64_t bound) override;

  void step(const NodeInput& input);
  void step_now(const NodeInput& input);
  void record(ByteView input);
  void count_output();
  void change_timers();
  /// Effect: the rest of a step whose writes are durable, unless the guard objects.
  void perform(const NodeOutput& output);
  void answer(Answer answer, std::optional<SharedBytes> value);
  void settle_soon();
  void take_writes();
  void wait_with(Batch& batch);
  /// Whether so much waits for a sync that no more frames should be taken in.
  bool stalled() const;
  void commit_soon();
  void begin_commit();
  void on_committed(const Status& status, Duration took);
  /// Returns whether the timer is set again instead of firing.
  bool postpone(const TimerKey& key, SteadyClock::time_point now);
  void fire_due_timers(SteadyClock::time_point now);
  void fire_settling_timers();
  void fire_timeouts(SteadyClock::time_point polled, SteadyClock::time_point now);
  void on_timer();
  void begin_reports(InstanceId instance);
  void on_report_timer();
  void on_checked(PrincipalId from, const FrameView& frame, bool authentic);
  void arm();

  Parts parts_;
  Prng prng_;
  Node node_;
  FrameOutlet* outlet_ = nullptr;
  ProgramWatcher* watcher_ = nullptr;
  PeerFilter* filter_ = nullptr;
  std::function<void(PrincipalId, ByteView)> take_heartbeat_;
  Task on_settled_;
  std::function<void(SteadyClock::time_point now)> before_input_;
  CheckQueue checks_;
  DriverStatistics statistics_;
  ProtocolMeters meters_;
  std::vector<std::uint64_t> chosen_;
  NodeOutput output_;
  Bytes scratch_;
  RejectedPeers rejected_peers_;

  Batch syncing_;  ///< Its writes are with the committer.
  Batch next_;
  bool committing_ = false;
  bool committing_soon_ = false;
  SteadyClock::time_point commit_began_{};
  Duration sync_time_{};
  CommitDelay commit_delay_;  ///< It counts the writes that are WriteMode::Reported.
  LoopTimer commit_timer_{parts_.loop, [this] { commit_soon(); }};
  std::uint64_t steps_ = 0;
  bool settling_soon_ = false;
  bool failed_ = false;

  struct PendingRequest {
    InstanceId instance;
    Answer answer;
  };
  std::unordered_map<std::uint64_t, PendingRequest> requests_;
  std::vector<std::pair<Answer, std::optional<SharedBytes>>> answered_;  ///< To be told.
  std::uint64_t next_request_;
  TimerHeap<std::uint64_t> deadlines_;

  TimerHeap<TimerKey> timers_;
  TimerHeap<TimerKey> timeouts_;           ///< They wait for the links to be read.
  std::vector<TimerKey> settling_timers_;  ///< Of no time.
  RetransmitTimers retransmit_timers_;
  HeldTimeouts held_timeouts_;
  LoopTimer loop_timer_;
  std::optional<SteadyClock::time_point> armed_;

  std::unique_ptr<DelayReporter> reporter_;
  LoopTimer report_timer_;
};

}  // namespace parley
