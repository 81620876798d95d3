// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/simulate.h"

#include <algorithm>

#include "apps/checkers/refinement/refinement_watch.h"
#include "apps/lab/ado/clients.h"
#include "apps/lab/apply/change_run.h"
#include "apps/lab/byzantine/byzantine_node.h"
#include "apps/lab/operations/simulated_operator.h"
#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/world/built_in_checks.h"
#include "apps/lab/world/callers.h"
#include "apps/lab/world/hierarchy_watch.h"
#include "apps/lab/world/injector.h"
#include "apps/lab/world/member_changes.h"
#include "apps/lab/world/processes.h"
#include "apps/lab/world/program_checks.h"
#include "apps/lab/world/simulated_hosts.h"
#include "apps/lab/world/storage_faults.h"
#include "apps/lab/world/trials.h"
#include "apps/lab/world/upcalls.h"
#include "apps/lab/world/world.h"
#include "core/kernel/clock_drift.h"

namespace parley {
namespace {

constexpr std::uint32_t boot_stagger_ticks = 5;
constexpr std::uint32_t ticks_between_inputs = 100;
constexpr std::uint32_t grace_ticks = 100;  ///< What goes on after the last caller's end.
constexpr std::uint32_t storage_poll_ticks = 25;

NetworkSetting draw_network(Prng& prng) {
  NetworkSetting network;
  network.delay_min = Duration{prng.between(20'000, 1'000'000)};
  network.delay_max = network.delay_min + Duration{prng.between(0, 5'000'000)};
  network.tail = prng.below(2) == 0 ? 0 : 10'000;
  return network;
}

WorldSetting draw_world(std::uint64_t seed, std::size_t nodes_count) {
  Prng prng{seed};
  WorldSetting setting;
  setting.nodes_count = static_cast<std::uint32_t>(nodes_count);
  setting.network = draw_network(prng);
  setting.sync_min = Duration{prng.between(20'000, 200'000)};
  setting.sync_max = setting.sync_min + Duration{prng.between(0, 2'000'000)};
  setting.seed = prng.next();
  return setting;
}

bool has_fault(const Plan& plan, bool (*is_wanted)(FaultClass)) {
  return std::any_of(plan.faults.begin(), plan.faults.end(),
                     [&](const FaultPlan& fault) { return is_wanted(fault.fault); });
}

bool has_redis_clients(const Plan& plan) {
  return !plan.workloads.empty() && plan.workloads.front().asking == Asking::Redis;
}

}  // namespace

/// One seed's run: observes the world, feeds the invariants, tells faults and
/// callers when it is their turn.
class Run final : public WorldObserver {
 public:
  Run(const Simulator& simulator, const Plan& plan, std::uint64_t seed, StepListener* listener,
      const Interrupt& interrupt)
      : simulator_(simulator),
        plan_(simulator.plan_of_run(plan, seed)),
        faulty_(simulator.targets_->nodes(plan_.byzantine, seed)),
        listener_(listener),
        interrupt_(interrupt),
        refinement_(*simulator.tables_),
        hierarchies_(*simulator.tables_),
        rollout_(simulator.versions_, seed, ticks(plan_.hurt_ticks)),
        world_(setting(simulator, plan_, seed, listener), node_maker(), *this),
        members_(world_, *simulator.tables_),
        storage_(
            world_, *simulator.tables_,
            has_fault(plan_, [](FaultClass fault) { return fault == FaultClass::ChangeMembers; })),
        callers_(world_, *simulator.tables_, plan_, seed, faulty_),
        hosts_(world_, *simulator.tables_, service_options(seed),
               has_redis_clients(plan_) ? resp::RedisWorkload::quota_of(seed) : no_memory_quota),
        injector_(world_,
                  {.faults = plan_.faults,
                   .seed = seed,
                   .tick = plan_.tick,
                   .hurt_ticks = plan_.hurt_ticks,
                   .drift_bound_ppm = clock_drift_max_ppm(simulator.tables_->deployment),
                   .crashable = simulator.crashable_,
                   .change_members = [this](Prng& prng) { members_.ask(prng); },
                   .damage_disk = [this](FaultClass fault, PrincipalId node,
                                         Prng& prng) { return storage_.inject(fault, node, prng); },
                   .may_tear = [this] { return storage_.may_tear(); },
                   .hosts = &hosts_}),
        processes_(world_, *simulator.tables_, plan_, seed, faulty_),
        ado_clients_(world_, *simulator.tables_, *simulator.ado_targets_, plan_, seed, faulty_,
                     why_safety_is_off(simulator.options_, plan_)),
        trials_(world_, *simulator.tables_, seed),
        upcalls_(world_, *simulator.tables_, &trials_.programs()),
        programs_(world_, *simulator.tables_, *simulator.programs_, disabled_checks(), faulty_),
        invention_(seed ^ 0x696E7075) {
    report_.seed = seed;
    for (const FaultPlan& fault : plan_.faults) {
      if (simulator.suffers(fault.fault)) report_.faults.push_back(fault.fault);
    }
    if (has_redis_clients(plan_)) {
      redis_ = std::make_unique<resp::RedisWorkload>(world_, hosts_, *simulator.tables_,
                                                     plan_.workloads.front(), seed);
    }
    if (!faulty_.empty()) form_coalition();
    if (!plan_.has_operator) return;
    operator_ = std::make_unique<operations::SimulatedOperator>(
        operations::OperatedCluster{
            world_, *simulator.tables_, hosts_, storage_, simulator.options_.operator_mutation,
            [this](Violation found) { violate_if_judged(std::move(found)); }},
        node_maker(), seed);
  }

  RunReport run() {
    set_alarm(ticks(plan_.hurt_ticks), What::Heal);
    set_alarm(ticks(plan_.hurt_ticks) + ticks(plan_.progress_ticks), What::Deadline);
    Prng stagger{report_.seed ^ 0x626F6F74};
    for (std::uint32_t node = 0; !operator_ && node < world_.nodes_count(); ++node) {
      const Duration at = Duration{stagger.between(0, ticks(boot_stagger_ticks).count())};
      set_alarm(at, What::Boot, node);
    }
    inputs_ = simulator_.inputs_.draw(invention_, plan_.inputs);
    if (plan_.varies_inputs) programs_.thin_out(inputs_, report_.seed);
    for (std::uint32_t i = 0; i < inputs_.size(); ++i) {
      set_alarm(Duration{invention_.between(0, ticks(plan_.hurt_ticks).count())}, What::Ask, i);
    }
    if (simulator_.loses_data_) set_alarm(ticks(storage_poll_ticks), What::PollStorage);
    if (!rollout_.done()) set_alarm(rollout_.draw_pause(), What::Reload);
    if (operator_) operator_->begin(!redis_ && callers_.size() == 0);
    injector_.begin();
    callers_.begin();
    processes_.begin();
    ado_clients_.begin();
    if (redis_) redis_->begin(plan_);
    trials_.begin(plan_.inputs, ticks(plan_.hurt_ticks), plan_.tick);
    world_.run(Duration::max());
    if (report_.violation) report_.is_interrupted = false;
    return report_.is_interrupted ? std::move(report_) : finish();
  }

  void on_step(PrincipalId node, const NodeInput& input, const std::vector<std::uint64_t>& chosen,
               const NodeOutput& output) override {
    if (faulty_.contains(node)) return;
    if (redis_) redis_->on_step(node);
    if (operator_) operator_->on_step(node, input);
    // A third party runs no program, so it takes its material from the network.
    const auto* arrived = std::get_if<Arrived>(&input);
    if (arrived != nullptr && coalition_ && coalition_->does(Behaviour::ThirdParty)) {
      coalition_->overhear(arrived->frame);
    }
    if (listener_ != nullptr) listener_->on_step(node, world_.now(), input, chosen, output);
    if (checks_programs(simulator_)) programs_.on_step(node, storage_.must_refuse(node));
  }

  void on_step_durable(PrincipalId node) override {
    if (!checks_programs(simulator_) || faulty_.contains(node)) return;
    programs_.on_step_durable(node);
    violate(programs_.violation());
  }

  void on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) override {
    for (const NodeOutput::Noted& noted : notes) {
      const NoteDeclaration* declaration = noted.note.declaration;
      const auto same = [&](const auto& count) { return count.first == declaration; };
      const auto found = std::find_if(notes_.begin(), notes_.end(), same);
      if (found != notes_.end()) {
        ++found->second;
      } else {
        notes_.emplace_back(declaration, 1);
      }
    }
    poll_interrupt();
    check_that_time_passes(notes);
    if (!storage_.must_refuse(node)) violate_if_judged(programs_.undefined_in(node, notes));
    members_.on_notes(notes);
    storage_.on_notes(notes);
    trials_.on_notes(node, notes);
    violate_if_judged(hierarchies_.on_notes(node, notes, world_.now()));
  }

  void on_durable(PrincipalId node, const NodeOutput& output) override {
    if (operator_ && operator_->is_stray(node)) return;
    // Also of plans that expect no agreement: it says when all are there.
    violate_if_judged(hierarchies_.on_durable(node, output, world_.now()));
    if (!judged()) return;
    // Not when they leave the node: what it decided and was killed with it has in its state.
    for (const NodeOutput::Decided& decided : output.decides) {
      ++covered_.decisions;
      violate(invariants_.on_decide(node, decided));
      callers_.on_decided(decided.instance, decided.value);
    }
    violate(ado_clients_.on_durable(output));
    // A backend starts before its node refuses, and describes what it finds on the damaged disk.
    if (!simulator_.options_.refinement || storage_.must_refuse(node)) return;
    if (hides_refinement_) return;
    for (const NodeOutput::Noted& noted : output.notes) {
      if (refinement_.of(noted.instance) != nullptr) ++covered_.backend_events;
    }
    refinement_.on_decides(output.decides);
    violate(storage_.is_damaged(node)
                ? refinement_.on_notes(node, storage_.without_unsent_promises(node, output.notes))
                : refinement_.on_notes(node, output.notes));
  }

  void on_released(PrincipalId node, const NodeOutput& output) override {
    trials_.on_released(node, output);
    if (judged()) violate(trials_.violation());
    upcalls_.on_released(node, output.outputs);
    for (const NodeOutput::Replied& reply : output.replies) {
      hosts_.on_reply(node, reply);
      processes_.on_reply(reply);
      ado_clients_.on_reply(reply);
      const std::optional<Callers::Pushed> pushed = callers_.on_reply(reply);
      if (judged() && pushed) {
        ++covered_.pushes;
        const Object& initial = *simulator_.tables_->objects[pushed->object];
        violate(invariants_.on_pushed(node, pushed->instance, pushed->method, initial));
        violate(
            invariants_.on_result(node, pushed->instance, pushed->method, pushed->result, initial));
      }
    }
    if (judged() && !(output.decides.empty() && output.replies.empty())) {
      if (auto found = callers_.refused_yet_decided()) {
        violate(Violation{"refused_decided", std::move(*found)});
      }
    }
    if (healed_ && all_done()) end_soon();
  }

  void on_forged(PrincipalId node) override {
    if (faulty_.contains(node)) return;
    violate(Violation{"forged_frame", "node " + std::to_string(node.value) +
                                          ": expected a damaged frame to be dropped, found it "
                                          "delivered as authentic"});
  }

  void on_crashed(PrincipalId node) override {
    if (redis_) redis_->on_crashed(node);
    if (operator_) operator_->on_crashed(node);
    hosts_.on_crashed(node);
    storage_.on_crashed(node);
    if (faulty_.contains(node)) return;
    invariants_.on_restart(node);
    refinement_.on_restart(node);
    hierarchies_.on_restart(node);
    callers_.on_crashed(node);
    processes_.on_crashed(node);
    ado_clients_.on_crashed(node);
    programs_.on_crashed(node);
    violate(programs_.violation());
  }
  void on_resuming(PrincipalId node) override { hosts_.on_resuming(node); }
  std::optional<Founding> founding_of(PrincipalId node) override {
    return operator_ ? operator_->founding_of(node) : std::nullopt;
  }
  void on_booted(PrincipalId node) override {
    hosts_.on_booted(node);
    if (redis_) redis_->on_booted(node);
    callers_.on_booted(node);
    trials_.on_booted(node);
  }

  void on_alarm(std::uint64_t token) override {
    poll_interrupt();
    const Alarm alarm = Alarm::of(token);
    switch (alarm.owner) {
      case Alarm::Owner::Run:
        return on_alarm(static_cast<What>(alarm.what), alarm.detail);
      case Alarm::Owner::Injector:
        return injector_.on_alarm(alarm);
      case Alarm::Owner::Callers:
        return callers_.on_alarm(alarm);
      case Alarm::Owner::Processes:
        return processes_.on_alarm(alarm);
      case Alarm::Owner::AdoClients:
        return ado_clients_.on_alarm(alarm);
      case Alarm::Owner::Hosts:
        hosts_.on_alarm(alarm);
        violate_if_judged(hosts_.violation());
        if (redis_) violate_if_judged(redis_->violation());
        if ((redis_ || operator_) && healed_ && all_done()) end_soon();
        return;
      case Alarm::Owner::Trials:
        trials_.on_alarm(alarm);
        violate_if_judged(trials_.violation());
        if (healed_ && all_done()) end_soon();
        return;
    }
  }

 private:
  enum class What : std::uint8_t { Boot, Heal, Deadline, End, Ask, AskOn, PollStorage, Reload };

  static WorldSetting setting(const Simulator& simulator, const Plan& plan, std::uint64_t seed,
                              const StepListener* listener) {
    WorldSetting drawn = draw_world(seed, simulator.tables_->deployment.principals.size());
    drawn.digest = simulator.options_.digest;
    drawn.observe_steps = listener != nullptr || plan.has_operator || has_redis_clients(plan) ||
                          checks_programs(simulator) || plan.byzantine.lists(Behaviour::ThirdParty);
    drawn.evidence_detects_damage = simulator.evidence_detects_damage_;
    drawn.reports_loss = !simulator.options_.trusts_stores;
    drawn.keeps_disk_history =
        simulator.loses_data_ && (plan.has_operator || has_fault(plan, is_storage_fault));
    return drawn;
  }

  /// A run is shorter than the default interval, so only a deployment with a shorter one compares.
  bool compares_states() const {
    const Duration interval = simulator_.tables_->deployment.check.compare_every;
    return callers_.size() == 0 && faulty_.empty() && interval > Duration{} &&
           interval < Deployment::Check{}.compare_every;
  }

  ServiceOptions service_options(std::uint64_t seed) const {
    // Callers are checked against the bytes that are decided, to which settings would be added.
    // Probes would keep a program from ever becoming idle.
    return {.proposes_settings = !simulator_.options_.trusts_stores && callers_.size() == 0,
            .probes_replicas = false,
            .serves_managed_objects = true,
            .compares_states = compares_states(),
            .admitted_calls_max = seed % 4 == 3 ? 2 : ServiceOptions{}.admitted_calls_max,
            .clock_mutation = simulator_.options_.clock_mutation,
            .mutation = simulator_.options_.service_mutation};
  }

  World::MakeNode node_maker() {
    return [this](PrincipalId self, Chooser& chooser) -> std::unique_ptr<SimulatedNode> {
      const DeploymentVersion& version = rollout_.version_of(self);
      const Keys& keys = version.keys->of(self);
      if (!faulty_.contains(self)) {
        return std::make_unique<KernelNode>(*version.tables, self, keys, chooser);
      }
      // Nothing reads the events that its roles would record.
      const bool is_first = version.tables == simulator_.tables_;
      const Tables& tables = is_first ? simulator_.tables() : *version.tables;
      return std::make_unique<ByzantineNode>(*coalition_, tables, self, keys, chooser);
    };
  }

  void form_coalition() {
    for (const InstanceRoute& route : simulator_.tables_->instances) {
      hides_refinement_ |= refinement_.of(route.id) != nullptr && !(route.hosts & faulty_).empty();
    }
    faulty_.for_each([&](PrincipalId node) {
      report_.byzantine.push_back(simulator_.tables_->deployment.principals[node.value].name);
    });
    coalition_ = std::make_unique<Coalition>(Coalition::Setting{
        .tables = *simulator_.tables_,
        .keys = *simulator_.versions_.front().keys,
        .targets = *simulator_.targets_,
        .members = faulty_,
        .behaviours = plan_.byzantine.behaviours.value_or(std::vector<Behaviour>{}),
        .seed = report_.seed,
        .now = [this] { return world_.now(); },
        .on_signed = std::bind_front(&ProgramChecks::on_faulty_statement, &programs_)});
  }

  static bool checks_programs(const Simulator& simulator) {
    return simulator.options_.invariants && !simulator.programs_->programs.empty();
  }
  ProgramChecks::Disabled disabled_checks() const {
    const std::string safety = why_safety_is_off(simulator_.options_, plan_);
    if (!simulator_.options_.invariants) return {safety, safety};
    return {safety, plan_.expect_progress ? "" : "disabled by progress = false in the plan"};
  }

  bool judged() const { return simulator_.options_.invariants && plan_.expect_agreement; }
  bool redis_is_done() const { return !redis_ || redis_->is_done(); }
  bool all_done() const {
    if (operator_ && !operator_->is_done()) return false;
    return redis_is_done() && callers_.all_done() && processes_.all_done() &&
           ado_clients_.all_done() && trials_.all_done() && hierarchies_.is_whole() &&
           storage_.not_voting(faulty_).empty() && rollout_.done();
  }
  Duration ticks(std::uint32_t count) const { return plan_.tick * std::int64_t{count}; }

  void set_alarm(Duration at, What what, std::uint32_t detail = 0) {
    const Alarm alarm{Alarm::Owner::Run, static_cast<std::uint8_t>(what), 0, detail};
    world_.alarm(at, alarm.token());
  }

  void on_alarm(What what, std::uint32_t detail) {
    switch (what) {
      case What::Boot:
        // A crash and restart may have come first.
        if (!world_.alive(PrincipalId{detail})) world_.boot(PrincipalId{detail});
        return;
      case What::Heal:
        injector_.heal();
        healed_ = true;
        if (operator_) operator_->on_healed();
        processes_.on_healed();
        ado_clients_.on_healed();
        programs_.on_healed(ticks(plan_.progress_ticks));
        if (all_done()) end_soon();
        ask_on();
        return;
      case What::Deadline:
        if (plan_.expect_progress && !is_extended_) violate(trials_.programs().unmet());
        if (plan_.expect_progress && !is_extended_ && !all_done()) {
          violate(Violation{
              "progress_after_heal",
              "expected every caller to finish within " + std::to_string(plan_.progress_ticks) +
                  " ticks after the faults were healed, found unfinished: " +
                  (redis_is_done() ? "" : "the Redis clients ") + callers_.unfinished() +
                  processes_.unfinished() + ado_clients_.unfinished() + trials_.unfinished() +
                  hierarchies_.unfinished() + storage_.not_voting(faulty_) +
                  (operator_ ? operator_->unfinished() : "")});
        }
        if (!report_.violation) programs_.on_deadline();
        violate(programs_.violation());
        world_.stop();
        return;
      case What::End:
        if (programs_.may_end()) return world_.stop();
        is_extended_ = true;
        return set_alarm(world_.now() + ticks(grace_ticks), What::End);
      case What::Ask:
        return give_input(detail);
      case What::AskOn:
        return ask_on();
      case What::Reload:
        return roll_on();
      case What::PollStorage:
        storage_.poll();
        if (healed_ && all_done()) end_soon();
        return set_alarm(world_.now() + ticks(storage_poll_ticks), What::PollStorage);
    }
  }

  void roll_on() {
    const std::optional<PrincipalId> node = rollout_.advance(world_);
    if (node && listener_ != nullptr) {
      listener_->on_deployed(*node, rollout_.version_of(*node).tables->deployment);
    }
    if (!rollout_.done()) return set_alarm(world_.now() + rollout_.draw_pause(), What::Reload);
    if (healed_ && all_done()) end_soon();
  }

  /// Effect: components say something now and then until all are full members. Who joins may catch
  /// up only with what its application says.
  void ask_on() {
    if (plan_.inputs == 0 || all_done()) return;
    const std::vector<ProgramInput> more = simulator_.inputs_.draw_callbacks(invention_, 1);
    if (more.empty()) return;
    for (const ProgramInput& input : more) {
      inputs_.push_back(input);
      give_input(static_cast<std::uint32_t>(inputs_.size() - 1));
    }
    set_alarm(world_.now() + ticks(ticks_between_inputs), What::AskOn);
  }

  /// Nobody waits for the answer: its request is none of any caller's or process's.
  void give_input(std::uint32_t number) {
    const ProgramInput& input = inputs_[number];
    if (!world_.alive(input.node)) return;
    ++report_.inputs_offered;
    if (const ProgramTrials& checked = trials_.programs(); checked.judges(input.instance)) {
      return checked.give(input.node, input.instance, input.port, to_bytes(input.arguments), {});
    }
    const RequestId request{(std::uint64_t{number} << 32) | 0xFFFF'FFFF};
    world_.submit(input.node, input.instance, request, input.port, input.arguments);
  }

  /// A program that fires for ever would keep the run from its deadline, and fill the memory.
  void check_that_time_passes(const std::vector<NodeOutput::Noted>& notes) {
    if (instant_ != world_.now()) notes_of_instant_ = 0;
    instant_ = world_.now();
    notes_of_instant_ += notes.size();
    if (notes_of_instant_ < 500'000 + 1'000 * std::uint64_t{world_.nodes_count()}) return;
    violate(Violation{"livelock", "expected time to pass, found " +
                                      std::to_string(notes_of_instant_) +
                                      " events at one instant, of which the last is " +
                                      notes.back().note.declaration->name});
  }

  void poll_interrupt() {
    if (!interrupt_ || !interrupt_()) return;
    report_.is_interrupted = true;
    world_.stop();
  }

  void end_soon() {
    if (ending_) return;
    ending_ = true;
    set_alarm(world_.now() + ticks(grace_ticks), What::End);
  }

  void violate(std::optional<Violation> violation) {
    if (!violation || report_.violation) return;
    report_.violation = std::move(violation);
    world_.stop();
  }

  void violate_if_judged(std::optional<Violation> violation) {
    if (judged()) violate(std::move(violation));
  }

  RunReport finish() {
    violate(programs_.violation());
    if (judged()) {
      Processes::Judged told = processes_.judge();
      violate(std::move(told.violation));
      report_.histories_undecided = told.undecided;
    }
    for (const auto& [object, lines] : processes_.histories()) {
      report_.histories[simulator_.tables_->deployment.objects[object].name] = lines;
    }
    if (coalition_) report_.behaviours = coalition_->actions();
    report_.take_totals(world_);
    report_.callers = callers_.size() + processes_.size() + ado_clients_.size();
    report_.callers_done =
        callers_.done_count() + processes_.done_count() + ado_clients_.done_count();
    if (redis_) report_.callers += redis_->clients_count();
    if (redis_ && redis_->is_done()) report_.callers_done += redis_->clients_count();
    for (const auto& [declaration, count] : notes_) report_.notes[declaration->name] += count;
    report_.inputs_offered += trials_.inputs_given() + upcalls_.inputs_given();
    covered_.submitters = callers_.size();
    covered_.damaged_frames = world_.damaged_frames();
    covered_.clock_readings = hosts_.times_checked();
    if (compares_states()) covered_.comparisons = hosts_.comparisons_checked();
    covered_.is_healed = healed_;
    report_.checks = built_in_checks(simulator_, plan_, report_, covered_);
    trials_.add_tallies(why_safety_is_off(simulator_.options_, plan_), report_.checks);
    if (redis_) redis_->add_tallies(why_safety_is_off(simulator_.options_, plan_), report_.checks);
    if (operator_)
      operator_->add_tallies(why_safety_is_off(simulator_.options_, plan_), report_.checks);
    programs_.add_tallies(report_.checks);
    violate(ado_clients_.finish(report_.checks, report_.calls));
    return std::move(report_);
  }

  const Simulator& simulator_;
  const Plan plan_;            ///< Of this run.
  const PrincipalSet faulty_;  ///< Its Byzantine nodes.
  StepListener* listener_;
  const Interrupt& interrupt_;
  RunReport report_;
  std::vector<std::pair<const NoteDeclaration*, std::uint64_t>> notes_;
  BuiltInCoverage covered_;
  Invariants invariants_;
  RefinementWatch refinement_;
  HierarchyWatch hierarchies_;
  Rollout rollout_;
  std::unique_ptr<Coalition> coalition_;  ///< Null without Byzantine nodes.
  World world_;
  MemberChanges members_;
  StorageFaults storage_;
  Callers callers_;
  SimulatedHosts hosts_;
  Injector injector_;
  Processes processes_;
  AdoClients ado_clients_;
  std::unique_ptr<resp::RedisWorkload> redis_;  ///< Null: the plan has another workload.
  std::unique_ptr<operations::SimulatedOperator> operator_;
  Trials trials_;
  Upcalls upcalls_;
  ProgramChecks programs_;
  Prng invention_;
  std::vector<ProgramInput> inputs_;
  Duration instant_{};
  std::uint64_t notes_of_instant_ = 0;
  bool hides_refinement_ = false;  ///< The check would miss the events of a Byzantine member.
  bool healed_ = false;
  bool ending_ = false;
  bool is_extended_ = false;  ///< All callers finished, and the run continues for the programs.
};

RunReport Simulator::run(const Plan& plan, std::uint64_t seed, StepListener* listener,
                         const Interrupt& interrupt) const {
  if (script_ == nullptr) {
    RunReport report = Run{*this, plan, seed, listener, interrupt}.run();
    if (report.behaviours.contains(Behaviour::Steer))
      steer(plan_of_run(plan, seed), interrupt, report);
    return report;
  }
  WorldSetting world = draw_world(seed, script_->setting().nodes_count);
  world.digest = options_.digest;
  world.observe_steps = world.reports_loss = world.keeps_disk_history = true;
  return changes::run_changes({*this, *script_, *targets_, *ado_targets_, crashable_, world,
                               script_->adapted(plan_of_run(plan, seed), tables()), seed,
                               interrupt});
}

}  // namespace parley
