// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/change_script.h"

#include "apps/assembly/plugin_uses.h"
#include "apps/assembly/reload_rules.h"
#include "apps/control/revision/electorate.h"
#include "apps/lab/etcd/served_object.h"
#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/world/workload.h"
#include "core/kernel/open_membership.h"

namespace parley::changes {
namespace {

bool assumes_fixed_deployment(const FaultPlan& each) {
  return each.fault == FaultClass::ChangeMembers || each.fault == FaultClass::WallClockJump;
}

revision::Survey survey_without_faults(const revision::Revision& current, const Deployment& first) {
  revision::Survey survey{.live = current.present(), .voters = current.voters};
  for (const revision::InstanceRecord& each : current.instances) {
    if (!each.members.empty()) survey.objects[each.id].members = each.members;
  }
  current.present().for_each([&](PrincipalId node) { survey.local[node]; });
  if (survey.voters.empty()) survey.voters = revision::preferred_voters(first, survey.objects, {});
  return survey;
}

void add_instances(Deployment& all, const Deployment& next) {
  for (std::size_t i = all.principals.size(); i < next.principals.size(); ++i)
    all.principals.push_back(next.principals[i]);
  for (const auto& [name, members] : next.groups) all.groups[name] |= members;
  for (const ObjectEntry& each : next.objects) {
    if (all.object(each.instance) != nullptr) continue;
    all.objects.push_back(each);
    all.objects.back().name =
        std::string{base_name(each.name)} + '#' + std::to_string(each.instance.value);
  }
  std::ranges::copy(next.links, std::back_inserter(all.links));
  std::ranges::copy(next.authentication, std::back_inserter(all.authentication));
  std::ranges::copy(next.non_repudiation, std::back_inserter(all.non_repudiation));
}

/// Gives the program, and its Oracles, the nodes that they have in the next revision as well.
void add_members(Deployment& all, const ProgramEntry& program, const Deployment& next) {
  ProgramEntry& combined = *std::ranges::find(all.programs, program.name, &ProgramEntry::name);
  set_open_members(combined,
                   combined.program.config.group(components_constant) |
                       program.program.config.group(components_constant),
                   {});
  for (const Wire& wire : program.wires) {
    if (!std::ranges::contains(combined.wires, wire.to, &Wire::to)) combined.wires.push_back(wire);
  }
  for (ObjectEntry& oracle : all.objects) {
    if (std::ranges::contains(program.wires, oracle.instance, &Wire::to))
      oracle.standby |= next.object(oracle.instance)->hosts() - oracle.hosts();
  }
}

/// Whether each node of the next revision that runs already can change to it.
Status check_transition(ClusterTables& tables, const revision::Revision& running,
                        const revision::Revision& next) {
  const auto tables_of = [&](const revision::Revision& each) {
    return each.number == 0
               ? tables.of_file({})
               : tables.of_revision(each, 0, std::vector<PluginBuild>(each.documents.size()));
  };
  const Result<DeploymentVersion> before = tables_of(running);
  const Result<DeploymentVersion> after = tables_of(next);
  if (!before || !after) return (before ? after : before).error();
  for (const PrincipalId node : (running.present() & next.present()).members()) {
    if (Status fits = check_adoption(*before->tables, *after->tables, node); !fits) return fits;
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<const ChangeScript>> ChangeScript::make(
    const ChangeFiles& files, const ClusterTables::Sources& unchanged) {
  const auto script = std::make_shared<ChangeScript>();
  const Deployment& first = unchanged.settings.front().tables->deployment;
  if (unchanged.settings.back().tables->instances.size() !=
      unchanged.settings.front().tables->instances.size())
    return Error{ErrorCode::Configuration,
                 "--reload: expected a file that adds no instance, because --apply is given too"};
  script->sources_ = unchanged;
  script->sources_.read = files.read;
  script->sources_.documents = files.applied;
  script->sources_.documents.insert(script->sources_.documents.begin(), files.first);
  script->sources_.mutation = files.mutation;
  script->first_ = revision::first_revision(first, files.first);
  for (const std::string& file : files.applied) script->requests_.push_back({file});
  script->requests_.front().deletes = files.deletes;
  script->requests_.front().renews = files.renews;
  if (const Status planned = script->rehearse(first); !planned) return planned.error();
  return std::shared_ptr<const ChangeScript>{script};
}

Status ChangeScript::rehearse(const Deployment& first) {
  revision::Revision current = first_;
  const revision::DocumentReader read =
      [files = ClusterTables{sources_}](const revision::Document& document) {
        return files.read(document, 0, {});
      };
  for (const revision::InstanceRecord& each : current.instances) kept_.insert(each.id);
  const Result<revision::Contents> initial = read(current.documents.front());
  if (!initial) return initial.error();
  current.documents.front().plugins = revision::pins_of_earlier_release(initial->plugins);
  all_instances_ = initial->deployment;
  include(first, *initial);
  for (const revision::ChangeRequest& request : requests_) {
    const auto refuse = [&](const Error& why) {
      return Error{ErrorCode::Configuration, "--apply " + request.content + ": " + why.message};
    };
    const auto planned = plan_change(current, request, survey_without_faults(current, first), read);
    if (!planned) return refuse(planned.error());
    added_.push_back(planned->next.present() - current.present());
    // A number that the plan skips needs a machine too, which never starts.
    for (std::size_t node = current.nodes.size(); node < planned->next.nodes.size(); ++node)
      sources_.later_nodes.push_back(planned->next.nodes[node].name);
    ClusterTables tables{sources_};
    if (const Status fits = check_transition(tables, current, planned->next); !fits)
      return refuse(fits.error());
    for (current = planned->next;; current = after_step(current)) {
      const Result<revision::Contents> contents = compose(current, read);
      if (!contents) return refuse(contents.error());
      include(first, *contents);
      const auto is_small = [](const revision::InstanceRecord& each) {
        return !each.members.empty() && each.members.size() < 3;
      };
      if (std::ranges::any_of(current.instances, is_small)) is_redundant_ = false;
      if (current.step() == nullptr) break;
    }
  }
  const auto built = ClusterTables{sources_}.build({all_instances_, all_plugins_}, 0);
  if (!built) return built.error();
  combined_ = *built;
  return {};
}

void ChangeScript::include(const Deployment& first, const revision::Contents& next) {
  add_plugins(*all_plugins_, *next.catalogue);
  for (const ProgramEntry& program : first.programs) {
    // A hierarchy outlives the Oracles of its domains, which follow the first wire.
    const bool has_lost_oracle =
        !program.wires.empty() && next.deployment.object(program.wires.front().to) == nullptr;
    const ProgramEntry* const later = next.deployment.program(program.instance);
    const bool continues = later != nullptr && !has_lost_oracle;
    if (continues && open_members(*later, next.deployment, *next.catalogue) != nullptr) {
      add_members(all_instances_, *later, next.deployment);
    } else if (!continues || !next.deployment.removed().empty()) {
      keeps_programs_ = false;
    }
  }
  add_instances(all_instances_, next.deployment);
  for (const ObjectEntry& object : first.objects) {
    const auto continues = [&](const ObjectEntry& each) {
      return each.object_id() == object.instance && each.object.name == object.object.name;
    };
    if (std::ranges::none_of(next.deployment.objects, continues)) kept_.erase(object.instance);
  }
  for (const DAppEntry& dapp : first.dapps) {
    const DAppEntry* const later = dapp_of(next.deployment, dapp.instance);
    if (later == nullptr || !later->hosts.includes(dapp.hosts)) kept_.erase(dapp.instance);
  }
}

Status ChangeScript::check(const Plan& plan, const Tables& first) const {
  const auto refuse = [](const std::string& what) {
    return Error{ErrorCode::Configuration, "--apply: expected " + what};
  };
  if (!Network::tells_links_apart(ClusterTables{sources_}.nodes_count()))
    return refuse("at most 512 nodes");
  for (const WorkloadPlan& workload : plan.workloads) {
    if (workload.asking == Asking::Submit)
      return refuse("no 'submit' workload; every object gets its example methods without one");
    const auto is_byzantine = &ObjectEntry::is_byzantine;
    if (!workload.variant.empty() && std::ranges::any_of(all_instances_.objects, is_byzantine))
      return refuse("backends that support the scripts of the workload '" + workload.variant + "'");
    if (!workload.uses_port()) continue;
    const ObjectEntry& store =
        workload.asking == Asking::Etcd
            ? *etcd_lab::served_object(first.deployment, workload.object)
            : first.deployment.objects[*resp::RedisWorkload::object_of(workload, first)];
    if (!keeps(store.instance))
      return refuse("every file to keep '" + store.name + "', which the workload uses");
  }
  return {};
}

Plan ChangeScript::adapted(Plan run, const Tables& first) const {
  std::erase_if(run.faults, [&](const FaultPlan& each) {
    return assumes_fixed_deployment(each) || (is_storage_fault(each.fault) && !is_redundant_);
  });
  for (const WorkloadPlan& workload : std::exchange(run.workloads, {})) {
    if (workload.uses_port()) {
      run.workloads.push_back(workload);
      continue;
    }
    const auto add = [&](const auto& entry) {
      if (!keeps(entry.instance)) return;
      run.workloads.push_back(workload);
      run.workloads.back().asking = Asking::Call;
      run.workloads.back().object = entry.name;
    };
    for (const std::size_t position : objects_of(workload, first.deployment))
      add(first.deployment.objects[position]);
    for (const DAppEntry& dapp : first.deployment.dapps) {
      if (workload.object.empty() || workload.object == dapp.name) add(dapp);
    }
  }
  return run;
}

std::vector<std::string> ChangeScript::left_out(const Plan& plan, const Tables& first) const {
  std::vector<std::string> reasons;
  if (std::ranges::any_of(plan.faults, assumes_fixed_deployment))
    reasons.emplace_back("change_members and wall_clock_jump: not combined with --apply");
  if (!is_redundant_ && std::ranges::any_of(plan.faults, is_storage_fault, &FaultPlan::fault))
    reasons.emplace_back("storage faults: an object has fewer than three members at some time");
  for (const InstanceRoute& route : first.instances) {
    if (!keeps(route.id))
      reasons.push_back("clients of '" + route.name + "': a later file deletes or replaces it");
  }
  if (!keeps_programs_)
    reasons.emplace_back(
        "inputs and properties of programs: a later file changes their nodes or objects");
  if (plan.has_operator)
    reasons.emplace_back(
        "member commands and release upgrades: the applied files choose the members");
  reasons.emplace_back(
      "properties that the sources of objects and backends declare: not combined with --apply");
  return reasons;
}

Plan change_plan() {
  Plan plan = default_plan();
  plan.hurt_ticks = 5'000;
  std::erase_if(plan.faults, assumes_fixed_deployment);
  for (FaultPlan& fault : plan.faults) {
    fault.every_ticks = 8'000;
    fault.lasts_ticks = {10, 2'000};
  }
  return plan;
}

}  // namespace parley::changes
