// SPDX-License-Identifier: Apache-2.0
//
// The part of the simulator that is independent of a seed: it resolves the deployment, validates
// plans and adds up the reports of runs. apps/lab/run has the run itself.
#include <algorithm>
#include <utility>

#include "apps/assembly/backend_probe.h"
#include "apps/assembly/engine_of_program.h"
#include "apps/assembly/reload_rules.h"
#include "apps/lab/ado/target.h"
#include "apps/lab/apply/step_faults.h"
#include "apps/lab/byzantine/targets.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/lab/etcd/served_object.h"
#include "apps/lab/history/dialect.h"
#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/replay/earlier_release.h"
#include "apps/lab/run/run_story.h"
#include "apps/lab/run/storage_faults.h"
#include "apps/lab/simulate.h"
#include "apps/lab/steering/search.h"
#include "apps/lab/world/callers.h"
#include "apps/lab/world/member_changes.h"
#include "apps/lab/world/program_checks.h"
#include "apps/lab/world/simulated_hosts.h"
#include "apps/lab/world/workload.h"
#include "apps/lang/dapp/notes.h"
#include "core/kernel/kernel_notes.h"
#include "core/objects/engine_notes.h"

namespace parley {
namespace {

/// The same deployment, all of its statements sealed by `ideal`.
Result<Deployment> with_ideal(Deployment deployment, const Catalogue& catalogue) {
  const Plugin* ideal = catalogue.find(PARLEY_KIND_AUTHENTICATOR, "ideal");
  if (ideal == nullptr) {
    return Error{ErrorCode::Configuration,
                 "--ideal: expected a plugin of kind authenticator, found none named 'ideal'"};
  }
  const PluginUse use{"ideal", default_config(*ideal->descriptor)};
  for (AuthenticationRule& rule : deployment.authentication) rule.mechanisms = {use};
  for (AuthenticationRule& rule : deployment.non_repudiation) rule.mechanisms = {use};
  return deployment;
}

/// Whether a restart loses what the instance has written.
bool forgets(const Tables& tables, const InstanceRoute& instance) {
  const StoreFactory* store = tables.catalogue->store(instance.store.name);
  return !instance.store.name.empty() && (store == nullptr || !store->durable());
}

/// Nodes all of whose instances come back from a crash with what they had synced.
PrincipalSet find_crashable(const Tables& tables) {
  PrincipalSet crashable;
  for (std::uint32_t i = 0; i < tables.deployment.principals.size(); ++i) {
    crashable.insert(PrincipalId{i});
  }
  for (const InstanceRoute& instance : tables.instances) {
    if (forgets(tables, instance)) crashable -= instance.hosts;
  }
  return crashable;
}

bool all_detect_damage(const Tables& tables) {
  return std::all_of(tables.mechanisms.begin(), tables.mechanisms.end(),
                     [](const Mechanism& mechanism) {
                       return (mechanism.guarantees & PARLEY_GUARANTEE_AUTHENTICATES) != 0 &&
                              (mechanism.guarantees & PARLEY_GUARANTEE_EXPLORATION_ONLY) == 0 &&
                              !mechanism.needs_private_link() &&
                              // A verifier cannot see damage to the part of another.
                              !mechanism.factory->evidence_traits().has_parts;
                     });
}

std::vector<std::string> find_declared_notes(const Tables& tables) {
  std::vector<std::string> names;
  for (const NoteDeclaration* note : kernel_notes::all) names.emplace_back(note->name);
  for (const NoteDeclaration* note : engine_notes::all) names.emplace_back(note->name);
  const auto add = [&](parley_kind kind, const std::string& name) {
    const Plugin* plugin = tables.catalogue->find(kind, name);
    if (plugin == nullptr) return;
    for (std::uint32_t i = 0; i < plugin->descriptor->notes_count; ++i) {
      names.emplace_back(plugin->descriptor->notes[i]->name);
    }
  };
  for (const Mechanism& mechanism : tables.mechanisms) {
    add(PARLEY_KIND_AUTHENTICATOR, mechanism.name);
  }
  for (const DisseminationRule& rule : tables.deployment.dissemination) {
    for (const DisseminationStage& stage : rule.stages) {
      add(kind_of(stage), stage.disseminator.name);
    }
  }
  for (const ObjectEntry& object : tables.deployment.objects) {
    add(PARLEY_KIND_BACKEND, object.backend.name);
    add(PARLEY_KIND_OBJECT, object.object.name);
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    for (const NoteDeclaration* note : engine_notes_of(program)) names.emplace_back(note->name);
    add(PARLEY_KIND_PROGRAM, program.program.name);
  }
  if (!tables.deployment.dapps.empty()) {
    for (const NoteDeclaration* note : dapp::notes::all) names.emplace_back(note->name);
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

/// What callers change, processes could not explain.
bool asked_both_ways(const Plan& plan, const Deployment& deployment) {
  std::map<std::size_t, std::pair<Asking, std::string>> ways;
  for (const WorkloadPlan& workload : plan.workloads) {
    const std::pair way{workload.asking, workload.variant};
    for (const std::size_t object : objects_of(workload, deployment)) {
      if (ways.emplace(object, way).first->second != way) return true;
    }
  }
  return false;
}

Status check_operator(const Plan& plan, const Deployment& deployment,
                      const PrincipalSet& crashable) {
  if (!plan.has_operator && !plan.has_cluster_faults()) return {};
  const auto refuse = [&](const std::string& why) {
    return Error{
        ErrorCode::Configuration,
        (plan.has_operator ? "operator: expected " : "faults of a whole cluster: expected ") + why};
  };
  if (deployment.objects.empty() ||
      (plan.has_operator && std::ranges::any_of(deployment.objects, &ObjectEntry::is_byzantine)) ||
      plan.byzantine.is_active()) {
    return refuse(std::string{"a deployment with an object, and no Byzantine "} +
                  (plan.has_operator ? "backend or node" : "node"));
  }
  if (crashable.size() < deployment.principals.size() ||
      !Network::tells_links_apart(static_cast<std::uint32_t>(crashable.size()))) {
    return refuse(
        "nodes that can be restarted and cut off, found one without a durable store, or too many");
  }
  if (plan.has_operator && plan.has(FaultClass::ChangeMembers)) {
    return refuse("no fault 'change_members', because the operator changes the members");
  }
  return {};
}

}  // namespace

Simulator::Simulator(std::shared_ptr<const Tables> tables, SimulateOptions options,
                     std::shared_ptr<const CheckedPrograms> programs)
    : tables_(std::move(tables)),
      options_(std::move(options)),
      declared_notes_(find_declared_notes(*tables_)),
      crashable_(find_crashable(*tables_)),
      changes_members_(MemberChanges::possible(*tables_)),
      damageable_(StorageFaults::candidates(*tables_)),
      has_clocks_(SimulatedHosts::has_clocks(*tables_)),
      evidence_detects_damage_(all_detect_damage(*tables_)),
      inputs_(*tables_),
      programs_(std::move(programs)),
      targets_(std::make_shared<const ByzantineTargets>(*tables_, options_.backend_sources)),
      ado_targets_(std::make_shared<const std::vector<AdoTarget>>(find_ado_targets(*tables_))) {}

Result<std::shared_ptr<const Simulator>> Simulator::make(const Deployment& deployment,
                                                         const Catalogue& catalogue,
                                                         HashFunction hash,
                                                         const SimulateOptions& options) {
  Result<Deployment> simulated = options.ideal ? with_ideal(deployment, catalogue) : deployment;
  if (!simulated) return simulated.error();
  auto programs =
      std::make_shared<CheckedPrograms>(deployment, catalogue, options.backend_sources, hash);
  if (!options.properties) {
    programs->without_properties.clear();
    for (const auto& program : std::exchange(programs->programs, {})) {
      programs->without_checks.push_back({.kind = CheckKind::Invariant,
                                          .instance = program->instance(),
                                          .why_not = "disabled by --no-properties"});
    }
  }
  // A handover ends the program of a backend.
  std::erase_if(programs->programs, [&](const auto& program) {
    return options.changes != nullptr &&
           std::ranges::contains(deployment.objects, program->instance(), &ObjectEntry::name);
  });
  std::set<std::string> recorded;
  for (const auto& program : programs->programs) {
    if (options.invariants || options.narrates_programs()) recorded.insert(program->instance());
  }
  for (const auto& program : programs->without_properties) {
    if (options.narrates_programs()) recorded.insert(program->instance());
  }
  const Result<std::shared_ptr<const Tables>> plain =
      make_lab_tables(*simulated, catalogue, hash, {});
  if (!plain) return plain.error();
  Result<std::shared_ptr<const Tables>> tables =
      recorded.empty() ? plain
                       : make_lab_tables(*simulated, catalogue, hash, recording_engines(recorded));
  if (!tables) return tables.error();
  if (options.operator_mutation == OperatorMutation::EarlierGuard ||
      options.operator_mutation == OperatorMutation::UnguardedRevision)
    tables = tables_with_earlier_guard(**tables, *tables);
  const std::shared_ptr<Simulator> simulator{new Simulator(*tables, options, std::move(programs))};
  simulator->plain_tables_ = *plain;
  std::vector<std::shared_ptr<const Tables>> all{*tables};
  for (const Deployment& written : options.reloads) {
    Result<Deployment> next = options.ideal ? with_ideal(written, catalogue) : written;
    if (!next) return next.error();
    keep_outgoing_mechanisms(all.back()->deployment, *next);
    const auto made = make_lab_tables(*next, catalogue, hash, recording_engines(recorded));
    if (!made) return made.error();
    all.push_back(*made);
    if (!all_detect_damage(**made)) simulator->evidence_detects_damage_ = false;
  }
  Result<std::vector<DeploymentVersion>> versions = make_versions(all);
  if (!versions) return versions.error();
  simulator->sources_ = {.settings = std::move(*versions), .recorded = recorded};
  if (const Status prepared = simulator->prepare_changes(); !prepared) return prepared.error();
  return std::shared_ptr<const Simulator>{simulator};
}

Status Simulator::prepare_changes() {
  if (options_.changes == nullptr) return {};
  changes::ChangeFiles files = *options_.changes;
  if (options_.ideal) {
    files.read =
        [read = files.read](const revision::Document& document) -> Result<revision::Contents> {
      Result<revision::Contents> contents = read(document);
      if (!contents) return contents;
      Result<Deployment> ideal = with_ideal(contents->deployment, *contents->catalogue);
      if (!ideal) return ideal.error();
      contents->deployment = std::move(*ideal);
      return contents;
    };
  }
  const auto script = changes::ChangeScript::make(files, sources_);
  if (!script) return script.error();
  script_ = *script;
  const Tables& all = *script_->combined().tables;
  targets_ = std::make_shared<const ByzantineTargets>(all, options_.backend_sources);
  sources_ = script_->sources();
  crashable_ = find_crashable(all);
  damageable_ = StorageFaults::candidates(all);
  evidence_detects_damage_ = false;
  declared_notes_ = find_declared_notes(all);
  std::ranges::move(changes::StepFaults::declared_notes(), std::back_inserter(declared_notes_));
  std::ranges::sort(declared_notes_);
  return {};
}

Status Simulator::check(const WorkloadPlan& workload) const {
  const auto wrong = [](const std::string& key, const std::string& expected,
                        const std::string& found) {
    return Error{ErrorCode::Configuration,
                 "[[workload]] " + key + ": expected " + expected + ", found '" + found + "'"};
  };
  if (!workload.object.empty() && tables_->instance(workload.object) == nullptr) {
    return wrong("object", "the name of an object of the deployment", workload.object);
  }
  if (workload.asking == Asking::Etcd) {
    if (!workload.methods.empty())
      return wrong("methods", "none for 'etcd'", workload.methods.front());
    if (etcd_lab::served_object(tables_->deployment, workload.object) != nullptr) return {};
    return wrong("object", "the object of a [[frontend]] of the type etcd", workload.object);
  }
  if (workload.asking == Asking::Redis) {
    if (!workload.methods.empty())
      return wrong("methods", "none for 'redis'", workload.methods.front());
    const Result<std::size_t> object = resp::RedisWorkload::object_of(workload, *tables_);
    return object ? Status{} : object.error();
  }
  if (Status fits = check_ado_workload(workload, *ado_targets_); !fits) return fits;
  for (const std::size_t position : objects_of(workload, tables_->deployment)) {
    const ObjectEntry& object = tables_->deployment.objects[position];
    const history::Dialect* dialect = history::dialect_of(object.object.name, workload.variant);
    if (!workload.variant.empty() &&
        (dialect == nullptr || !capabilities_of(object, *tables_).has(Capability::Scripts))) {
      return wrong("name",
                   "a kv object whose backend supports scripts for '" + workload.variant + "'",
                   object.name);
    }
    if (workload.asking == Asking::Submit || ado_definition_of(*tables_, position) != nullptr)
      continue;
    if (dialect == nullptr) {
      if (workload.asking == Asking::Either) continue;
      return wrong("name",
                   "an object of a type that the history checker supports, as 'call' requires",
                   object.object.name);
    }
    for (const std::string& method : workload.methods) {
      if (!dialect->asked(method))
        return wrong("methods", "calls that the history checker supports", method);
    }
  }
  return {};
}

Status Simulator::check(const Plan& plan) const {
  for (const WorkloadPlan& workload : plan.workloads) {
    if (Status fits = check(workload); !fits) return fits;
  }
  const auto submits_to_store = [&](const WorkloadPlan& workload) {
    const std::size_t store = *resp::RedisWorkload::object_of(*plan.redis_workload(), *tables_);
    return script_ == nullptr && Callers::serve(workload, *tables_, store) &&
           std::ranges::contains(objects_of(workload, tables_->deployment), store);
  };
  if (std::ranges::count(plan.workloads, Asking::Etcd, &WorkloadPlan::asking) > 1)
    return Error{ErrorCode::Configuration, "[[workload]] name: expected 'etcd' at most once"};
  const auto redis_workloads =
      std::ranges::count(plan.workloads, Asking::Redis, &WorkloadPlan::asking);
  if (redis_workloads > 1 ||
      (redis_workloads == 1 && std::ranges::any_of(plan.workloads, submits_to_store))) {
    return Error{
        ErrorCode::Configuration,
        "[[workload]] name: expected 'redis' once, and no 'submit' workload on its object"};
  }
  if (asked_both_ways(plan, tables_->deployment)) {
    return Error{ErrorCode::Configuration,
                 "[[workload]] name: expected one kind of workload for each object, found two "
                 "for one"};
  }
  if (Status fits = check_operator(plan, tables_->deployment, crashable_); !fits) return fits;
  if (Status fits = script_ ? script_->check(plan, tables()) : Status{}; !fits) return fits;
  for (const std::string& note : plan.notes_expected) {
    if (std::ranges::contains(declared_notes(plan), note)) continue;
    return Error{ErrorCode::Configuration,
                 "[expect] note_reached: expected a note that the deployment's plugins declare, "
                 "found '" +
                     note + "'"};
  }
  return targets_->check(plan.byzantine);
}

std::vector<std::string> Simulator::declared_notes(const Plan& plan) const {
  std::vector<std::string> names = declared_notes_;
  if (!plan.has_operator && !plan.has_cluster_faults()) return names;
  for (const std::string_view mark : coverage_mark_names)
    names.push_back("node_" + std::string{mark});
  for (const ConditionRule& rule : condition_rules())
    names.push_back(std::string{"condition_"} + rule.name);
  std::ranges::sort(names);
  return names;
}

bool Simulator::has_users_plugins() const {
  return parley::has_users_plugins(tables_->deployment, *tables_->catalogue);
}

Plan Simulator::plan_of_run(const Plan& plan, std::uint64_t seed) const {
  Plan run = targets_->drawn(plan, seed);
  if (script_ == nullptr) return run;
  // A change takes seconds, and only whole calls follow an object to its successor.
  run.hurt_ticks = plan.hurt_ticks;
  run.workloads = plan.workloads;
  if (run.byzantine.behaviours) std::erase(*run.byzantine.behaviours, Behaviour::Steer);
  return run;
}

void Simulator::steer(const Plan& plan, const Interrupt& interrupt, RunReport& report) const {
  if (!options_.invariants || !plan.expect_agreement) return;
  const bool crashes = std::ranges::contains(report.faults, FaultClass::CrashRestart);
  for (const TargetProgram& target : targets_->programs()) {
    const CheckedProgram* checked = programs_->find(tables().instance(target.instance)->name);
    if (checked == nullptr || report.violation || report.is_interrupted) continue;
    Prng prng{report.seed ^ 0x7374656572};
    steering::Outcome outcome =
        steering::search({.tables = tables(),
                          .target = target,
                          .checked = *checked,
                          .faulty = targets_->nodes(plan.byzantine, report.seed),
                          .crashable = crashes ? crashable_ : PrincipalSet{},
                          .inputs = inputs_.draw(prng, plan.inputs),
                          .seed = prng.next(),
                          .steps = plan.byzantine.steer_steps,
                          .interrupt = interrupt,
                          .keeps_story = options_.keeps_story});
    report.behaviours[Behaviour::Steer] += outcome.rounds;
    report.machine_steps += outcome.machine_steps;
    report.inputs_offered += outcome.inputs_offered;
    if (outcome.violation && options_.keeps_story)
      report.story = std::make_shared<const RunStory>(RunStory{std::move(outcome.story), true});
    report.violation = std::move(outcome.violation);
    report.is_interrupted = outcome.is_interrupted;
  }
}

std::vector<std::string> Simulator::left_out(const Plan& plan) const {
  std::vector<std::string> reasons = targets_->left_out(plan);
  for (const WorkloadPlan& workload : plan.workloads) {
    std::ranges::move(resp::RedisWorkload::skipped(workload, *tables_),
                      std::back_inserter(reasons));
  }
  if (script_) std::ranges::move(script_->left_out(plan, tables()), std::back_inserter(reasons));
  if (script_ && plan.byzantine.is_active())
    reasons.emplace_back("steer: not combined with --apply");
  if (plan.has(FaultClass::RebuiltPlugin) && !suffers(FaultClass::RebuiltPlugin))
    reasons.emplace_back("rebuilt_plugin: the deployment has no C or C++ plugin of your own");
  if (plan.has(FaultClass::RestoreDrill) && !suffers(FaultClass::RestoreDrill))
    reasons.emplace_back("restore_drill: the deployment has no [backup] table");
  const Tables& all = script_ ? *script_->combined().tables : *tables_;
  const bool crashes =
      std::any_of(plan.faults.begin(), plan.faults.end(),
                  [](const FaultPlan& fault) { return fault.fault == FaultClass::CrashRestart; });
  if (!crashes || crashable_.size() == all.deployment.principals.size()) return reasons;
  for (const InstanceRoute& instance : all.instances) {
    if (!forgets(all, instance)) continue;
    reasons.push_back("crash_restart: nodes of '" + instance.name + "' never crash: its store '" +
                      instance.store.name + "' loses its data on a restart");
  }
  return reasons;
}

void RunReport::take_totals(const World& world) {
  digest = world.digest();
  events = world.events();
  node_steps = world.node_steps();
  machine_steps = world.machine_steps();
  virtual_time = world.now();
}

void CampaignReport::add(RunReport run) {
  ++runs;
  Fingerprint sum;
  sum.add(digest);
  sum.add(run.digest);
  digest = sum.value();
  events += run.events;
  node_steps += run.node_steps;
  machine_steps += run.machine_steps;
  callers += run.callers;
  callers_done += run.callers_done;
  virtual_time += run.virtual_time;
  histories_undecided += run.histories_undecided;
  for (const FaultClass fault : run.faults) {
    ClassVerdict& verdict = classes[fault];
    ++verdict.runs;
    if (run.violation) ++verdict.violations;
  }
  for (const auto& [behaviour, actions] : run.behaviours) {
    BehaviourVerdict& verdict = behaviours[behaviour];
    ++verdict.runs;
    verdict.actions += actions;
    if (actions > 0) ++verdict.runs_acted;
    if (run.violation) ++verdict.violations;
  }
  inputs_offered += run.inputs_offered;
  for (CheckTally& tally : std::exchange(run.checks, {})) add_tally(checks, std::move(tally));
  for (const auto& [name, outcomes] : run.calls) calls[name] += outcomes;
  for (const auto& [name, count] : run.notes) notes[name] += count;
  if (!run.violation) return;
  run.notes.clear();
  run.histories.clear();
  violations.push_back(std::move(run));
}

std::vector<std::string> CampaignReport::never_reached(
    const std::vector<std::string>& declared) const {
  std::vector<std::string> missing;
  for (const std::string& name : declared) {
    if (!notes.contains(name)) missing.push_back(name);
  }
  return missing;
}

}  // namespace parley
