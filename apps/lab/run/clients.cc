// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/ado/clients.h"
#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/run/workloads.h"
#include "apps/lab/world/callers.h"
#include "apps/lab/world/processes.h"

namespace parley {
namespace {

/// During changes, only DApps are called by their numbers, because they keep those.
Plan directly_called(const RunContext& run) {
  Plan plan = run.plan;
  std::erase_if(plan.workloads, [&](const WorkloadPlan& workload) {
    return run.script != nullptr &&
           !std::ranges::contains(run.tables.deployment.dapps, workload.object, &DAppEntry::name);
  });
  return plan;
}

class Clients final : public Workload, private Processes::Route {
 public:
  explicit Clients(RunContext& run) : run_(run) {
    if (run.script != nullptr) {
      processes_.use(*this);
      ado_clients_.use(std::bind_front(&Clients::call_dapp, this));
    }
    if (const WorkloadPlan* const workload = run.plan.redis_workload()) {
      redis_ = std::make_unique<resp::RedisWorkload>(run.world, run.hosts, run.tables, *workload,
                                                     run.seed);
      if (run.script != nullptr) redis_->limit_to_backends_of(*run.script->combined().tables);
    }
  }

  void begin() override {
    callers_.begin();
    processes_.begin();
    ado_clients_.begin();
    if (run_.script != nullptr && ado_clients_.size() > 0) join_holds();
    if (!redis_) return;
    redis_->on_exchange_begun();  // The final reads wait until the cluster is calm.
    redis_->begin(run_.plan);
    if (run_.script != nullptr) join_handovers();
  }

  void on_calm() override {
    is_calm_ = true;
    processes_.on_healed();
    ado_clients_.on_healed();
    if (redis_) redis_->on_exchange_ended();
  }

  void on_tables(PrincipalId node) override {
    if (redis_) redis_->on_booted(node);
  }
  void on_booted(PrincipalId node) override { callers_.on_booted(node); }
  void on_crashed(PrincipalId node) override {
    if (redis_) redis_->on_crashed(node);
    callers_.on_crashed(node);
    processes_.on_crashed(node);
    ado_clients_.on_crashed(node);
  }

  void on_step(PrincipalId node, const NodeInput& input,
               const std::vector<std::uint64_t>& /*chosen*/,
               const NodeOutput& /*output*/) override {
    // During a reload, the service does not have the node's new tables yet.
    if (redis_ && !std::holds_alternative<Reload>(input)) redis_->on_step(node);
  }

  void on_durable(PrincipalId node, const NodeOutput& output) override {
    if (!run_.disabled.empty() || run_.storage.is_stray(node) || run_.script != nullptr) return;
    for (const NodeOutput::Decided& decided : output.decides)
      callers_.on_decided(decided.instance, decided.value);
    run_.violate(ado_clients_.on_durable(output));
  }

  void on_released(PrincipalId node, const NodeOutput& output) override {
    if (redis_) redis_->on_outputs(node, output.outputs);
    for (const NodeOutput::Replied& reply : output.replies) {
      processes_.on_reply(reply);
      ado_clients_.on_reply(reply);
      const std::optional<Callers::Pushed> pushed = callers_.on_reply(reply);
      if (!pushed || !run_.disabled.empty()) continue;
      ++run_.covered.pushes;
      const Object& initial = *run_.tables.objects[pushed->object];
      run_.violate(run_.invariants.on_pushed(node, pushed->instance, pushed->method, initial));
      run_.violate(run_.invariants.on_result(node, pushed->instance, pushed->method, pushed->result,
                                             initial));
    }
    if (output.decides.empty() && output.replies.empty()) return;
    if (auto found = callers_.refused_yet_decided())
      run_.violate(Violation{"refused_decided", std::move(*found)});
  }

  void on_alarm(std::uint64_t token) override {
    const Alarm alarm = Alarm::of(token);
    if (alarm.owner == Alarm::Owner::Callers) callers_.on_alarm(alarm);
    if (alarm.owner == Alarm::Owner::Processes) processes_.on_alarm(alarm);
    if (alarm.owner == Alarm::Owner::AdoClients) ado_clients_.on_alarm(alarm);
    if (redis_) run_.violate(redis_->violation());
  }

  bool is_done() const override {
    return (!redis_ || redis_->is_done()) && callers_.all_done() && processes_.all_done() &&
           ado_clients_.all_done();
  }
  std::string unfinished() const override {
    if (is_done() || !is_calm_) return {};
    return (redis_ && !redis_->is_done() ? " the Redis clients " : " ") + callers_.unfinished() +
           processes_.unfinished() + ado_clients_.unfinished();
  }

  void finish(RunReport& report) override {
    if (run_.disabled.empty()) {
      Processes::Judged told = processes_.judge();
      run_.violate(std::move(told.violation));
      report.histories_undecided = told.undecided;
    }
    for (const auto& [object, lines] : processes_.histories())
      report.histories[run_.tables.deployment.objects[object].name] = lines;
    report.callers += callers_.size() + processes_.size() + ado_clients_.size();
    report.callers_done +=
        callers_.done_count() + processes_.done_count() + ado_clients_.done_count();
    run_.covered.submitters = callers_.size();
    if (redis_) {
      report.callers += redis_->clients_count();
      if (redis_->is_done()) report.callers_done += redis_->clients_count();
      redis_->add_tallies(run_.disabled, report.checks);
    }
    std::vector<CheckTally> checks;
    run_.violate(ado_clients_.finish(checks, report.calls));
    std::ranges::copy_if(checks, std::back_inserter(report.checks), [&](const CheckTally& each) {
      return run_.script == nullptr || each.kind == CheckKind::BuiltIn;
    });
  }

 private:
  /// A handover is short, so scenarios at random times would miss it.
  void join_handovers() {
    if (is_calm_) return;
    if (run_.is_handing_over()) redis_->add_scenario();
    run_.hosts.schedule(draw_up_to(prng_, 300ms), [this] { join_handovers(); });
  }

  /// The clients of a DApp keep calling for as long as a change holds it, or has failed to.
  void join_holds() {
    if (is_calm_) return;
    if (run_.is_applying && run_.latest.has_step(revision::StepKind::Hold))
      ado_clients_.add_calls();
    run_.hosts.schedule(100ms, [this] { join_holds(); });
  }

  void call_dapp(PrincipalId node, InstanceId dapp, RequestId id, Bytes call) {
    run_.call_dapp(node, dapp, std::move(call), [this, dapp, id](const ServiceAnswer& answer) {
      ado_clients_.on_reply({dapp, id, SharedBytes{answer.view().value_or(ByteView{})}});
    });
  }

  std::optional<PrincipalId> submit(InstanceId object, const Call& call,
                                    const Answered& done) override {
    const std::optional<PrincipalId> node = run_.draw_caller(prng_, object);
    if (node)
      run_.hosts.service(*node).submit(
          {object, port_call, encode_call(call)},
          [done](const ServiceAnswer& answer) { done(answer.view().value_or(ByteView{})); });
    return node;
  }
  Duration rest_max() const override { return run_.is_handing_over() ? 40ms : 300ms; }

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x636C6965};
  const Plan direct_ = directly_called(run_);
  Callers callers_{run_.world, run_.tables, direct_, run_.seed, run_.faulty};
  Processes processes_{run_.world, run_.tables, run_.plan, run_.seed, run_.faulty};
  AdoClients ado_clients_{run_.world,   run_.tables, run_.simulator.ado_targets(),
                          direct_,      run_.seed,   run_.faulty,
                          run_.disabled};
  std::unique_ptr<resp::RedisWorkload> redis_;
  bool is_calm_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_clients(RunContext& run) {
  return std::make_unique<Clients>(run);
}

}  // namespace parley
