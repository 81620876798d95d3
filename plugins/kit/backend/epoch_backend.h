// SPDX-License-Identifier: Apache-2.0
//
// The base of a log backend whose epochs a configuration master decides. The first member of an
// epoch leads it. This class serves calls, talks to the master, keeps the floor of members, watches
// the leader and recovers from lost data. The derived class decides how entries travel, when they
// commit and how a new leader obtains the log.
//
// The definitions are in epoch_steps.h, epoch_calls.h, epoch_changes.h and epoch_recovery.h.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "core/api/machine.h"
#include "core/api/managed_object.h"
#include "core/api/node_delays.h"
#include "core/api/recovery.h"
#include "core/api/replica_status.h"
#include "plugins/kit/backend/epoch_options.h"
#include "plugins/kit/backend/leadership_transfer.h"
#include "plugins/kit/backend/pending_calls.h"
#include "plugins/kit/backend/roster_client.h"

namespace parley::mastered {

/// What a node may have lost of the entries that it acknowledged.
enum class Loss : std::uint8_t { None, LastAppend, Unbounded };

/// The state that every leader has.
struct Leadership {
  EntryIndex first = 0;     ///< Of its own epoch.
  std::uint64_t round = 0;  ///< Of heartbeats, the latest begun.
  std::uint64_t confirmed = 0;
  std::uint32_t beats = 0;          ///< Since the master was asked.
  bool closed = false;              ///< It may have lost entries that it sent, and appends nothing.
  std::deque<PendingRead> reads{};  ///< Neither indices nor rounds fall.

  void encode(StateWriter& out) const {
    for (const std::uint64_t number : {first, round, confirmed, std::uint64_t{beats}}) {
      out.varint(number);
    }
    out.flag(closed);
    encode_pending(out, reads);
  }
};

class EpochBackend : public Machine,
                     public ReplicaReporter,
                     public SalvageableBackend,
                     public CheckpointBackend,
                     public ObservableBackend,
                     public DirectBackend,
                     public TransferringBackend {
 public:
  void step(const Input& input, Effects& effects) override;
  const Object* committed_state() const final { return &replica_.state(); }
  ReplicaStatus replica_status() const final;
  LogTip log_tip() const final { return replica_.log_tip(); }
  std::unique_ptr<Object> state_at_tip() const final { return replica_.state_at_tip(); }
  bool takes_calls() const final;
  void step_call(DirectCall call, Effects& effects) final;
  bool awaits_transfer(const LeadershipTransfer& transfer) const final;

 protected:
  /// `initial` outlives the machine.
  EpochBackend(const Object& initial, const EpochOptions& options, const EpochNotes& notes,
               const EpochBugs& bugs);

  /// Takes its role from the facts that remember() wrote. They are empty at the first start.
  virtual void on_start(ByteView facts, Effects& effects) = 0;
  virtual void on_message(const Deliver& deliver, Effects& effects) = 0;
  /// Serves timer_heartbeat, timer_watch and timer_durable.
  virtual void on_timer(TimerId timer, Effects& effects) = 0;
  /// Takes the master's answer: all epochs from the last completed one on. It may be outdated.
  virtual void on_decided(const std::vector<Membership>& decided, Effects& effects) = 0;
  /// Gives the replica the facts to persist, which include the epoch and life_.
  virtual void remember() = 0;
  /// Discards the state and the timer of a leader, and of a node that is becoming one.
  virtual void stand_down(Effects& effects) = 0;
  /// Sends the entries that the leader has appended, and commits what it can.
  virtual void replicate(Effects& effects) = 0;
  virtual void begin_round(Effects& effects) = 0;
  virtual const Membership& membership() const = 0;
  virtual LogicalTime completed() const = 0;
  /// Null unless this node has taken over its epoch.
  virtual Leadership* leadership() = 0;
  virtual const Leadership* leadership() const = 0;
  /// On a leader: whether it hears too few members to go on.
  virtual bool is_isolated() const = 0;
  virtual PrincipalSet silent_members() const = 0;
  /// On a leader: the latest round that enough members to commit have acknowledged.
  virtual std::uint64_t acknowledged_round() const = 0;
  virtual bool writes_in_background() const = 0;
  /// The entry after which a node that is catching up needs the log.
  virtual std::optional<EntryIndex> needed_entries() const = 0;

  const ReplicatedLog& log() const { return replica_.log(); }
  EntryIndex commit() const { return replica_.commit(); }
  LogicalTime epoch() const { return membership().epoch.value; }
  PrincipalId leader_id() const { return membership().order.front(); }
  bool is_member() const { return membership().members.contains(self_); }
  /// Such a node must acknowledge no entries, or the leader would take it back as a member.
  bool has_left_to_stop() const { return is_stopping_ && !is_member(); }
  bool is_exhausted() const { return log().tip().version > version_max || leadership()->closed; }

  // The log (epoch_steps.h).
  void append_own(EntryKind kind, const std::vector<SharedBytes>& methods, Effects& effects);
  bool take_entries(PrincipalId issuer, EntryIndex previous, std::vector<LogEntry>& entries,
                    LogicalTime voted, Effects& effects);
  bool fits(EntryIndex previous, LogicalTime time) const;
  EntryIndex end_of_message(EntryIndex previous, EntryIndex last) const;
  EntryIndex held() const;
  void note_place(LogicalTime voted, Effects& effects) const;
  void await_writes(Effects& effects);
  void note_recovered_vote(Effects& effects);
  void malformed(PrincipalId issuer, StatementType type, Effects& effects) const;
  void late(PrincipalId issuer, StatementType type, Effects& effects) const;
  void encode_shared(StateWriter& out) const;

  // Calls (epoch_calls.h).
  void commit_to(EntryIndex index, Effects& effects);
  void confirm_rounds(Effects& effects);
  void answer_reads(Effects& effects);
  void give_up_pushes(Effects& effects);

  // Epochs and failure detection (epoch_changes.h).
  std::size_t floor() const {
    return members_floor(roster_.latest().wanted.size(), options_.members_min);
  }
  bool has_vacancy_for(PrincipalId node, std::size_t taken) const;
  std::size_t responding_members() const;
  bool is_caught_up(EntryIndex match, bool probing) const;
  std::vector<PrincipalId> members_without(const PrincipalSet& suspects) const;
  void ask_master(ConfigurationCall call, Effects& effects);
  void look_for_epoch(Effects& effects);
  void propose(std::vector<PrincipalId> order, const PrincipalSet& suspects, Effects& effects);
  void enter_epoch(Effects& effects);
  void follow(Effects& effects);
  void note_promise(Effects& effects) const;
  void announce_members(Effects& effects) const;
  void watch(Effects& effects);
  bool watch_expires(Effects& effects);
  void check_leader(Effects& effects);
  void suspect(Effects& effects);
  bool suspects_leader() const;
  bool is_overdue(PrincipalId node, std::uint32_t silent, bool is_newcomer) const;
  PrincipalSet kept_suspects() const {
    return kept_in_ == epoch() ? kept_suspects_ : PrincipalSet{};
  }
  std::uint32_t initial_silence(PrincipalId member) const;

  // Lost data (epoch_recovery.h).
  Loss loss() const;
  bool abstains() const;
  void finish_recovery(Effects& effects);
  bool refuses_image(PrincipalId issuer, const ImagePart& part, Effects& effects);

  EpochOptions options_;
  bool replays_old_trace_ = false;  ///< Start::replays_old_trace.
  PrincipalId self_{};
  SharedMembership first_;  ///< The deployment's members, which are the first epoch.
  std::uint64_t life_ = 0;  ///< Counts the starts that opened branches. Durable.
  LogReplica replica_;
  EntryIndex verified_ = 0;    ///< The log agrees with the leader's up to here.
  bool leader_heard_ = false;  ///< Since the watch timer was set.
  bool suspecting_ = false;    ///< A removal waits for the master's next answer.
  NodeDelays delays_;
  MasterClient master_;
  RosterClient roster_;
  Branches branches_;

 private:
  struct Recovery {
    RequestId request{};
    RecoveryRequest loss{};
    /// The latest epoch in which the node may have taken part before. 0: it is not known yet.
    LogicalTime fence = 0;
    bool has_left = false;      ///< No leader consults an epoch of which it was a member.
    bool is_dismissed = false;  ///< As port_dismiss_torn_append says.
  };
  struct SuspectedFork {
    RequestId request{};
    EntryIndex last = 0;      ///< The log is kept up to here.
    bool is_evident = false;  ///< A leader has tried to replace it.
  };

  void start(const Start& input, Effects& effects);
  void deliver(const Deliver& input, Effects& effects);
  void fire(TimerId timer, Effects& effects);
  void write_log(LogicalTime voted, Effects& effects);

  void on_submit(const Submit& submit, Effects& effects);
  void on_pull(const Submit& submit, Effects& effects);
  Branch open_branch(Effects& effects);
  void push(RequestId request, std::optional<Branches::Pushed> pushed, Effects& effects);
  std::optional<Note> refusal_of_writes() const;
  void push_read(RequestId request, const Branches::Pushed& pushed, Effects& effects);
  void give_up_reads(Effects& effects);
  Duration call_timeout() const { return options_.call_timeout + 2 * delays_.allowance(); }
  void expect_calls(Effects& effects);
  void on_calls_timer(Effects& effects);

  bool is_below_floor() const { return membership().members.size() < floor(); }
  bool defers_proposal();
  void on_transfer_request(const Submit& submit, Effects& effects);
  void on_answered(const Answered& answered, Effects& effects);
  void on_delay(PrincipalId node, ByteView record, Effects& effects);

  void on_recovery_request(const Submit& submit, Effects& effects);
  void dismiss_torn_append(Effects& effects);
  LogicalTime durable_time() const;
  bool is_restored() const;
  void on_partly_confirmed();
  void on_recovery_timer(Effects& effects);
  void recover_with(const std::vector<Membership>& decided, Effects& effects);
  void leave_fenced_epoch(const PrincipalSet& always_members, Effects& effects);
  void report_recovery(Effects& effects);
  bool overwrites_fork(EntryIndex previous, const std::vector<LogEntry>& entries);

  EpochNotes notes_;
  EpochBugs bugs_;
  std::deque<PendingPush> pushes_;     ///< Ascending indices.
  std::uint64_t branches_opened_ = 0;  ///< Since the start.
  bool has_restarted_ = false;
  bool is_stopping_ = false;
  bool calls_timer_runs_ = false;
  Extension watch_extension_;
  std::uint64_t deferrals_ = 0;  ///< Of proposals in this epoch.
  PrincipalSet kept_suspects_;   ///< Those that this node's proposal kept to fill the floor,
  LogicalTime kept_in_ = 0;      ///< and the epoch that it proposed.
  std::optional<Recovery> recovery_;
  std::optional<SuspectedFork> fork_;
};

}  // namespace parley::mastered

#include "plugins/kit/backend/epoch_calls.h"
#include "plugins/kit/backend/epoch_changes.h"
#include "plugins/kit/backend/epoch_recovery.h"
#include "plugins/kit/backend/epoch_steps.h"
