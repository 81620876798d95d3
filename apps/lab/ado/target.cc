// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/ado/target.h"

#include <algorithm>

#include "apps/lab/example_methods.h"
#include "apps/lang/mommie/evaluate.h"

namespace parley {
namespace {

/// The TESTs of the target's DApp, with the constants of the deployment.
void add_scripts(AdoTarget& target) {
  const ado::Module& module = *target.module;
  mommie::Evaluator evaluator{module.program, *target.constants};
  for (std::size_t i = 0; i < module.tests.size(); ++i) {
    const ado::DApp& tested = module.dapps[module.tests[i].dapp];
    const bool is_of_object = target.code == nullptr && tested.is_generated &&
                              &module.objects[tested.parts.front().object] == target.specification;
    if (is_of_object) target.view = &tested;
    if (&tested != target.view) continue;
    std::vector<AdoTarget::Script> scripts;
    for (const ado::Test::Client& client : module.tests[i].clients) {
      AdoTarget::Script& script = scripts.emplace_back();
      for (const ado::Test::Call& call : client.calls) {
        const ado::Signature& signature = tested.procedures[call.procedure].signature;
        ado::DecodedCall decoded{target.codec->find(signature.name).value_or(0),
                                 {mommie::Value::text("")}};
        for (std::size_t k = 0; k < call.arguments.size(); ++k) {
          evaluator.enter(module.program.tests[i].frame);
          decoded.values.push_back(evaluator.fitted(signature.parameters[k].type,
                                                    evaluator.evaluate(call.arguments[k])));
        }
        script.push_back(std::move(decoded));
      }
    }
    std::erase_if(scripts, [](const AdoTarget::Script& script) { return script.empty(); });
    if (!scripts.empty()) target.tests.push_back(std::move(scripts));
  }
}

}  // namespace

const ado::ObjectDefinition* ado_definition_of(const Tables& tables, std::size_t position) {
  const auto* factory = dynamic_cast<const ado::AdoFactory*>(
      tables.catalogue->object(tables.deployment.objects[position].object.name));
  return factory == nullptr ? nullptr : &factory->definition();
}

std::vector<AdoTarget> find_ado_targets(const Tables& tables) {
  std::vector<AdoTarget> targets;
  for (const DAppEntry& entry : tables.deployment.dapps) {
    const InstanceId instance = tables.instance(entry.name)->id;
    const dapp::Code& code = *dapp::code_of(tables.deployment, instance);
    const std::uint32_t refines = code.dapp().refines;
    targets.push_back(
        {.name = entry.name,
         .instance = instance,
         .code = &code,
         .module = &code.module(),
         .constants = &code.binding().constants,
         .codec = &code.codec(),
         .hosts = entry.hosts,
         .view = &code.dapp(),
         .objects = code.binding().objects,
         .specification = refines == ado::nowhere ? nullptr : &code.module().objects[refines]});
  }
  for (std::size_t i = 0; i < tables.deployment.objects.size(); ++i) {
    const ado::ObjectDefinition* definition = ado_definition_of(tables, i);
    if (definition == nullptr) continue;
    const ObjectEntry& entry = tables.deployment.objects[i];
    targets.push_back({.name = entry.name,
                       .instance = entry.instance,
                       .module = &definition->module(),
                       .constants = &definition->constants(),
                       .codec = &definition->codec(),
                       .hosts = entry.callers(),
                       .objects = {{entry.instance}},
                       .specification = &definition->type()});
  }
  for (AdoTarget& target : targets) add_scripts(target);
  return targets;
}

bool share_an_object(const AdoTarget& left, const AdoTarget& right) {
  for (const std::vector<InstanceId>& own : left.objects) {
    for (const std::vector<InstanceId>& other : right.objects) {
      if (std::ranges::find_first_of(own, other) != own.end()) return true;
    }
  }
  return false;
}

std::vector<std::size_t> targets_of(const WorkloadPlan& workload,
                                    const std::vector<AdoTarget>& targets) {
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto shares = [&](const AdoTarget& other) { return share_an_object(targets[i], other); };
    const bool is_meant = workload.object.empty()
                              ? std::ranges::none_of(std::span{targets}.first(i), shares)
                              : workload.object == targets[i].name;
    if (is_meant) found.push_back(i);
  }
  return found;
}

Status check_ado_workload(const WorkloadPlan& workload, const std::vector<AdoTarget>& targets) {
  for (const std::size_t position : targets_of(workload, targets)) {
    const AdoTarget& target = targets[position];
    if (target.code != nullptr && workload.asking == Asking::Submit && !workload.object.empty()) {
      return Error{ErrorCode::Configuration, "[[workload]] name: expected 'call' for the DApp '" +
                                                 target.name + "', found 'submit'"};
    }
    for (const std::string& method : workload.methods) {
      const std::string error = target.codec->parse_text(numbered(method, 1)).error;
      if (error.empty()) continue;
      std::string message = "[[workload]] methods: '" + method;
      message.append("' is no call of '").append(target.name).append("': ").append(error);
      return Error{ErrorCode::Configuration, std::move(message)};
    }
  }
  return {};
}

}  // namespace parley
