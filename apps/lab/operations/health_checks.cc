// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/failure_margin.h"
#include "apps/control/revision/domains.h"
#include "apps/control/status/status_reporter.h"
#include "apps/control/status/summary.h"
#include "apps/lab/run/workloads.h"

namespace parley {
namespace {

class HealthChecks final : public Workload {
 public:
  explicit HealthChecks(RunContext& run) : run_(run) {}

  void begin() override { poll(); }
  void on_calm() override {
    is_calm_ = true;
    is_healthy_ = false;
  }
  /// Simulated gateways make no calls of their own, without which an idle replica is not ready.
  bool is_done() const override {
    return is_healthy_ ||
           std::ranges::any_of(run_.current->deployment.objects, &ObjectEntry::is_byzantine);
  }
  std::string unfinished() const override {
    return is_done() || !is_calm_ ? "" : " the conditions:" + conditions_;
  }

  void finish(RunReport& report) override {
    run_.add_checks(report, {{.name = "healthy_is_true",
                              .evaluations = verdicts_,
                              .unit = "verdict",
                              .why_not = "no leader called the cluster healthy"}});
  }

 private:
  void poll() {
    run_.hosts.schedule(draw_up_to(prng_, 600ms), [this] { poll(); });
    const auto observer = run_.draw_node(prng_, [&](PrincipalId node) {
      return answers(node) && run_.nodes.endpoint(node).self() == node;
    });
    if (!observer) return;
    const dashboard::ClusterStatus status = ask(*observer);
    conditions_.clear();
    for (const dashboard::ConditionView& each : status.conditions) {
      ++run_.notes["condition_" + each.name];
      conditions_ += ' ' + each.name + " (" + each.detail + ')';
    }
    is_healthy_ = status.health >= dashboard::ClusterHealth::Partial || has_only_shrunk(status);
    if (status.health != dashboard::ClusterHealth::Healthy) return;
    if (const std::string fault = fault_of_cluster(*observer, status); !fault.empty())
      run_.violate(Violation{"healthy_is_true", "expected " + run_.name(*observer) +
                                                    " not to call the cluster healthy, because " +
                                                    fault});
  }

  /// Whether the only faults are those of domains from which the applied files have removed nodes.
  bool has_only_shrunk(const dashboard::ClusterStatus& status) const {
    bool has_shrunk = false;
    for (const dashboard::ConditionView& each : status.conditions) {
      if (each.effect == effect_name(ConditionEffect::Warning)) continue;
      const InstanceRoute* const route = run_.current->instance(each.instance);
      has_shrunk = each.name == rule_of(ConditionKind::MemberMissing).name && route != nullptr &&
                   revision::lost_oracle_members(route->id, run_.current->deployment) > 0;
      if (!has_shrunk) return false;
    }
    return has_shrunk;
  }

  bool answers(PrincipalId node) const {
    return run_.world.alive(node) && run_.world.paused_until(node) < run_.world.now();
  }

  /// As GET /status, in no time.
  dashboard::ClusterStatus ask(PrincipalId observer) {
    SimulatedCluster& nodes = run_.nodes;
    const StatusReporter& reporter = nodes.control(observer).status();
    return reporter.cluster_status(reporter.shown_nodes(), [&](PrincipalId principal) {
      const PrincipalId node = nodes.endpoint(observer).node_of(principal);
      const bool is_reached =
          answers(node) && nodes.are_connected(observer, node) && nodes.link(observer, node);
      return is_reached ? dashboard::answered_with(nodes.control(node).status().report())
                        : dashboard::NodeStatus{};
    });
  }

  /// By the kernels, the disks and the operator's file. Empty: there is none.
  std::string fault_of_cluster(PrincipalId observer, const dashboard::ClusterStatus& status) {
    const Tables& tables = run_.nodes.tables_of(observer);
    for (const ObjectEntry& object : tables.deployment.objects) {
      // During a change, nodes start and stop instances at different times.
      if (run_.latest.step() != nullptr || run_.current->instance(object.instance) == nullptr ||
          !run_.votes(observer, object.instance))
        continue;
      const PrincipalSet members =
          run_.world.kernel(observer)->membership(object.instance)->members;
      if (!run_.status(observer, object.instance).leads) continue;
      ++verdicts_;
      if (revision::lost_oracle_members(object.instance, tables.deployment) > 0)
        return "the domain of " + object.name + " has lost nodes";
      for (const PrincipalId member : (members - run_.faulty).members()) {
        if (!run_.votes(member, object.instance) || run_.storage.is_stray(member))
          return run_.name(member) + " does not vote in " + object.name;
      }
      const auto due =
          static_cast<std::int64_t>(failures_of_members(tables, object, members.size()));
      for (const dashboard::InstanceStatus& shown : status.instances) {
        const dashboard::Tolerance& tolerance = shown.tolerance;
        if (shown.name == object.name && tolerance.limited_by.empty() && tolerance.failures >= 0 &&
            tolerance.failures < due)
          return object.name + " tolerates " + dashboard::tolerance_in_words(tolerance);
      }
      for (const revision::PlanStep& step : run_.latest.steps) {
        if (step.kind == revision::StepKind::AddMember && step.instance == object.instance &&
            !members.includes(step.nodes))
          return run_.latest.names_of(step.nodes) + " is only a standby of " + object.name;
      }
    }
    return {};
  }

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x6865616C};
  std::string conditions_;
  std::uint64_t verdicts_ = 0;
  bool is_calm_ = false;
  bool is_healthy_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_health_checks(RunContext& run) {
  return std::make_unique<HealthChecks>(run);
}

}  // namespace parley
