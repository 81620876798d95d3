// SPDX-License-Identifier: Apache-2.0
//
// One seed: a cluster, the faults of the plan, and the workloads that the plan and the options
// select.
#include "apps/lab/run/run.h"

#include "apps/lab/byzantine/byzantine_node.h"
#include "apps/lab/operations/cluster_faults.h"
#include "apps/lab/operations/final_states.h"
#include "apps/lab/operations/simulated_operator.h"
#include "apps/lab/run/excuses.h"
#include "apps/lab/run/program_workload.h"
#include "apps/lab/run/run_narrator.h"
#include "apps/lab/run/run_setting.h"
#include "apps/lab/run/workloads.h"
#include "apps/lab/world/injector.h"
#include "apps/lab/world/member_changes.h"
#include "core/kernel/clock_drift.h"

namespace parley {
namespace {

constexpr std::uint32_t boot_stagger_ticks = 5;
constexpr std::uint32_t grace_ticks =
    100;  ///< The run continues for so long after the last caller.
constexpr std::uint32_t storage_poll_ticks = 25;
constexpr std::uint32_t end_poll_ticks = 5;

class Run final : private ClusterObserver {
 public:
  struct Setting {
    const Simulator& simulator;
    Plan plan;
    std::uint64_t seed;
    const changes::ChangeScript* script;
    StepListener* listener = nullptr;
    Interrupt interrupt{};
    std::shared_ptr<StoredFiles> backups = std::make_shared<StoredFiles>();
  };

  explicit Run(Setting setting) : setting_(std::move(setting)) {
    report_.seed = setting_.seed;
    for (const FaultPlan& fault : plan_.faults) {
      if (simulator_.suffers(fault.fault)) report_.faults.push_back(fault.fault);
    }
    const OperatorMutation mutation = simulator_.options().operator_mutation;
    for (PrincipalId node{0}; node.value < world_.nodes_count(); ++node.value) {
      cluster_.machine(node).lacks_history_ids = mutation == OperatorMutation::NoHistoryIds;
      cluster_.machine(node).forces_founding = mutation == OperatorMutation::OldFoundingRule;
      cluster_.machine(node).guards_revisions = mutation != OperatorMutation::UnguardedRevision;
      cluster_.machine(node).trusts_versions = mutation == OperatorMutation::TrustsVersions;
      cluster_.machine(node).asks_only_known_peers =
          mutation == OperatorMutation::AsksOnlyKnownPeers;
      cluster_.machine(node).ignores_founding_key =
          mutation != OperatorMutation::None && mutation <= OperatorMutation::FoundsByMajority;
      cluster_.machine(node).dismisses_torn_appends =
          mutation != OperatorMutation::WaitsAfterTornAppend;
    }
    cluster_.add(*this);
    if (simulator_.options().keeps_story) cluster_.add(narrator_.emplace(run_));
    add_workloads();
    if (!faulty_.empty()) form_coalition();
  }

  SimulatedCluster& cluster() { return cluster_; }

  RunReport run() {
    const std::size_t changes = run_.script == nullptr ? 1 : run_.script->requests().size();
    const Duration deadline =
        run_.ticks(plan_.hurt_ticks) +
        run_.ticks(plan_.progress_ticks) *
            static_cast<std::int64_t>(
                changes + (run_.script != nullptr && is_operated(simulator_, plan_) ? 1 : 0));
    after(plan_.hurt_ticks, [this] { heal(); });
    run_.hosts.schedule(deadline, [this] { on_deadline(); });
    Prng stagger{setting_.seed ^ 0x626F6F74};
    for (PrincipalId node{0}; !plan_.has_operator && node.value < world_.nodes_count();
         ++node.value)
      run_.hosts.schedule(draw_up_to(stagger, run_.ticks(boot_stagger_ticks)),
                          [this, node] { cluster_.start(node); });
    if (cluster_.setting().world.keeps_disk_history) poll_storage();
    injector_.begin();
    for (const auto& each : workloads_) each->begin();
    world_.run(Duration::max());
    if (report_.violation) report_.is_interrupted = false;
    RunReport report = report_.is_interrupted ? std::move(report_) : finish();
    if (narrator_) report.story = std::make_shared<const RunStory>(narrator_->take_story());
    return report;
  }

 private:
  template <class Kind>
  Kind* add(std::unique_ptr<Kind> workload) {
    Kind* const added = workload.get();
    cluster_.add(*added);
    workloads_.push_back(std::move(workload));
    return added;
  }

  void add_workloads() {
    add(make_log_checks(run_));
    if (run_.script != nullptr) add(make_changes(run_));
    if (run_.script == nullptr || run_.script->keeps_programs())
      programs_ = add(std::make_unique<ProgramWorkload>(run_, [this] { return all_done(); }));
    add(make_clients(run_));
    for (const WorkloadPlan& each : plan_.workloads) {
      if (each.asking == Asking::Etcd) add(make_etcd_clients(run_, each));
    }
    if (simulator_.sources().settings.size() > 1) add(make_rollout(run_, setting_.listener));
    if (cluster_.setting().world.keeps_disk_history) add(make_advice_follower(run_));
    if (is_operated(simulator_, plan_) || run_.script != nullptr) add(make_record_faults(run_));
    if (!is_operated(simulator_, plan_)) return;
    faults_ = add(std::make_unique<operations::ClusterFaults>(run_));
    if (plan_.has_operator) add(std::make_unique<operations::SimulatedOperator>(run_, *faults_));
    add(std::make_unique<operations::FinalStates>(run_, !only_submits(simulator_, plan_)));
    add(make_health_checks(run_));
    if (plan_.has(FaultClass::FailedMinority))
      add(make_failed_minority(run_, end_of_present_workloads()));
    if (plan_.has(FaultClass::FailingDisk)) add(make_full_disks(run_, end_of_present_workloads()));
  }

  std::function<bool()> end_of_present_workloads() const {
    return [this, count = workloads_.size()] { return are_first_done(count); };
  }

  SimulatedCluster::Setting cluster_setting() {
    SimulatedCluster::Setting drawn = draw_cluster(simulator_, plan_, setting_.seed);
    if (setting_.listener != nullptr || simulator_.options().keeps_story)
      drawn.world.observe_steps = true;
    drawn.backups = setting_.backups;
    drawn.make_faulty = [this](PrincipalId node, const DeploymentVersion& version,
                               Chooser& chooser) -> std::unique_ptr<SimulatedNode> {
      if (!faulty_.contains(node)) return nullptr;
      // Nothing reads the events that its roles would record.
      const Tables& tables =
          version.tables.get() == &run_.tables ? simulator_.tables() : *version.tables;
      return std::make_unique<ByzantineNode>(*coalition_, tables, node, version.keys->of(node),
                                             chooser);
    };
    return drawn;
  }

  InjectorSetting injector_setting() {
    // Some runs with changes damage a disk only at a step of a change.
    const bool damages = run_.script == nullptr || Prng{setting_.seed}.below(3) == 0;
    return {.faults = plan_.faults,
            .seed = setting_.seed,
            .tick = plan_.tick,
            .hurt_ticks = plan_.hurt_ticks,
            .drift_bound_ppm = clock_drift_max_ppm(run_.tables.deployment),
            .crashable = simulator_.crashable(),
            .change_members = [this](Prng& prng) { members_.ask(prng); },
            .damage_disk =
                [this, damages](FaultClass fault, PrincipalId node, Prng& prng) {
                  return damages && storage_.inject(fault, node, prng);
                },
            .hosts = &run_.hosts,
            .start = [this](PrincipalId node) { cluster_.start(node); },
            .disturb = [this](FaultClass fault, PrincipalId node,
                              Duration length) { faults_->inject(fault, node, length); }};
  }

  void form_coalition() {
    const DeploymentVersion& all =
        run_.script == nullptr ? simulator_.sources().settings.front() : run_.script->combined();
    faulty_.for_each([&](PrincipalId node) { report_.byzantine.push_back(run_.name(node)); });
    coalition_ = std::make_unique<Coalition>(Coalition::Setting{
        .tables = *all.tables,
        .keys = *all.keys,
        .targets = simulator_.targets(),
        .members = faulty_,
        .behaviours = plan_.byzantine.behaviours.value_or(std::vector<Behaviour>{}),
        .seed = report_.seed,
        .now = [this] { return world_.now(); },
        .on_signed =
            [this](auto... statement) {
              if (programs_ != nullptr) programs_->checks().on_faulty_statement(statement...);
            }});
  }

  void on_step(PrincipalId node, const NodeInput& input, const std::vector<std::uint64_t>& chosen,
               const NodeOutput& output) override {
    if (faulty_.contains(node)) return;
    // A third party runs no program, so it takes its material from the network.
    const auto* arrived = std::get_if<Arrived>(&input);
    if (arrived != nullptr && coalition_ && coalition_->does(Behaviour::ThirdParty))
      coalition_->overhear(arrived->frame);
    if (setting_.listener != nullptr)
      setting_.listener->on_step(node, world_.now(), input, chosen, output);
    const auto loss = storage_.losses().find(node);
    if (loss == storage_.losses().end()) return;
    const bool looks_torn = loss->second.found == DataLoss::LastAppend;
    if (!looks_torn && loss->second.redundancy != Redundancy::Exceeded) return;
    if (std::holds_alternative<Boot>(input)) {
      loss->second.in_reach = loss->second.witnesses | storage_.damaged();
      for (const PrincipalId peer : cluster_.running()) {
        if (looks_torn) loss->second.in_reach.insert(peer);
      }
    }
    review_witnesses(run_, cluster_.setting().world.network);
    // Nothing that follows such a loss could be judged.
    if (const auto found = find_excuse(run_); found && found->covers_safety) excuse(*found);
  }

  void on_notes(PrincipalId /*node*/, const std::vector<NodeOutput::Noted>& notes) override {
    for (const NodeOutput::Noted& noted : notes) ++notes_[noted.note.declaration];
    poll_interrupt();
    check_that_time_passes(notes);
    members_.on_notes(notes);
    storage_.on_notes(notes);
  }

  void on_alarm(std::uint64_t token) override {
    poll_interrupt();
    if (Alarm::of(token).owner == Alarm::Owner::Injector) injector_.on_alarm(Alarm::of(token));
    if (faults_ != nullptr) review_witnesses(run_, cluster_.setting().world.network);
    run_.violate(run_.hosts.violation());
  }

  void on_stored(PrincipalId node, const revision::Revision& revision) override {
    if (storage_.is_stray(node) || revision.version <= run_.latest.version) return;
    run_.latest = revision;
    // If there are no tables, the nodes report that they cannot run the revision.
    const std::vector<PluginBuild> builds(revision.documents.size());
    if (const auto version = tables_.of_revision(revision, 0, builds))
      run_.current = version->tables.get();
  }
  void on_rebuilding(PrincipalId node) override { storage_.on_loss(node, DataLoss::Unbounded); }

  void on_fault(PrincipalId node, const std::string& what) override {
    if (run_.script != nullptr || is_calm_) last_fault_at_ = world_.now();
    on_logged(node, "fault: " + what);
  }
  void on_logged(PrincipalId node, const std::string& message) override {
    if (simulator_.options().keeps_log)
      report_.log.push_back(std::to_string(world_.now() / 1ms) + " ms, " + run_.name(node) + ": " +
                            message);
  }
  void on_booted(PrincipalId node) override { on_logged(node, "started"); }
  void on_crashed(PrincipalId node) override { on_logged(node, "down"); }
  void on_exited(PrincipalId node, const Error& reason) override {
    on_logged(node, "exited: " + reason.message);
  }

  void after(std::uint32_t ticks, SimulatedHosts::Task task) {
    run_.hosts.schedule(run_.ticks(ticks), std::move(task));
  }

  void poll_storage() {
    storage_.poll();
    after(storage_poll_ticks, [this] { poll_storage(); });
  }

  void heal() {
    injector_.heal();
    run_.covered.is_healed = true;
    for (const auto& each : workloads_) each->on_healed();
    poll_end();
  }

  bool are_first_done(std::size_t count) const {
    return is_calm_ &&
           std::ranges::all_of(std::span{workloads_}.first(count), &Workload::is_done) &&
           storage_.not_voting(faulty_).empty();
  }
  bool all_done() const { return are_first_done(workloads_.size()); }

  void poll_end() {
    if (!is_calm_ && std::ranges::none_of(workloads_, &Workload::disturbs)) {
      is_calm_ = true;
      for (const auto& each : workloads_) each->on_calm();
    }
    is_done_ = all_done();
    if (is_done_) return after(grace_ticks, [this] { end(); });
    after(end_poll_ticks, [this] { poll_end(); });
  }

  /// The run continues while the programs have more to show.
  void end() {
    if (programs_ == nullptr || programs_->checks().may_end()) return world_.stop();
    after(grace_ticks, [this] { end(); });
  }

  void on_deadline() {
    // A fault that is aimed at a step of a change may come long after the others were healed.
    const Duration left = last_fault_at_ + run_.ticks(plan_.progress_ticks) - world_.now();
    if (left > Duration{}) return run_.hosts.schedule(left, [this] { on_deadline(); });
    world_.stop();
    if (plan_.expect_progress && !is_done_) {
      if (const std::optional<Excuse> found = find_excuse(run_)) return excuse(*found);
      if (auto unmet = programs_ == nullptr ? std::nullopt : programs_->unmet())
        violate(*std::move(unmet));
      std::string rest;
      for (const auto& each : workloads_) rest += each->unfinished();
      violate({"progress_after_heal",
               "expected every caller to finish within " + std::to_string(plan_.progress_ticks) +
                   " ticks after the faults were healed, found unfinished:" + rest +
                   storage_.not_voting(faulty_)});
    }
    if (!report_.violation && programs_ != nullptr) programs_->checks().on_deadline();
  }

  /// A program that fires for ever would keep the run from its deadline, and fill the memory.
  void check_that_time_passes(const std::vector<NodeOutput::Noted>& notes) {
    if (instant_ != world_.now()) notes_of_instant_ = 0;
    instant_ = world_.now();
    notes_of_instant_ += notes.size();
    if (notes_of_instant_ < 500'000 + 1'000 * std::uint64_t{world_.nodes_count()}) return;
    violate({"livelock", "expected time to pass, found " + std::to_string(notes_of_instant_) +
                             " events at one instant, of which the last is " +
                             notes.back().note.declaration->name});
  }

  void poll_interrupt() {
    if (!setting_.interrupt || !setting_.interrupt()) return;
    report_.is_interrupted = true;
    world_.stop();
  }

  void excuse(const Excuse& found) {
    if (!report_.violation && !excuse_) excuse_ = found;
    world_.stop();
  }

  void violate(Violation violation) {
    // The histories up to an excused loss are still judged, at the end.
    if (report_.violation || (excuse_ && !is_finishing_)) return;
    report_.violation = std::move(violation);
    if (narrator_) narrator_->on_violation();
    world_.stop();
  }

  RunReport finish() {
    is_finishing_ = true;
    for (const auto& each : workloads_) each->finish(report_);
    if (coalition_) report_.behaviours = coalition_->actions();
    report_.take_totals(world_);
    report_.notes = std::move(run_.notes);
    for (const auto& [declaration, count] : notes_) report_.notes[declaration->name] += count;
    for (std::size_t i = 0; i < coverage_mark_names.size(); ++i) {
      if (run_.hosts.marks().at(i) > 0)
        report_.notes["node_" + std::string{coverage_mark_names.at(i)}] = run_.hosts.marks().at(i);
    }
    BuiltInCoverage& covered = run_.covered;
    covered.damaged_frames = world_.damaged_frames();
    covered.clock_readings = run_.hosts.times_checked();
    covered.applies_changes = run_.script != nullptr;
    if (run_.hosts.comparisons_checked() > 0)
      covered.comparisons = run_.hosts.comparisons_checked();
    if (excuse_)
      covered.excuse =
          std::string{excuse_->covers_safety ? "ended early, because " : "excused, because "} +
          excuse_->reason;
    const std::vector<CheckTally> built_in = built_in_checks(simulator_, plan_, report_, covered);
    report_.checks.insert(report_.checks.begin(), built_in.begin(), built_in.end());
    return std::move(report_);
  }

  const Setting setting_;
  const Simulator& simulator_ = setting_.simulator;
  const Plan& plan_ = setting_.plan;
  const PrincipalSet faulty_ = simulator_.targets().nodes(plan_.byzantine, setting_.seed);
  RunReport report_;
  std::map<const NoteDeclaration*, std::uint64_t> notes_;
  ClusterTables tables_{simulator_.sources()};
  std::unique_ptr<Coalition> coalition_;  ///< Null without Byzantine nodes.
  SimulatedCluster cluster_{tables_, cluster_setting()};
  World& world_ = cluster_.world();
  StorageFaults storage_{cluster_, simulator_.damageable(), plan_.has(FaultClass::ChangeMembers)};
  RunContext run_{
      simulator_, plan_,    setting_.seed, setting_.script,
      faulty_,    cluster_, storage_,      [this](Violation found) { violate(std::move(found)); }};
  MemberChanges members_{world_, run_.tables};
  Injector injector_{world_, injector_setting()};
  std::optional<RunNarrator> narrator_;
  std::vector<std::unique_ptr<Workload>> workloads_;
  ProgramWorkload* programs_ = nullptr;
  operations::ClusterFaults* faults_ = nullptr;
  std::optional<Excuse> excuse_;
  Duration last_fault_at_{};
  Duration instant_{};
  std::uint64_t notes_of_instant_ = 0;
  bool is_calm_ = false;
  bool is_done_ = false;
  bool is_finishing_ = false;
};

}  // namespace

std::vector<Disk> run_other_cluster(const RunContext& run, const OtherCluster& other) {
  Plan plan;
  plan.hurt_ticks = 1'000;
  Run::Setting setting{run.simulator, plan, other.seed, other.applies_files ? run.script : nullptr};
  if (other.shares_backups) setting.backups = run.nodes.setting().backups;
  Run nested{std::move(setting)};
  SimulatedCluster& cluster = nested.cluster();
  cluster.hosts().begin_later(run.world.now());
  nested.run();
  std::vector<Disk> disks;
  Prng unused{0};
  for (PrincipalId node{0}; node.value < cluster.world().nodes_count(); ++node.value)
    disks.emplace_back(cluster.world().disk(node)).crash(unused, false);
  return disks;
}

RunReport Simulator::run(const Plan& plan, std::uint64_t seed, StepListener* listener,
                         const Interrupt& interrupt) const {
  const Plan own = plan_of_run(plan, seed);
  RunReport report = Run{
      {*this, script_ ? script_->adapted(own, tables()) : own, seed, script_.get(), listener,
       interrupt}}.run();
  if (report.behaviours.contains(Behaviour::Steer)) steer(own, interrupt, report);
  return report;
}

}  // namespace parley
