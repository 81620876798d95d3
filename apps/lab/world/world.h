// SPDX-License-Identifier: Apache-2.0
//
// A deployment's nodes in virtual time: one seeded event queue, a network, a
// disk and a clock for each node. Equal seeds and equal calls give equal runs,
// on every compiler; the digest says so. It knows the faults there can be, not
// when to inject them: whoever drives it does that from alarms.
//
// Timer changes of a step take effect at once, everything else of it when its
// persists are durable; syncs cover all that was appended when they began.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "apps/lab/world/disk.h"
#include "apps/lab/world/event_queue.h"
#include "apps/lab/world/network.h"
#include "apps/lab/world/payloads.h"
#include "apps/lab/world/simulated_node.h"
#include "core/base/digest.h"

namespace parley {

class HeldTimeouts;
class RetransmitTimers;

struct WorldSetting {
  std::uint32_t nodes_count = 0;
  std::uint64_t seed = 0;
  NetworkSetting network{};
  Duration sync_min = 100us;
  Duration sync_max = 2ms;
  bool digest = true;          ///< Keep the running trace digest.
  bool observe_steps = false;  ///< Call WorldObserver::on_step and on_step_durable.
  /// Whether every frame's evidence tells flipped bits; otherwise the link's
  /// checksum is taken to drop damaged frames.
  bool evidence_detects_damage = false;
  bool reports_loss = false;        ///< Nodes boot with Boot::loss, and so with a recovery guard.
  bool keeps_disk_history = false;  ///< For Disk::as_of.
};

/// Who watches and drives a world. May call the world's submit and alarm at any
/// time, everything else from on_alarm only.
class WorldObserver {
 public:
  virtual ~WorldObserver() = default;
  /// Everything a step took in and put out, before any of it is durable.
  virtual void on_step(PrincipalId /*node*/, const NodeInput& /*input*/,
                       const std::vector<std::uint64_t>& /*chosen*/, const NodeOutput& /*output*/) {
  }
  /// What left the node. Its notes, replies, decides and outputs are for the observer.
  virtual void on_released(PrincipalId /*node*/, const NodeOutput& /*output*/) {}
  virtual void on_notes(PrincipalId /*node*/, const std::vector<NodeOutput::Noted>& /*notes*/) {}
  /// No crash can undo the output's steps any more: before anything of it leaves the
  /// node, or at a crash that it survives on disk. For its notes and decides. A crash may still
  /// lose the steps' background writes.
  virtual void on_durable(PrincipalId /*node*/, const NodeOutput& /*output*/) {}
  /// Called once for each on_step that becomes durable, in the same order and before on_durable.
  /// The steps that are still waiting for this call at on_crashed are lost.
  virtual void on_step_durable(PrincipalId /*node*/) {}
  /// A damaged frame was taken for an authentic one.
  virtual void on_forged(PrincipalId /*node*/) {}
  virtual void on_crashed(PrincipalId /*node*/) {}
  /// For Boot::founding of a node that is about to start.
  virtual std::optional<Founding> founding_of(PrincipalId /*node*/) { return std::nullopt; }
  /// The node is about to take its first input. False: it refuses to start.
  virtual bool prepare(PrincipalId /*node*/, Boot& /*boot*/) { return true; }
  /// A node with a wrong file may number its peers otherwise than the world does. These two
  /// translate. Nullopt: the hello between the two has failed.
  virtual PrincipalId node_called(PrincipalId /*sender*/, PrincipalId principal) {
    return principal;
  }
  virtual std::optional<PrincipalId> link(PrincipalId from, PrincipalId /*to*/) { return from; }
  /// The same for a frame that was sent before the sender's latest start.
  virtual std::optional<PrincipalId> earlier_link(PrincipalId from, PrincipalId to) {
    return link(from, to);
  }
  virtual bool admits(PrincipalId /*node*/, const Arrived& /*arrived*/) { return true; }
  /// The node has taken its first input, for the first time or again.
  virtual void on_booted(PrincipalId /*node*/) {}
  /// The node is about to take an input that has waited for the end of a pause.
  virtual void on_resuming(PrincipalId /*node*/) {}
  virtual void on_alarm(std::uint64_t /*token*/) {}
};

class World {
 public:
  using MakeNode = std::function<std::unique_ptr<SimulatedNode>(PrincipalId self, Chooser&)>;

  /// `observer` outlives the world.
  World(const WorldSetting& setting, MakeNode make_node, WorldObserver& observer);
  ~World();

  /// Effect: boots the node for the first time, now.
  void boot(PrincipalId node);
  /// Effect: events happen in order until `until` has passed, the queue is empty,
  /// or stop() was called.
  void run(Duration until);
  void stop() { stopped_ = true; }

  void submit(PrincipalId node, InstanceId instance, RequestId request, PortId port,
              SharedBytes value, Duration after = {});
  /// The node takes the request now, ahead of all queued events. Precondition: it is running.
  void tell(PrincipalId node, const Request& request) { step(node, request); }
  void alarm(Duration at, std::uint64_t token);
  /// The node takes the input now. False: it is down or paused.
  bool reload(PrincipalId node, const Reload& next);

  /// Faults, and their ends. A crashed node loses memory, timers, callers and,
  /// as Disk::crash says, what was not synced.
  void crash(PrincipalId node, bool torn);
  void restart(PrincipalId node);
  bool alive(PrincipalId node) const { return slots_[node.value].machine != nullptr; }
  /// A pause is never shortened: the postponed timers are queued for its end, and a node that
  /// took new input before them would act on an expired lease.
  void pause(PrincipalId node, Duration until) {
    Duration& end = slots_[node.value].paused_until;
    if (until > end) end = until;
  }
  Duration paused_until(PrincipalId node) const { return slots_[node.value].paused_until; }
  /// From now on the node's clock gains this many parts per million.
  void drift(PrincipalId node, std::int32_t ppm) { slots_[node.value].drift_ppm = ppm; }
  /// From now on a sync takes this many times as long as the setting says.
  void slow_disks(std::int64_t factor) { sync_factor_ = factor; }
  bool has_slow_disks() const { return sync_factor_ > 1 || now_ < disks_hang_until_; }
  /// No sync that the node begins from now on ends before that time.
  void hang_disk(PrincipalId node, Duration until);
  /// Whether the output of some step of the node waits for a sync.
  bool holds_output(PrincipalId node) const;
  Network& network() { return network_; }
  /// It may be replaced while its node is down.
  Disk& disk(PrincipalId node);
  /// Null where the node has none, or is down.
  const Node* kernel(PrincipalId node) const {
    return alive(node) ? slots_[node.value].machine->kernel() : nullptr;
  }
  /// The application side of a program on that node; null: there is none, or the node is down.
  Component* component(PrincipalId node, InstanceId instance) const {
    return alive(node) ? slots_[node.value].machine->component(instance) : nullptr;
  }
  /// For checkers; null where there is none, or the node is down.
  const Machine* machine(PrincipalId node, InstanceId instance) const {
    return alive(node) ? slots_[node.value].machine->machine(instance) : nullptr;
  }

  /// Whether one of the node's running timers has a key for which `is_wanted` is true.
  bool has_timer(PrincipalId node, const std::function<bool(const TimerKey&)>& is_wanted) const;

  Duration now() const { return now_; }
  std::uint32_t nodes_count() const { return static_cast<std::uint32_t>(slots_.size()); }
  /// Order-dependent over all that happened: time, node, input, output.
  std::uint64_t digest() const { return digest_.value(); }
  std::uint64_t node_steps() const { return node_steps_; }
  /// Inputs that a machine saw: frames other than acknowledgements, requests,
  /// machine timers, boots.
  std::uint64_t machine_steps() const { return machine_steps_; }
  std::uint64_t events() const { return events_; }
  /// Frames with flipped bits that a node had to reject by their evidence.
  std::uint64_t damaged_frames() const { return damaged_frames_; }

 private:
  static constexpr std::uint32_t none = UINT32_MAX;

  /// Kept small: a world may hold a million.
  struct Slot {
    std::unique_ptr<SimulatedNode> machine;         ///< Null: down.
    std::unique_ptr<struct DiskQueue> disk;         ///< Null: never persisted anything.
    std::unique_ptr<RetransmitTimers> retransmits;  ///< Null: it has published nothing.
    std::unique_ptr<HeldTimeouts> held_timeouts;    ///< Null: it has had none.
    Duration paused_until{};
    std::uint32_t timers = none;  ///< First of a list in the pool.
    std::uint32_t incarnation = 0;
    std::int32_t drift_ppm = 0;
  };
  struct TimerEntry {
    TimerKey key;
    std::uint32_t node;  ///< `none`: cancelled.
    std::uint32_t next;
  };
  struct DeliveryEntry {
    Frame frame;
    PrincipalId from;
    PrincipalId to;
    std::uint32_t incarnation;  ///< The sender's.
    std::uint32_t flips;
  };
  struct RequestEntry {
    PrincipalId node;
    std::uint32_t incarnation;
    InstanceId instance;
    PortId port;
    RequestId request;
    SharedBytes value;
  };
  struct NodeEvent {  ///< Sync of, or hello to, one incarnation of a node.
    PrincipalId node;
    std::uint32_t incarnation;
    PrincipalId peer{};
    std::uint32_t peer_incarnation = 0;
  };

  class Choices final : public Chooser {
   public:
    explicit Choices(Prng prng) : prng_(prng) {}
    std::uint64_t choose(InstanceId instance, std::uint64_t bound) override;
    std::vector<std::uint64_t> chosen;

   private:
    Prng prng_;
  };

  void happen(const Event& event);
  void deliver(const Event& event);
  void fire(const Event& event);
  void synced(const Event& event);
  void request(const Event& event);
  void hello(const Event& event);

  bool postponed(const Event& event, const Slot& slot);
  void step(PrincipalId node, const NodeInput& input);
  void digest_step(PrincipalId node, const NodeInput& input, const NodeOutput& output);
  void apply_timers(PrincipalId node, const NodeOutput& output);
  void cancel_timer(Slot& slot, const TimerKey& key);
  void write(PrincipalId node, Slot& slot);
  void enqueue_durable(DiskQueue& queue, bool blocks);
  void begin_sync(PrincipalId node, Slot& slot);
  void release(PrincipalId node, const NodeOutput& output);
  void send(PrincipalId from, PrincipalId to, const Frame& frame);
  void flip_bits(std::uint32_t seed);
  /// The sender's incarnation that the receiver last heard of; null in worlds
  /// too large to tell links apart.
  std::uint32_t* heard(PrincipalId receiver, PrincipalId sender);

  WorldSetting setting_;
  MakeNode make_node_;
  WorldObserver& observer_;
  /// The latest crash or start, either of which changes a connection of every other node.
  Duration reconnected_at_ = Duration::min();
  Prng timer_prng_;
  Prng disk_prng_;
  Choices choices_;
  Network network_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> heard_;
  EventQueue queue_;
  Payloads<TimerEntry> timers_;
  Payloads<DeliveryEntry> deliveries_;
  Payloads<RequestEntry> requests_;
  Payloads<NodeEvent> node_events_;
  Payloads<std::uint64_t> alarms_;
  std::vector<std::unique_ptr<NodeOutput>> spare_outputs_;
  NodeOutput output_;
  Bytes received_;
  Duration now_{};
  std::int64_t sync_factor_ = 1;
  Duration disks_hang_until_{};
  bool stopped_ = false;
  Fingerprint digest_;
  std::uint64_t node_steps_ = 0;
  std::uint64_t machine_steps_ = 0;
  std::uint64_t events_ = 0;
  std::uint64_t damaged_frames_ = 0;
};

}  // namespace parley
