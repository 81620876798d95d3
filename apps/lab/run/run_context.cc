// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/run_context.h"

#include "core/kernel/recovery/history_exchange.h"

namespace parley {

void RunContext::add_checks(RunReport& to, const std::vector<CheckTally>& checks) const {
  for (const CheckTally& each : checks)
    to.checks.push_back(
        disabled.empty()
            ? each
            : CheckTally{.instance = each.instance, .name = each.name, .why_not = disabled});
}

std::vector<std::reference_wrapper<const InstanceRoute>> RunContext::objects() const {
  std::vector<std::reference_wrapper<const InstanceRoute>> routes;
  routes.reserve(current->deployment.objects.size());
  for (const ObjectEntry& object : current->deployment.objects)
    routes.emplace_back(*current->instance(object.instance));
  return routes;
}

bool RunContext::is_handing_over() const {
  return latest.step() != nullptr && latest.step()->kind == revision::StepKind::Handover;
}

bool RunContext::votes(PrincipalId node, InstanceId object) const {
  const Node* const kernel = world.kernel(node);
  return kernel != nullptr && kernel->machine(object) != nullptr &&
         nodes.participation(node, object) == Participation::Voting;
}

ReplicaStatus RunContext::status(PrincipalId node, InstanceId object) const {
  const auto* reporter =
      dynamic_cast<const ReplicaReporter*>(backend_in(world.machine(node, object)));
  return reporter == nullptr ? ReplicaStatus{} : reporter->replica_status();
}

const histories::HistoryState* RunContext::history(PrincipalId node, InstanceId object) const {
  const auto* exchange =
      world.alive(node) ? histories::HistoryExchange::of(*world.kernel(node)) : nullptr;
  const histories::ObjectHistory* found = exchange == nullptr ? nullptr : exchange->find(object);
  const bool has_id = found != nullptr && found->state().stage == histories::Stage::Identified;
  return has_id ? &found->state() : nullptr;
}

std::optional<PrincipalId> RunContext::draw_node(
    Prng& prng, const std::function<bool(PrincipalId)>& fits) const {
  std::vector<PrincipalId> choice = nodes.running();
  std::erase_if(choice,
                [&](PrincipalId node) { return faulty.contains(node) || (fits && !fits(node)); });
  if (choice.empty()) return std::nullopt;
  return choice[prng.below(choice.size())];
}

std::optional<PrincipalId> RunContext::draw_caller(Prng& prng, InstanceId object) const {
  return draw_node(
      prng, [&](PrincipalId node) { return hosts.entry_called_at(node, object) != nullptr; });
}

}  // namespace parley
