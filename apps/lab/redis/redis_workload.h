// SPDX-License-Identifier: Apache-2.0
//
// The simulator's `redis` workload on one object. It opens a port on every node, starts scenarios
// (scenarios.h) at random times, and collects their verdicts. When the faults are healed and all
// scenarios have ended, it makes the reads with which they check what took effect.
#pragma once

#include <array>
#include <deque>
#include <map>

#include "apps/assembly/backend_probe.h"
#include "apps/lab/check_tally.h"
#include "apps/lab/plan.h"
#include "apps/lab/redis/simulated_client.h"
#include "apps/lab/redis/simulated_frontend.h"
#include "apps/lab/world/simulated_hosts.h"
#include "core/base/result.h"

namespace parley::resp {

enum class RedisCheck : std::uint8_t {
  PipelinePrefix,
  FreshRead,
  Watch,
  KeyLifetime,
  Quota,
  JobKept,
  WakeUp,
  ParkedFirst,
  MessageOrder,
  MessageDurable,
  UserRules,
  Invalidation,
  ClientControl,
  Poll,
  RequestId,
  FullStore,
  ProgramOutputs,
  DurableKept,
  CacheRead,
  CacheRoom,
  EvictionPolicy,
  FrontendRead,
};

/// The policies among which one run of the `cache` workload switches. A CONFIG SET without a reply
/// may take effect at any time, so a key is safe only if every policy of the run spares it.
enum class CachePolicies : std::uint8_t { Evicting, Volatile, NoEviction };

class RedisWorkload {
 public:
  using Task = SimulatedHosts::Task;
  using Audit = std::function<void(const FlatReply& reply)>;

  /// The position of the object that the workload uses, or why there is none.
  static Result<std::size_t> object_of(const WorkloadPlan& workload, const Tables& tables);
  /// One line for each scenario or form of command that the backend lacks a capability for.
  static std::vector<std::string> skipped(const WorkloadPlan& workload, const Tables& tables);
  /// What the nodes of that run offer: in some runs so little that the store fills up.
  static std::uint64_t quota_of(const WorkloadPlan& workload, std::uint64_t seed, bool may_fill);

  /// The references outlive it. Precondition: object_of has a result.
  RedisWorkload(World& world, SimulatedHosts& hosts, const Tables& tables,
                const WorkloadPlan& workload, std::uint64_t seed);

  void begin(const Plan& plan);
  /// Uses only the commands that all instances of the object in these tables support.
  void limit_to_backends_of(const Tables& tables);
  /// Starts one more scenario of this run's mix.
  void add_scenario() { mix_[below(mix_.size())](*this); }
  /// Also to be called when the node has adopted other tables.
  void on_booted(PrincipalId node);
  void on_crashed(PrincipalId node);
  void on_step(PrincipalId node);
  void on_outputs(PrincipalId node, const std::vector<NodeOutput::Told>& outputs);
  bool is_done() const { return is_done_; }
  std::uint32_t clients_count() const { return plan_.clients; }
  const std::optional<Violation>& violation() const { return violation_; }
  /// `disabled` says why no check counts, if that is so.
  void add_tallies(const std::string& disabled, std::vector<CheckTally>& tallies) const;

  // For scenarios and clients.
  Duration now() const { return world_.now(); }
  SimulatedHosts& hosts() { return hosts_; }
  const std::string& object_name() const { return object_.name; }
  bool has(Capability capability) const {
    return std::ranges::all_of(backends_,
                               [&](const Capabilities& each) { return each.has(capability); });
  }
  Duration request_timeout() const;
  Duration clock_skew_max() const;
  std::uint64_t quota() const { return quota_; }
  /// Whether writes may fail with OOM.
  bool has_small_quota() const;
  /// Whether the quota is the simulator's own small one. A deployment's may be too large to fill.
  bool sets_quota() const { return has_small_quota() && quota_ == hosts_.quota(); }
  CachePolicies cache_policies() const { return cache_policies_; }
  std::uint64_t below(std::uint64_t bound) { return prng_.below(bound); }
  /// Up to `longest`, and often far less.
  Duration draw_delay(Duration longest);
  /// Most clients wait for the node's reply, and some leave before it.
  Duration draw_timeout();
  /// The prefix with a number that no other name has.
  std::string unique(std::string_view prefix);
  /// The final reads wait for such tasks.
  void after(Duration delay, Task task);
  /// A new connection to a random node. It is closed if no node runs. It lives as long as the run.
  SimulatedClient& connect() { return connect(prng_.next()); }
  /// At one instant, equal lots choose the same node.
  SimulatedClient& connect(std::uint64_t lot);
  /// Null if no running node has a replica that follows the log.
  SimulatedPort* port_with_replica();
  /// Sends the pipeline over a connection of its own.
  void send(const std::vector<Words>& commands, SimulatedClient::Done done);
  /// The frontends of the object that have an example client.
  std::span<const SimulatedProtocol> protocols() const { return protocols_; }
  /// Sends the request to that frontend of a random node, over a connection of its own.
  void ask_frontend(std::size_t protocol, std::string request, SimulatedFrontend::Done done);
  /// Passes the reply to a final read to `check`.
  void audit(Words read, Audit check);
  void expect(RedisCheck check, bool holds, const std::function<std::string()>& describe);
  void on_exchange_begun() { ++outstanding_; }
  void on_exchange_ended();

 private:
  void begin_with_cache(const Plan& plan);
  void begin_readers(const Plan& plan);
  void begin_frontend_clients(const Plan& plan);
  void read_audits();

  World& world_;
  SimulatedHosts& hosts_;
  const Tables& tables_;
  const WorkloadPlan& plan_;
  std::size_t position_;
  const ObjectEntry& object_ = tables_.deployment.objects[position_];
  std::vector<Capabilities> backends_{capabilities_of(object_, tables_)};
  std::vector<void (*)(RedisWorkload&)> mix_;
  std::uint64_t quota_;
  CachePolicies cache_policies_;
  ProgramNames programs_;  ///< Those of [resp] serve.
  Prng prng_;
  PrincipalSet nodes_with_ports_;
  std::map<PrincipalId, SimulatedPort> ports_;
  std::vector<SimulatedProtocol> protocols_;
  std::map<PrincipalId, std::deque<SimulatedFrontend>> frontends_;  ///< As in `protocols_`.
  std::deque<SimulatedClient> clients_;
  std::deque<std::pair<Words, Audit>> audits_;
  std::uint64_t outstanding_ = 0;  ///< Tasks and exchanges.
  std::uint64_t last_name_ = 0;
  bool will_fill_store_ = false;  ///< After the final reads, because that deletes all keys.
  bool is_done_ = false;
  std::map<RedisCheck, std::uint64_t> evaluations_;
  std::optional<Violation> violation_;
};

}  // namespace parley::resp
