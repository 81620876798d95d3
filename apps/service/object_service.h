// SPDX-License-Identifier: Apache-2.0
//
// The one path from a client to an object or a DApp. The Redis port, the HTTP routes, the embedded
// node and the simulator's Redis clients all submit their requests here, and read the status and
// the committed replica from here. For every caller, the service:
//
// - parses a call once, and applies the limits on its size and its reply (call_limits.h);
// - holds a request until the node has an agreed time and the cluster version that it needs;
// - queues a call while too many bytes are in flight (admission_window.h);
// - stamps a command with that time;
// - repeats a read as a write if it finds a key that has expired;
// - repeats a write that the object has deferred, because a blocked client comes first;
// - holds a result until a majority confirms it, while builds differ (comparison/result_check.h);
// - sends it to the instance that serves the object, also during a handover (handovers.h).
//
// Pure: its driver supplies the clocks, the timers and the node.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "apps/service/admission_queues.h"
#include "apps/service/background_work.h"
#include "apps/service/call_targets.h"
#include "apps/service/capabilities.h"
#include "apps/service/object_status.h"
#include "apps/service/replica_supervisor.h"
#include "apps/service/submitted_call.h"
#include "apps/service/version_gate.h"

namespace parley {

class Handovers;

/// Not a port of any instance. The result is Ok once the object has reached
/// ServiceRequest::cluster_version, or NotSupported with the reason why it does not.
inline constexpr PortId port_await_version{0xFFFF};

/// What a port's buffers hold of a call. Their copies limit its size on a node with much data.
enum class PortBuffering : std::uint8_t { None, Request, RequestAndValues };

struct ServiceRequest {
  InstanceId instance;
  PortId port = port_call;  ///< Or port_pull, port_invoke, port_push or port_await_version.
  Bytes value{};
  Duration timeout{};  ///< A Call has its own, and gets this one when its queue advances.
  std::uint32_t cluster_version = 0;
  /// If it is given and expires, a request that is waiting is dropped without an answer.
  std::optional<std::weak_ptr<const void>> caller{};
  /// The caller gets the empty result of a deferred method, and repeats the method itself.
  bool returns_deferral = false;
  /// For a caller that would rather wait than fail under overload; see AdmissionQueue::Waiter.
  std::function<bool()> is_awaited{};
  /// A step of a branch whose method is Parley's own, so that the plugin computes no result.
  bool is_internal = false;
  PortBuffering buffering = PortBuffering::None;
  /// The call gets the reply limit of an empty store if the node has room, as an invoke does.
  bool takes_large_reply = false;
};

struct ServiceAnswer {
  /// An encoded CallResult or Outcome. nullopt: none came in time, so the outcome is unknown.
  std::optional<SharedBytes> value{};
  /// Why the service itself gave up; otherwise empty. `value` then says that nothing was applied.
  std::string_view refusal{};

  std::optional<ByteView> view() const {
    return value ? std::optional{value->view()} : std::nullopt;
  }
};

class ObjectService {
 public:
  using Done = std::function<void(const ServiceAnswer& answer)>;

  /// The references outlive the service, which lives as long as the driver runs tasks.
  ObjectService(ServiceDriver& driver, const Tables& tables, PrincipalId self,
                resp::CallTargets& targets, const ServiceOptions& options = {});
  ~ObjectService();

  /// Precondition: the node has booted.
  void start();
  /// Acts on the instances, hosts and quota that a reload has put into the tables. Precondition:
  /// the node has stepped with that reload.
  void reload();
  /// Refuses the requests that are waiting, and all later ones.
  void stop();
  /// While the object is frozen for an upgrade, calls that write are refused at once.
  void set_frozen(InstanceId object, bool is_frozen);
  /// A node sends nothing while its store waits for disk space, so calls are refused at once.
  void set_awaiting_space(bool awaits) { awaits_space_ = awaits; }

  /// `done` runs later, from a task of the driver. Precondition: the node hosts the instance.
  void submit(ServiceRequest request, Done done);
  /// Calls `done` once no crash can undo what the replica shows now, or with false after `timeout`.
  void await_durable(InstanceId object, Duration timeout, std::function<void(bool)> done);

  /// What the node must take before any other input, because it has stalled for so long that its
  /// engines would stamp commands with an outdated time. The requests need no answer.
  std::vector<ServiceRequest> overdue_reports(Duration now);

  BackgroundWork& background() { return background_; }
  const MemoryShares& memory() const { return memory_; }
  Handovers& handovers() const { return *handovers_; }
  /// The instance that now serves the object which `instance` belongs or belonged to. Requests,
  /// stamps and versions follow it. The other functions here describe the given instance while this
  /// node hosts it, and the serving one otherwise.
  InstanceId serving(InstanceId instance) const;

  /// The calls that wait for admission.
  std::size_t queued_calls(InstanceId object) const { return queues_.waiting(object); }
  /// A larger batch of writes would take too long on the cluster's links.
  std::size_t batch_bytes_max(InstanceId object) const {
    return queues_.batch_bytes_max(serving(object));
  }
  ObjectStatus status(InstanceId object) const;
  /// The object after all methods that this node knows to be committed, valid until the node's next
  /// step. Null if the backend shows none, or the object is suspended. It is current only while
  /// `follows_log`.
  const Object* replica(InstanceId object) const;
  bool follows_log(InstanceId object) const;
  /// Whether one method may touch any number of keys.
  bool has_single_log(InstanceId object) const;
  /// The version under which the object applies the next command.
  std::uint32_t cluster_version(InstanceId object);
  /// As VersionGate::is_known_below.
  bool is_version_known_below(InstanceId object, std::uint32_t version);
  /// Whether the object records blocked clients, and defers methods for their sake.
  bool records_waits(InstanceId object);
  /// The timestamp that a command would get now.
  std::uint64_t stamp_ms(InstanceId object);

  /// The reference is valid until the next call.
  const Capabilities& capabilities(const ObjectEntry& object) const;
  /// Null unless this node hosts the object and its backend has a log.
  ReplicaSupervisor* supervisor_of(InstanceId object) const;
  /// Null if the replicas of the object cannot be compared.
  StateComparison* comparison(InstanceId object) const;
  /// Null if their results cannot.
  ResultCheck* result_check(InstanceId object) const;
  /// As ResultCheck::needs_confirmation.
  bool needs_confirmation(InstanceId object) const;

  const resp::CallTarget& target(InstanceId instance) { return targets_.of(hosted(instance)); }
  /// Of the objects with a log that this node hosts.
  const std::vector<std::unique_ptr<ReplicaSupervisor>>& supervisors() const {
    return supervisors_;
  }
  ServiceDriver& driver() const { return driver_; }
  const Tables& tables() const { return tables_; }
  PrincipalId self() const { return self_; }
  ServiceMutation mutation() const { return options_.mutation; }

 private:
  struct Pending {
    ServiceRequest request;
    SubmittedCall call;
    Done done;
    Duration since;
    Duration deadline;
    bool is_adapted = false;
    bool is_deferrable = false;
    std::optional<Duration> deferred_since{};
    Duration deferred_until{};
    bool is_in_doubt = false;  ///< An earlier attempt may have been applied, or may still be.
    bool may_repeat = false;
    std::shared_ptr<const void> use{};                 ///< Of its instance.
    std::vector<std::shared_ptr<void>> disk_shares{};  ///< Of its SpaceClaim.
    AdmissionQueue* queue = nullptr;                   ///< That admitted the attempt in flight.
    AdmissionWindow::Ticket ticket{};

    void finish(const ServiceAnswer& answer) const;
  };
  using SharedPending = std::shared_ptr<Pending>;

  void follow_instances();
  InstanceId hosted(InstanceId instance) const;
  const char* reroute(Pending& pending);
  bool follow_move(const SharedPending& pending, const ServiceAnswer& answer);
  const ObjectEngine* engine_of(InstanceId object) const;
  VersionGate& gate_of(InstanceId object);
  const ReplicaSupervisor* part_without_ids(InstanceId instance) const;
  std::uint32_t version_needed(InstanceId object, const resp::CallTarget& called,
                               const SubmittedCall& call);

  const char* outage_of(const ServiceRequest& request, CallMode mode) const;
  bool has_space(const SharedPending& pending, Duration now);
  void advance(const SharedPending& pending, Duration now, bool has_queued = false);
  bool admit(const SharedPending& pending, Duration now, bool has_queued);
  void hold(const SharedPending& pending);
  void release_held();
  void send(const SharedPending& pending, Duration left);
  void on_answer(const SharedPending& pending, const ServiceAnswer& answer);
  void answer_soon(const SharedPending& pending, ServiceAnswer answer);

  ServiceDriver& driver_;
  const Tables& tables_;
  PrincipalId self_;
  resp::CallTargets& targets_;
  ServiceOptions options_;
  BackgroundWork background_{driver_};
  MemoryShares memory_;
  std::unique_ptr<Handovers> handovers_;
  std::vector<std::unique_ptr<ReplicaSupervisor>> supervisors_;
  std::vector<std::unique_ptr<ReplicaSupervisor>> retired_;  ///< Late tasks may still use them.
  std::map<InstanceId, VersionGate> gates_;
  mutable std::map<InstanceId, Capabilities> capabilities_;  ///< They remember their probes.
  std::vector<InstanceId> frozen_;
  std::deque<SharedPending> held_;
  std::unique_ptr<ServiceDriver::Timer> held_timer_;
  AdmissionQueues queues_;
  bool running_ = false;
  bool awaits_space_ = false;
};

/// The timestamp that a command would get now, with its flags. Precondition: the object takes
/// commands.
std::uint64_t command_stamp(ObjectService& service, InstanceId object);

}  // namespace parley
