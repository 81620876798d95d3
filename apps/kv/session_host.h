// SPDX-License-Identifier: Apache-2.0
//
// What a session needs to know that is not on its own connection, and what the
// port counts: the border between the pure part and the sockets.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/kv/access/denial_log.h"
#include "apps/kv/ask.h"
#include "apps/kv/client_info.h"
#include "apps/kv/client_pause.h"
#include "apps/kv/command_log.h"
#include "apps/kv/command_monitor.h"
#include "apps/kv/command_statistics.h"
#include "apps/kv/discovery.h"
#include "apps/kv/dry_run_forecast.h"
#include "apps/kv/latency_monitor.h"
#include "apps/kv/port_activity.h"
#include "apps/kv/request_parser.h"
#include "apps/kv/script_cache.h"
#include "apps/kv/served_names.h"
#include "apps/kv/slow_log.h"
#include "apps/kv/subscriptions.h"
#include "apps/kv/tracking/key_tracker.h"
#include "apps/kv/waiters.h"
#include "apps/service/admin_action.h"
#include "apps/service/cache_inquiry.h"
#include "apps/service/capabilities.h"
#include "apps/service/data_commands.h"
#include "apps/service/object_status.h"
#include "apps/service/password.h"
#include "apps/service/readable_replica.h"
#include "apps/service/service_driver.h"
#include "apps/service/store_figures.h"
#include "core/api/call.h"
#include "core/api/object.h"
#include "core/api/plugin.h"
#include "core/api/valkey_compatibility.h"
#include "core/objects/session_object.h"

namespace parley::resp {

/// Equal for all sessions of a port. A reload changes the limits, the password and the served
/// names in place.
struct PortFacts {
  std::string node;
  std::string deployment;
  std::string object_name;  ///< Empty: [resp] has no `object`, and `object` here has no commands.
  std::string object_type;
  std::string backend;
  std::string version;   ///< Of Parley.
  const Object& object;  ///< That takes commands: empty, and at the highest cluster version.
  /// What backends replicate: the same object, or one around it that remembers
  /// what was called, and then takes its methods wrapped.
  const Object& replicated;
  bool wrapped = false;
  DataCommands commands;
  Duration request_timeout{};
  RequestLimits limits{};
  std::size_t clients_max = 0;
  std::size_t io_threads = 1;  ///< With the node's own.
  Duration idle_timeout{};     ///< 0: none.
  Duration login_timeout{};
  Password password{};     ///< Empty: nobody has to say one.
  std::string address{};   ///< Where the port listens.
  bool is_client = false;  ///< The node calls a Byzantine backend, and has no replica.
  ServedNames served{};
  std::uint64_t life = 0;  ///< Differs between the starts of the node.
  InstanceId instance{};   ///< Of the object, if there is one.
  ServiceMutation mutation = ServiceMutation::None;
  Capabilities capabilities{backend, PARLEY_GUARANTEE_LOG};
  bool ordered_pipelines = true;
  bool closes_on_outage = false;
  bool like_valkey = false;    ///< `compatibility` is "valkey-9".
  bool is_standalone = false;  ///< `mode` is "standalone".
  bool all_primaries = false;  ///< As in ClusterView.
  /// An object other than kv may have both commands, and yet refuse one inside the other.
  bool batches_transactions = runs_exec_in_batch(commands);
  ProgramNames programs{};  ///< Empty unless SessionHost::programs exists.

  static bool runs_exec_in_batch(const DataCommands& known);
  bool has_object() const { return !object_name.empty(); }
  /// Whether a batch may have commands on any keys.
  bool shares_batches() const { return !capabilities.declares(PARLEY_GUARANTEE_PARTITIONS); }
  /// Whether the object can hold the users, settings and subscriber counts of all nodes.
  bool has_shared_state() const {
    return commands.find("parley.users") != nullptr && capabilities.has(Capability::Log) &&
           capabilities.has(Capability::WholeState);
  }
};

/// The method as invoke takes it.
inline Bytes replicated_method(const PortFacts& facts, const Command& command) {
  Bytes method = encode_command(command);
  return facts.wrapped ? plain_method(method) : method;
}

/// How a failure is counted.
enum class ErrorKind : std::uint8_t {
  Protocol,
  Authentication,
  Command,  ///< The port refused a command.
  Object,   ///< The object answered with an error.
  NotApplied,
  Unknown,
  NotSupported,
  ClientsMax,
};
inline constexpr const char* error_kind_words[] = {"protocol",      "authentication", "command",
                                                   "object",        "not_applied",    "unknown",
                                                   "not_supported", "clients_max"};

/// How a PARLEY.CALL is counted.
enum class CallOutcome : std::uint8_t { Ok, Refused, NotApplied, Unknown, Rejected };
inline constexpr const char* call_outcome_words[] = {"ok", "refused", "not_applied", "unknown",
                                                     "rejected"};

/// The moment's figures, for INFO and PARLEY.STATUS.
struct PortStatus {
  std::string unready_because;  ///< Empty: the node can serve.
  ObjectStatus object{};
  std::uint64_t process = 0;
  double cpu_user_seconds = 0;
  double cpu_system_seconds = 0;
  std::uint64_t errors_total = 0;
  std::uint64_t uptime_seconds = 0;
  std::uint64_t clients = 0;
  std::uint64_t clients_total = 0;
  std::uint64_t commands_total = 0;
  std::uint64_t refused_clients_total = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t machine_memory_bytes = 0;
};

/// The members that can work for a node without a replica (member_requests.h).
struct Delegates {
  std::vector<std::string> nodes{};  ///< The leader comes first.
  /// If there is none although the node needs one: why, and what the client can do.
  std::string obstacle{};
};

class JobReturns;
class RemoteFile;
class ServedPrograms;
class Session;

class SessionHost {
 public:
  virtual ~SessionHost() = default;
  /// The time that the members agree on, as in Command::stamp_ms.
  virtual std::uint64_t wall_clock_ms() = 0;
  /// The cluster version under which the object applies the next command.
  virtual std::uint32_t cluster_version() { return cluster_version_supported; }
  virtual PortStatus status() = 0;
  virtual ObjectStatus object_status(const Served& /*object*/) { return {}; }
  /// `own`: an index into own_commands; otherwise into DataCommands::names, or
  /// its size for a command nobody knows.
  virtual void count_command(bool own, std::size_t index) = 0;
  virtual void count_error(ErrorKind kind) = 0;
  /// The object refused a write because of its memory quota.
  virtual void count_out_of_memory() {}
  virtual void count_call(const std::string& /*name*/, CallOutcome /*outcome*/) {}
  /// Writes a line of the audit log, with the present time.
  virtual void log_action(const AdminAction& /*action*/, ActionOutcome /*outcome*/) {}
  /// Restarts the counts of INFO, and leaves the metrics alone.
  virtual void reset_statistics() {
    statistics = {};
    activity.reset();
  }

  /// A clock that never goes back.
  virtual Duration steady_time() { return {}; }
  /// The object after all methods that this node knows to be committed, valid until the node's next
  /// step. Null if the node has no replica that follows the log.
  virtual const Object* replica() { return nullptr; }
  const valkey::Replica* valkey_replica() {
    return dynamic_cast<const valkey::Replica*>(replica());
  }
  /// Whether the node learns of the object's events, from its replica or from its backend.
  virtual bool follows_events() { return replica() != nullptr; }
  /// Whether `replica` is null only because this node is not among the members at present.
  virtual bool is_outside_members() { return false; }
  /// False on a standby and on a gateway.
  virtual bool stores_data() { return true; }
  /// What the members have last told a node that stores no data.
  virtual std::optional<StoreFigures> reported_figures() { return std::nullopt; }
  /// Empty on a member of that object. Null stands for the port's own object.
  virtual Delegates delegates(const Served* /*object*/) { return {}; }
  /// The store as an RDB file, at this revision or later. Precondition: the node stores no data.
  virtual std::shared_ptr<RemoteFile> remote_file(std::int64_t /*revision*/) { return nullptr; }
  /// Whether the object records blocked clients, and numbers its messages.
  virtual bool records_waits() { return false; }
  /// Null unless the object can put back what a pop has taken.
  virtual JobReturns* job_returns() { return nullptr; }
  /// Null if the driver runs no programs.
  virtual ServedPrograms* programs() { return nullptr; }
  /// Whether a session should ask for the permission to read from the replica.
  virtual bool offers_direct_reads(Duration /*now*/) { return false; }
  /// As in dry_run_forecast.h. nullopt: writes are logged, whatever they change.
  virtual std::optional<ReadableReplica> replica_for_rehearsal() { return std::nullopt; }
  /// Makes a call whose result no client waits for.
  virtual void submit_unanswered(const Ask& /*ask*/) {}
  /// To be called before a client joins `waiters` or subscribes. It may close any session.
  virtual void watch_replica() {}
  /// To be called after a client has parked or has left `waiters`.
  virtual void review_waiters() {}
  virtual ClusterView cluster_view() { return {.nodes = {ClusterView::Node{}}}; }
  /// With the addresses of the port that this client uses.
  virtual ClusterView view_for(std::uint64_t /*client*/) { return cluster_view(); }

  virtual std::vector<ClientInfo> clients() { return {}; }
  virtual ClientInfo with_socket_info(ClientInfo info) { return info; }
  /// As in ClientLink.
  virtual bool peer_has_closed(std::uint64_t /*client*/) { return false; }
  virtual bool has_unread_requests(std::uint64_t /*client*/) { return false; }
  virtual Duration idle_time(std::uint64_t /*client*/) { return Duration::max(); }
  virtual Duration silent_time(std::uint64_t client) { return idle_time(client); }
  virtual void disconnect(std::uint64_t /*client*/) {}
  /// Calls Session::unblock. Precondition: the client is parked.
  virtual void unblock(std::uint64_t /*client*/, const std::string& /*error*/) {}

  /// Null if the client has left, or is leaving.
  virtual Session* find_session(std::uint64_t /*client*/) { return nullptr; }
  /// The session has output that it did not ask for. This may close it.
  virtual void on_unasked_output(std::uint64_t /*client*/) {}
  /// Passes the result to ClientLink::take_answer once `tracker` knows of every change that it may
  /// reflect. Returns false if it does already.
  virtual bool answer_after_changes(std::uint64_t /*client*/, ByteView /*result*/) { return false; }
  /// To be called after a command has begun or ended `pause`.
  virtual void review_pause() {}
  // These are as on_request, await_lease and enforce of PauseKeeper.
  virtual void on_request(Duration /*now*/) {}
  virtual void await_pause_lease(Duration /*received_at*/, const Ask::Done& /*done*/) {}
  virtual void enforce_pause(const Words& /*command*/, const Ask::Done& /*done*/) {}
  virtual std::optional<std::uint64_t> draw_secret() { return std::nullopt; }
  /// Calls `done` once the attempt needs no hash (Password::needs_hash), unless the client has
  /// left.
  virtual void hash_password(std::uint64_t /*client*/, const LoginAttempt& /*attempt*/,
                             const std::function<void()>& /*done*/) {}

  /// Whether the store counts the subscribers of all nodes.
  virtual bool counts_across_nodes() { return false; }
  /// To be called after `subscriptions` has changed. As SubscriberCensus::report.
  virtual void report_subscriptions(const Ask::Done& /*done*/) {}
  virtual bool has_peers() { return false; }
  /// `done` gets an array of what answer_peer returns on the other nodes.
  virtual void ask_peers(const Words& /*question*/, Duration /*timeout*/,
                         const Ask::Done& /*done*/) {}
  /// `done` gets what MemberRequests answers on that node, or nullopt if nothing comes in time.
  virtual void ask_member(const std::string& /*node*/, const Words& /*request*/,
                          Duration /*timeout*/, const Ask::Done& done) {
    done(std::nullopt);
  }

  // What the sessions of a port share.
  Waiters waiters;
  Subscriptions subscriptions;
  KeyTracker tracker;
  std::set<std::uint64_t> named_clients;  ///< Those that are not the default user.
  DenialLog denials;
  ClientPause pause;
  CommandMonitor monitor;
  LatencyMonitor latency;
  SlowLog slow_log;
  CommandLog command_log;
  ScriptCache scripts;
  DryRunForecast dry_runs;
  CommandStatistics statistics;
  PortActivity activity;
  valkey::ExpiredCounts expired_before;                     ///< The last CONFIG RESETSTAT.
  CacheCounts caches_before;                                ///< Likewise.
  std::map<std::string_view, std::int64_t> encoding_hints;  ///< Of CONFIG SET.
  /// Each download of an RDB file holds a copy, so its use count counts them.
  std::shared_ptr<void> download_token = std::make_shared<char>();
};

}  // namespace parley::resp
