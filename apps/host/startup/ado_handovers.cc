// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/ado_handovers.h"

#include <fmt/format.h>

#include "core/api/object.h"
#include "core/kernel/catalogue.h"

namespace parley {
namespace {

/// Null unless the object is an ADO. Only such a type has an '@' in its name.
std::unique_ptr<Object> initial_ado(const ObjectEntry* entry) {
  if (entry == nullptr || entry->plugins == nullptr || !entry->object.name.contains('@'))
    return nullptr;
  const ObjectFactory* const factory = entry->plugins->object(entry->object.name);
  return factory == nullptr ? nullptr : factory->create(entry->object.config);
}

}  // namespace

Status check_ado_handovers(const revision::Revision& next, const Deployment& during) {
  for (const revision::PlanStep& step : next.steps) {
    if (step.kind != revision::StepKind::Handover) continue;
    const revision::InstanceRecord& record = *next.instance(step.instance);
    const auto source = initial_ado(during.object(record.predecessor));
    const auto successor = initial_ado(during.object(record.id));
    if (source == nullptr || successor == nullptr) continue;
    Bytes state;
    source->snapshot(state);
    if (successor->restore(state)) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("nothing was changed, because the new ADO cannot read the state of "
                             "object {0}: expected the same shared variables, with the same types "
                             "and order. Move the state with `parley objects export` and `parley "
                             "objects import`, or add --delete {0} to start empty",
                             record.name)};
  }
  return {};
}

}  // namespace parley
