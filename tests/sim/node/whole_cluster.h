// SPDX-License-Identifier: Apache-2.0
//
// Whole simulated nodes without random faults. A test starts, kills and damages them step by step,
// while a client keeps writing.
#pragma once

#include "apps/control/node_control.h"
#include "apps/control/recover/cluster_recovery.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/start/node_start.h"
#include "apps/control/status/status_reporter.h"
#include "apps/lab/operations/marker_writes.h"
#include "apps/lab/run/run_setting.h"
#include "apps/service/encoded_call.h"
#include "apps/service/frontend/frontend_settings.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::whole_cluster {

using operations::MarkerWrites;

inline constexpr InstanceId kv{1};
inline constexpr PrincipalId r1{0};
inline constexpr PrincipalId r2{1};
inline constexpr PrincipalId r3{2};

/// A cluster with a client that writes a new key every 20 ms.
class Cluster final : private ClusterObserver {
 public:
  struct Write {
    std::string key;
    std::uint64_t generation;
    PrincipalId node;
  };

  Cluster(const Simulator& simulator, std::uint64_t seed)
      : Cluster(simulator, simulator.sources(), seed, false) {}
  Cluster(const Simulator& simulator, ClusterTables::Sources sources, std::uint64_t seed,
          bool needs_founding_order = true)
      : prng(seed),
        tables_(std::move(sources)),
        nodes(tables_, setting_of(simulator, seed, needs_founding_order)) {
    nodes.add(*this);
    for (PrincipalId node{0}; node.value < tables_.nodes_count(); ++node.value) all.push_back(node);
    nodes.hosts().schedule({}, [this] { write(); });
  }

  void act(const std::function<void()>& action, Duration then = 1ms) {
    nodes.hosts().schedule({}, action);
    nodes.world().run(nodes.world().now() + then);
  }
  bool await(const std::function<bool()>& holds, Duration most = 30s) {
    for (const Duration end = nodes.world().now() + most; nodes.world().now() < end;) {
      if (holds()) return true;
      act([] {}, 50ms);
    }
    return false;
  }
  bool serves(Duration most = 30s) {
    return await([this, before = acknowledged.size()] { return acknowledged.size() > before; },
                 most);
  }
  void start(const std::vector<PrincipalId>& some) {
    act([=, this] {
      std::ranges::for_each(some, [this](PrincipalId node) { nodes.start(node); });
    });
  }
  void kill(const std::vector<PrincipalId>& some) {
    act([=, this] {
      std::ranges::for_each(some, [this](PrincipalId node) { nodes.kill(node, true); });
    });
  }
  Disk& disk(PrincipalId node) { return nodes.world().disk(node); }
  bool runs(PrincipalId node) { return nodes.world().alive(node); }

  /// r1 if no node leads.
  PrincipalId leader() {
    for (const PrincipalId node : nodes.running()) {
      if (nodes.control(node).health().find(kv)->verdict(nodes.world().now()).is_leader)
        return node;
    }
    return r1;
  }
  std::uint64_t generation(PrincipalId node) {
    const auto stored = latest_revision({nodes.machine(node).directory()});
    return stored->generation().number;
  }
  /// Whether the key is anywhere in the node's logs.
  bool stores(PrincipalId node, const std::string& key) {
    const auto has = [&](const Bytes& bytes) { return text_of(bytes).contains(key); };
    return std::ranges::any_of(disk(node).recover(), [&](const auto& each) {
      return std::ranges::any_of(each.second.snapshot_chunks, has) ||
             std::ranges::any_of(each.second.records, has, &Recovered::Record::bytes);
    });
  }
  /// Whether the node is a member with all of these keys.
  bool is_member_with(PrincipalId node, const std::vector<std::string>& keys) {
    const ObjectEntry* const entry = runs(node) ? nodes.hosts().entry_called_at(node, kv) : nullptr;
    const Object* const replica =
        entry == nullptr ? nullptr : nodes.hosts().service(node).replica(entry->instance);
    if (replica == nullptr || generation(node) == 0 ||
        nodes.world().kernel(node)->membership(entry->instance)->members.size() != all.size())
      return false;
    Bytes state;
    replica->snapshot(state);
    return std::ranges::all_of(
        keys, [&](const std::string& key) { return text_of(state).contains(key); });
  }
  bool are_all_members() {
    const auto is_back = [&](PrincipalId node) { return is_member_with(node, {}); };
    return await([&] { return std::ranges::all_of(all, is_back); }, 90s);
  }
  bool reports_writes_set_aside(PrincipalId node) const {
    return std::ranges::contains(nodes.control(node).status().conditions(), "writes_set_aside",
                                 &dashboard::ConditionView::name);
  }
  void cut_off(PrincipalId node, bool is_cut = true) {
    for (const PrincipalId other : all) {
      nodes.world().network().block(node, other, is_cut && other != node);
      nodes.world().network().block(other, node, is_cut && other != node);
    }
  }
  /// Plans a recovery, and with a digest begins it.
  Result<recover::RecoveryView> request(PrincipalId at, std::optional<std::uint64_t> digest = {}) {
    const auto view = std::make_shared<std::optional<Result<recover::RecoveryView>>>();
    act([&] {
      nodes.control(at).cluster_recovery()->coordinator().request(
          digest, [view](const auto& planned) { *view = planned; });
    });
    if (await([&] { return view->has_value(); }, 20s)) return **view;
    return Error{ErrorCode::Unavailable, "no answer"};
  }

  /// As `parley apply` at the node. Returns why the change has failed, or nothing.
  std::string apply(PrincipalId at, const revision::ChangeRequest& change) {
    const auto answer = std::make_shared<std::optional<Result<revision::ChangePlan>>>();
    act([&] {
      nodes.control(at).revisions()->request(planner_for(change), true,
                                             [answer](const auto& plan) { *answer = plan; });
    });
    if (!await([&] { return answer->has_value(); })) return "the node does not answer";
    if (!**answer) return (*answer)->error().message;
    std::string state;
    const auto has_ended = [&] {
      if (!runs(at)) return false;
      revision::Reconciler& reconciler = nodes.control(at).revisions()->reconciler();
      reconciler.watch();
      const revision::ChangeProgress progress = reconciler.progress();
      const bool is_settled =
          progress.is_settled && progress.revision->number >= (**answer)->next.number;
      state = is_settled ? progress.revision->failure
                         : "it does not finish: " + progress.detail + progress.problem;
      return is_settled;
    };
    await(has_ended, 90s);
    return state;
  }
  /// Adds a line of the test's own to the log.
  void note(const std::string& text) {
    log += std::to_string(nodes.world().now() / 1ms) + " ms, " + text + '\n';
  }

  Prng prng;
  std::vector<PrincipalId> all;
  std::vector<Write> acknowledged;
  std::optional<PrincipalId> only_through;  ///< The client calls this node, ten times as often.
  std::string log;
  std::function<void(PrincipalId, const std::string&)> on_message;

 private:
  static SimulatedCluster::Setting setting_of(const Simulator& simulator, std::uint64_t seed,
                                              bool needs_founding_order) {
    Plan plan = default_plan();
    for (WorkloadPlan& workload : plan.workloads) workload.asking = Asking::Call;
    SimulatedCluster::Setting setting = draw_cluster(simulator, plan, seed);
    setting.needs_founding_order = needs_founding_order;
    if (!frontends_of(simulator.tables().deployment).entries.empty())
      setting.world.observe_steps = true;
    return setting;
  }
  void write() {
    nodes.hosts().schedule(only_through ? 2ms : 20ms, [this] { write(); });
    const std::vector<PrincipalId> running = nodes.running();
    if (running.empty()) return;
    const PrincipalId node = only_through.value_or(running[prng.below(running.size())]);
    if (!runs(node) || nodes.hosts().entry_called_at(node, kv) == nullptr) return;
    const std::string key = "key" + std::to_string(++writes_) + "end";
    const Object& initial = MarkerWrites::inner_of(*tables_.first().initial_state(kv));
    nodes.hosts().service(node).submit(
        {kv, port_call,
         encode_call(Call{.timeout = 300ms, .method = *MarkerWrites::write_of(initial, key)})},
        [this, key, node](const ServiceAnswer& answer) {
          if (resp::value_if(CallResultKind::Ok, answer.view()))
            acknowledged.push_back({key, generation(node), node});
        });
  }
  void on_logged(PrincipalId node, const std::string& message) override {
    note(tables_.name_of(node) + ": " + message);
    if (on_message) on_message(node, message);
  }
  void on_exited(PrincipalId node, const Error& reason) override {
    on_logged(node, reason.message);
  }

  ClusterTables tables_;
  std::uint64_t writes_ = 0;

 public:
  SimulatedCluster nodes;
};

inline SimulatedDeployment lab_of(const std::string& name, ServiceMutation mutation = {}) {
  return changing_cluster({name, name},
                          {.digest = false, .service_mutation = mutation, .properties = false});
}

}  // namespace parley::whole_cluster
