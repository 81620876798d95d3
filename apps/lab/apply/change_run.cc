// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/change_run.h"

#include "apps/checkers/refinement/refinement_watch.h"
#include "apps/lab/ado/clients.h"
#include "apps/lab/apply/change_operator.h"
#include "apps/lab/apply/repeated_calls.h"
#include "apps/lab/apply/step_faults.h"
#include "apps/lab/byzantine/byzantine_node.h"
#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/world/built_in_checks.h"
#include "apps/lab/world/injector.h"
#include "apps/lab/world/processes.h"
#include "core/kernel/clock_drift.h"
#include "core/kernel/kernel_notes.h"

namespace parley::changes {
namespace {

constexpr Duration change_poll_interval = 25ms;
constexpr std::uint64_t polls_per_repeated_call = 6;

/// A node that has not joined yet, or that is switched off.
class AbsentNode final : public SimulatedNode {
 public:
  NodeInput admit(PrincipalId from, ByteView /*bytes*/) override {
    return Dropped{from, &kernel_notes::frame_malformed};
  }
  void step(const NodeInput& /*input*/, NodeOutput& out) override { out.clear(); }
};

/// Only DApps are called directly, because they keep their numbers.
Plan with_only_dapps(Plan plan, const Deployment& deployment) {
  std::erase_if(plan.workloads, [&](const WorkloadPlan& workload) {
    return std::ranges::count(deployment.dapps, workload.object, &DAppEntry::name) == 0;
  });
  return plan;
}

}  // namespace

class ChangeRun final : private WorldObserver, private RevisionObserver, private Processes::Route {
 public:
  explicit ChangeRun(const ChangeRunSetting& setting) : setting_(setting) {
    report_.seed = setting.seed;
    for (const FaultPlan& fault : plan_.faults) {
      if (setting.simulator.suffers(fault.fault)) report_.faults.push_back(fault.fault);
    }
    handovers_.add(*tables_.of(nodes_.latest())->tables);
    processes_.use(*this);
    if (!faulty_.empty()) form_coalition();
    if (!has_redis_clients()) return;
    redis_.emplace(world_, hosts_, first_, plan_.workloads.front(), setting.seed);
    redis_->limit_to_backends_of(*setting.script.combined().tables);
    redis_->on_exchange_begun();  // The final reads wait for the last change.
  }

  RunReport run() {
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node)
      world_.boot(PrincipalId{node});
    const Duration healing = plan_.tick * plan_.hurt_ticks;
    hosts_.schedule(healing, [this] {
      injector_.heal();
      covered_.is_healed = true;
    });
    injector_.begin();
    processes_.begin();
    dapp_clients_.begin();
    if (redis_) redis_->begin(plan_);
    poll();
    const auto changes = static_cast<std::int64_t>(setting_.script.requests().size());
    world_.run(healing + plan_.tick * plan_.progress_ticks * changes);
    if (report_.is_interrupted) return std::move(report_);
    if (const std::string rest = unfinished();
        !report_.violation && plan_.expect_progress && !rest.empty()) {
      report_.violation = {"progress_after_heal",
                           "expected the changes and all callers to finish after the faults were "
                           "healed, found unfinished:" +
                               rest + " (" + handovers_.stages() + ')'};
    }
    return finish();
  }

 private:
  bool has_redis_clients() const {
    return !plan_.workloads.empty() && plan_.workloads.front().asking == Asking::Redis;
  }

  bool compares_states() const {
    const Duration interval = first_.deployment.check.compare_every;
    return faulty_.empty() && interval > Duration{} && interval < Deployment::Check{}.compare_every;
  }

  /// Small parts make a small state take many steps.
  ServiceOptions service_options() {
    return {.probes_replicas = false,
            .serves_managed_objects = true,
            .compares_states = compares_states(),
            .handover = {
                .part_size = std::size_t{128} << prng_.below(6),
                .piece_size = std::size_t{has_redis_clients() ? 8'192U : 512U} << prng_.below(6),
                .mutation = tables_.setting().mutation}};
  }

  InjectorSetting injector_setting() {
    // Some runs keep their one damaged disk for a step of the change.
    const bool damages = prng_.below(3) == 0;
    return {.faults = plan_.faults,
            .seed = setting_.seed,
            .tick = plan_.tick,
            .hurt_ticks = plan_.hurt_ticks,
            .drift_bound_ppm = clock_drift_max_ppm(first_.deployment),
            .crashable = setting_.crashable,
            .damage_disk = [this, damages](
                               FaultClass fault, PrincipalId node,
                               Prng& prng) { return damages && faults_.damage(fault, node, prng); },
            .may_tear = [this] { return faults_.may_tear(); }};
  }

  void form_coalition() {
    const DeploymentVersion& all = setting_.script.combined();
    faulty_.for_each([&](PrincipalId node) {
      report_.byzantine.push_back(all.tables->deployment.principals[node.value].name);
    });
    coalition_.emplace(Coalition::Setting{
        .tables = *all.tables,
        .keys = *all.keys,
        .targets = setting_.targets,
        .members = faulty_,
        .behaviours = plan_.byzantine.behaviours.value_or(std::vector<Behaviour>{}),
        .seed = setting_.seed,
        .now = [this] { return world_.now(); },
        .on_signed = [](InstanceId, PrincipalId, StatementType, ByteView) {}});
  }

  std::optional<DeploymentVersion> version_to_start(PrincipalId node) const {
    if (operator_.keeps_off(node) || faults_.is_held_down(node)) return std::nullopt;
    return nodes_.version_at_start(node);
  }

  std::unique_ptr<SimulatedNode> make_node(PrincipalId self, Chooser& chooser) {
    const std::optional<DeploymentVersion> version = version_to_start(self);
    if (!version) return std::make_unique<AbsentNode>();
    const Keys& keys = version->keys->of(self);
    if (!faulty_.contains(self))
      return std::make_unique<KernelNode>(*version->tables, self, keys, chooser);
    return std::make_unique<ByzantineNode>(*coalition_, *version->tables, self, keys, chooser);
  }

  /// Starts the nodes that have joined, and stops those that were removed or refuse their disks.
  void switch_nodes() {
    for (PrincipalId node{0}; node.value < world_.nodes_count(); ++node.value) {
      if (!world_.alive(node)) continue;
      const bool refuses = cluster_.runs(node) && world_.kernel(node)->participation(
                                                      guard_instance) == Participation::Refused;
      if (refuses) operator_.on_refused(node);
      if (cluster_.runs(node) ? !refuses && !operator_.keeps_off(node) : !version_to_start(node))
        continue;
      world_.crash(node, false);
      world_.restart(node);
    }
  }

  void poll() {
    hosts_.schedule(change_poll_interval, [this] { poll(); });
    switch_nodes();
    operator_.poll();
    if (!redis_ && operator_.has_work() && prng_.below(polls_per_repeated_call) == 0)
      repeated_.write();
    if (redis_ && cluster_.is_handing_over() && prng_.below(polls_per_repeated_call) == 0)
      redis_->add_scenario();
    if (!covered_.is_healed || operator_.has_work() || !faults_.is_idle()) return;
    if (!std::exchange(is_ending_, true)) {
      processes_.on_healed();
      dapp_clients_.on_healed();
      if (redis_) redis_->on_exchange_ended();
    }
    if (unfinished().empty()) world_.stop();
  }

  std::string unfinished() const {
    const std::string clients = (redis_ && !redis_->is_done() ? "the Redis clients" : "") +
                                processes_.unfinished() + dapp_clients_.unfinished();
    return operator_.unfinished() + (clients.empty() || !is_ending_ ? "" : ' ' + clients);
  }

  std::optional<PrincipalId> submit(InstanceId object, const Call& call,
                                    const Answered& done) override {
    const std::optional<PrincipalId> node = cluster_.draw_caller(prng_, object);
    if (node)
      hosts_.service(*node).submit(
          {object, port_call, encode_call(call)},
          [done](const ServiceAnswer& answer) { done(answer.view().value_or(ByteView{})); });
    return node;
  }
  Duration rest_max() const override { return cluster_.is_handing_over() ? 40ms : 300ms; }

  void on_stored(PrincipalId node, const revision::Revision& revision) override {
    violate(handovers_.on_stored(revision));
    faults_.on_stored(node, revision);
    // If there are no tables, the nodes report that they cannot run the revision.
    if (const Result<DeploymentVersion> version = tables_.of(revision)) {
      handovers_.add(*version->tables);
      refinement_.add(*version->tables);
    }
  }
  void on_adopted(PrincipalId node) override {
    if (redis_) redis_->on_booted(node);
  }

  std::optional<Founding> founding_of(PrincipalId /*node*/) override {
    return Founding::ByMajority;
  }
  void on_booted(PrincipalId node) override {
    if (!cluster_.runs(node)) return;
    nodes_.on_booted(node);
    on_adopted(node);
  }
  void on_resuming(PrincipalId node) override { hosts_.on_resuming(node); }

  void on_crashed(PrincipalId node) override {
    if (redis_) redis_->on_crashed(node);
    nodes_.on_crashed(node);
    operator_.on_crashed(node);
    faults_.on_crashed(node);
    invariants_.on_restart(node);
    refinement_.on_restart(node);
    processes_.on_crashed(node);
    dapp_clients_.on_crashed(node);
  }

  void on_step(PrincipalId node, const NodeInput& input,
               const std::vector<std::uint64_t>& /*chosen*/, const NodeOutput& output) override {
    for (const NodeOutput::Noted& noted : output.notes) ++notes_[noted.note.declaration->name];
    if (const auto* request = std::get_if<Request>(&input)) faults_.on_request(node, *request);
    // During an adoption, the service does not have the node's new tables yet.
    if (redis_ && !std::holds_alternative<Reload>(input)) redis_->on_step(node);
  }

  void on_durable(PrincipalId node, const NodeOutput& output) override {
    for (const NodeOutput::Decided& decided : output.decides) {
      ++covered_.decisions;
      violate(invariants_.on_decide(node, decided));
      violate(handovers_.on_decide(decided));
      faults_.on_decide(decided);
    }
    if (!setting_.simulator.options().refinement) return;
    for (const NodeOutput::Noted& noted : output.notes) {
      if (refinement_.of(noted.instance) != nullptr) ++covered_.backend_events;
    }
    refinement_.on_decides(output.decides);
    violate(refinement_.on_notes(node, faults_.credible(node, output.notes)));
  }

  void on_released(PrincipalId node, const NodeOutput& output) override {
    for (const NodeOutput::Replied& reply : output.replies) {
      hosts_.on_reply(node, reply);
      dapp_clients_.on_reply(reply);
    }
  }

  void on_alarm(std::uint64_t token) override {
    report_.is_interrupted = setting_.interrupt && setting_.interrupt();
    if (report_.is_interrupted) return world_.stop();
    const Alarm alarm = Alarm::of(token);
    if (alarm.owner == Alarm::Owner::Injector) return injector_.on_alarm(alarm);
    if (alarm.owner == Alarm::Owner::Processes) return processes_.on_alarm(alarm);
    if (alarm.owner == Alarm::Owner::AdoClients) return dapp_clients_.on_alarm(alarm);
    hosts_.on_alarm(alarm);
    violate(hosts_.violation());
    violate(redis_ ? redis_->violation() : repeated_.violation());
  }

  void violate(const std::optional<Violation>& violation) {
    if (!violation || report_.violation || !disabled_.empty()) return;
    report_.violation = violation;
    world_.stop();
  }

  void add_tallies() {
    if (compares_states()) covered_.comparisons = hosts_.comparisons_checked();
    covered_.applies_changes = true;
    report_.checks = built_in_checks(setting_.simulator, plan_, report_, covered_);
    std::vector<CheckTally> own = handovers_.tallies();
    if (redis_) {
      redis_->add_tallies({}, own);
    } else {
      own.push_back(repeated_.tally());
    }
    violate(dapp_clients_.finish(own, report_.calls));
    for (const CheckTally& tally : own) {
      if (tally.kind != CheckKind::BuiltIn) continue;
      report_.checks.push_back(
          disabled_.empty()
              ? tally
              : CheckTally{.instance = tally.instance, .name = tally.name, .why_not = disabled_});
    }
  }

  RunReport finish() {
    const Processes::Judged told = processes_.judge();
    violate(told.violation);
    report_.histories_undecided = told.undecided;
    for (const auto& [object, lines] : processes_.histories())
      report_.histories[first_.deployment.objects[object].name] = lines;
    if (coalition_) report_.behaviours = coalition_->actions();
    report_.take_totals(world_);
    const std::size_t redis_clients = redis_ ? redis_->clients_count() : 0;
    // The operator counts as a caller.
    report_.callers = 1 + processes_.size() + dapp_clients_.size() + redis_clients;
    report_.callers_done = (operator_.has_work() ? 0 : 1) + processes_.done_count() +
                           dapp_clients_.done_count() +
                           (redis_ && redis_->is_done() ? redis_clients : 0);
    for (const auto& [name, count] : notes_) report_.notes[name] += count;
    for (const std::string& name : faults_.notes()) ++report_.notes[name];
    if (operator_.repairs() > 0) report_.notes["apply_renewed"] = operator_.repairs();
    add_tallies();
    return std::move(report_);
  }

  const ChangeRunSetting& setting_;
  const Plan& plan_ = setting_.plan;
  const Tables& first_ = setting_.simulator.tables();
  const PrincipalSet faulty_ = setting_.targets.nodes(plan_.byzantine, setting_.seed);
  const std::string disabled_ = why_safety_is_off(setting_.simulator.options(), plan_);
  Prng prng_{setting_.seed ^ 0x6368616E};
  RunReport report_;
  BuiltInCoverage covered_;
  std::map<const char*, std::uint64_t> notes_;
  RevisionTables tables_{setting_.script.setting()};
  Invariants invariants_;
  RefinementWatch refinement_{first_};
  HandoverWatch handovers_;
  std::optional<Coalition> coalition_;
  World world_{setting_.world, std::bind_front(&ChangeRun::make_node, this), *this};
  SimulatedHosts hosts_{
      world_, first_, service_options(),
      has_redis_clients() ? resp::RedisWorkload::quota_of(setting_.seed) : no_memory_quota};
  SimulatedReconcilers nodes_{world_, hosts_, tables_, *this, setting_.seed};
  const ChangingCluster cluster_{setting_.script, plan_, world_, hosts_, nodes_, faulty_};
  ChangeOperator operator_{cluster_, setting_.seed};
  StepFaults faults_{cluster_, handovers_, setting_.crashable, setting_.seed};
  Injector injector_{world_, injector_setting()};
  Processes processes_{world_, first_, plan_, setting_.seed, faulty_};
  AdoClients dapp_clients_{world_,
                           first_,
                           setting_.ado_targets,
                           with_only_dapps(plan_, first_.deployment),
                           setting_.seed,
                           faulty_,
                           disabled_};
  RepeatedCalls repeated_{cluster_, setting_.seed};
  std::optional<resp::RedisWorkload> redis_;
  bool is_ending_ = false;  ///< The changes are complete, and the clients make their last calls.
};

RunReport run_changes(const ChangeRunSetting& setting) {
  return ChangeRun{setting}.run();
}

}  // namespace parley::changes
