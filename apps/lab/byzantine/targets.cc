// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/byzantine/targets.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "apps/lang/mommie/compile.h"
#include "core/base/prng.h"

namespace parley {
namespace {

/// A correct node that loses its disk, or a smaller membership, exceeds the number of faults that
/// the plan states.
bool adds_faulty_nodes(const FaultPlan& fault) {
  return is_storage_fault(fault.fault) || fault.fault == FaultClass::ChangeMembers;
}

std::vector<Behaviour> listed_behaviours(const ByzantinePlan& plan) {
  std::vector<Behaviour> all;
  for (std::size_t i = 0; i < behaviour_names.size(); ++i) {
    const auto behaviour = static_cast<Behaviour>(i);
    const bool is_default = plan.count > 0 && behaviour != Behaviour::ThirdParty;
    if (plan.behaviours ? plan.lists(behaviour) : is_default) all.push_back(behaviour);
  }
  return all;
}

Error plan_error(const std::string& message) {
  return {ErrorCode::Configuration, "byzantine " + message};
}

}  // namespace

PrincipalSet third_parties_of(const Mechanism& mechanism) {
  const auto party = mechanism.config.values().find("party");
  if (!mechanism.interactive() || party == mechanism.config.values().end()) return {};
  const auto* principals = std::get_if<PrincipalSet>(&party->second);
  return principals == nullptr ? PrincipalSet{} : *principals;
}

ByzantineTargets::ByzantineTargets(const Tables& tables,
                                   const std::map<std::string, std::string>& backend_sources)
    : tables_(tables) {
  PrincipalSet trusted;
  const auto add = [&](const std::string& instance, const PluginUse& use, std::string_view text) {
    Diagnostics ignored;  // The deployment's reader has reported them.
    mommie::CompiledSource compiled = mommie::compile({use.name, std::string{text}}, ignored);
    if (!compiled.ok || compiled.analysis.program.records.empty()) return;
    const InstanceRoute& route = *tables.instance(instance);
    programs_.push_back({route.id, route.hosts, std::move(compiled.analysis.program)});
    candidates_ |= route.hosts;
  };
  for (const ObjectEntry& object : tables.deployment.objects) {
    const auto source = backend_sources.find(object.backend.name);
    if (source != backend_sources.end()) add(object.name, object.backend, source->second);
    trusted |= object.clients;
  }
  for (const ProgramEntry& entry : tables.deployment.programs) {
    const ProgramFactory& factory = *tables.catalogue->program(entry.program.name);
    if (factory.protocols().empty()) add(entry.name, entry.program, factory.source());
  }
  candidates_ -= trusted;
  for (const Mechanism& mechanism : tables.mechanisms) {
    third_parties_ |= third_parties_of(mechanism);
  }
}

Result<PrincipalSet> ByzantineTargets::among(const ByzantinePlan& plan) const {
  if (plan.among.empty()) return candidates_;
  const Deployment& deployment = tables_.deployment;
  PrincipalSet all;
  for (const std::string& name : plan.among) {
    PrincipalSet named;
    if (const auto group = deployment.groups.find(name); group != deployment.groups.end()) {
      named = group->second;
    }
    for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
      if (deployment.principals[i].name == name) named.insert(PrincipalId{i});
    }
    if (named.empty()) {
      return plan_error("among: expected a principal or a group, found '" + name + "'");
    }
    if (const PrincipalSet others = named - candidates_; !others.empty()) {
      return plan_error(
          "among: expected nodes that run a .mommie program and are not trusted clients of an "
          "object, found '" +
          deployment.principals[others.members().front().value].name + "'");
    }
    all |= named;
  }
  return all;
}

Status ByzantineTargets::check(const ByzantinePlan& plan) const {
  if (!plan.is_active()) return {};
  if (programs_.empty()) {
    return plan_error(
        "nodes: expected a deployment with a .mommie program, or with an object whose backend is "
        "one, found neither");
  }
  const Result<PrincipalSet> choice = among(plan);
  if (!choice) return choice.error();
  if (plan.count > choice->size()) {
    return plan_error("count: expected at most " + std::to_string(choice->size()) +
                      ", the number of nodes to choose from, found " + std::to_string(plan.count));
  }
  const PrincipalSet parties = plan.lists(Behaviour::ThirdParty) ? third_parties_ : PrincipalSet{};
  for (const ObjectEntry& object : tables_.deployment.objects) {
    const PrincipalSet serving =
        (object.is_byzantine() ? object.clients : object.membership.members) - parties;
    if (!choice->includes(serving) || plan.count < serving.size()) continue;
    return plan_error("count: expected a correct node to remain for the callers of '" +
                      object.name + "', found that all of them can be Byzantine");
  }
  if (plan.lists(Behaviour::ThirdParty) && third_parties_.empty()) {
    return plan_error(
        "behaviours: 'third_party' expected a mechanism with a trusted third party, such as "
        "'ttp', found none");
  }
  return {};
}

std::string_view ByzantineTargets::why_not(Behaviour behaviour) const {
  const auto has_proofs = [](const TargetProgram& target) {
    return !target.program.proofs.empty() ||
           std::ranges::any_of(target.program.records, &mommie::Record::relayed);
  };
  const auto is_mac = [](const Mechanism& mechanism) {
    return mechanism.factory->key_material() == KeyMaterial::PairSecret;
  };
  if (behaviour == Behaviour::ForgeCertificates && std::ranges::none_of(programs_, has_proofs)) {
    return "no record of the deployment's programs carries a certificate";
  }
  if (behaviour == Behaviour::PartialMacs && std::ranges::none_of(tables_.mechanisms, is_mac)) {
    return "no mechanism of the simulated deployment uses MACs";
  }
  return {};
}

Plan ByzantineTargets::drawn(const Plan& plan, std::uint64_t seed) const {
  Plan run = parley::drawn(plan, seed);
  if (!plan.byzantine.is_active()) return run;
  std::erase_if(run.faults, adds_faulty_nodes);
  std::vector<Behaviour> all = listed_behaviours(plan.byzantine);
  std::erase_if(all, [&](Behaviour behaviour) { return !why_not(behaviour).empty(); });
  // Steering takes as long as many other runs, so only a plan that asks for it has it in every run.
  constexpr std::uint64_t runs_per_steered_run = 8;
  const bool is_rationed = all.size() > 1 && (plan.swarm || !plan.byzantine.behaviours);
  const bool steers =
      is_rationed && std::erase(all, Behaviour::Steer) > 0 && seed % runs_per_steered_run == 0;
  std::vector<Behaviour> chosen = all;
  if (plan.swarm && !all.empty()) {
    Prng prng{seed ^ 0x62656861};
    const std::uint64_t on = prng.next();
    const Behaviour certain = plan.byzantine.count == 0 ? Behaviour::ThirdParty  //
                                                        : all[prng.below(all.size())];
    std::erase_if(chosen, [&](Behaviour behaviour) {
      return behaviour != certain && ((on >> static_cast<unsigned>(behaviour)) & 1) == 0;
    });
  }
  if (steers) chosen.push_back(Behaviour::Steer);
  run.byzantine.behaviours = std::move(chosen);
  // The adversary chooses its own crashes, so a swarm does not take them from it.
  const auto is_crash = [](const FaultPlan& one) { return one.fault == FaultClass::CrashRestart; };
  if (run.byzantine.lists(Behaviour::Steer) && std::ranges::none_of(run.faults, is_crash)) {
    std::ranges::copy_if(plan.faults, std::back_inserter(run.faults), is_crash);
  }
  return run;
}

PrincipalSet ByzantineTargets::nodes(const ByzantinePlan& plan, std::uint64_t seed) const {
  PrincipalSet chosen;
  if (plan.count > 0) {
    const std::vector<PrincipalId> choice = among(plan)->members();
    Prng prng{seed ^ 0x62797A61};
    while (chosen.size() < plan.count) chosen.insert(choice[prng.below(choice.size())]);
  }
  return plan.lists(Behaviour::ThirdParty) ? chosen | third_parties_ : chosen;
}

std::vector<std::string> ByzantineTargets::left_out(const Plan& plan) const {
  std::vector<std::string> reasons;
  if (!plan.byzantine.is_active()) return reasons;
  for (const Behaviour behaviour : listed_behaviours(plan.byzantine)) {
    const std::string_view why = why_not(behaviour);
    if (!why.empty()) reasons.push_back(std::string{name_of(behaviour)}.append(": ").append(why));
  }
  if (std::ranges::any_of(plan.faults, adds_faulty_nodes)) {
    reasons.emplace_back("storage faults and change_members: not combined with Byzantine nodes");
  }
  return reasons;
}

}  // namespace parley
