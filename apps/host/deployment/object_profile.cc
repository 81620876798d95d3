// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/object_profile.h"

#include <fmt/format.h>

#include "apps/assembly/backend_probe.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "core/api/configuration.h"
#include "core/kernel/wires.h"
#include "core/text/text.h"

namespace parley {
namespace {

template <class Factory>
SettingsAdvice advice_from(const Factory* factory, const PluginUse& use, std::size_t members) {
  const auto* const advisor = dynamic_cast<const SettingsAdvisor*>(factory);
  return advisor == nullptr ? SettingsAdvice{} : advisor->advise(use.config, members);
}

std::string tolerance_text(const ObjectEntry& object, const ObjectProfile& profile) {
  const std::size_t members = object.membership.members.size();
  if (object.is_byzantine()) {
    return fmt::format("  tolerates {}, and trusts its clients\n",
                       quantity(faulty_max(members), "failed or lying member"));
  }
  if (!profile.backend.tolerance) {
    return fmt::format(
        "  tolerates {} if it uses majorities; the backend does not state its quorums\n",
        quantity(FaultTolerance::of_majority(members).failures, "failed member"));
  }
  const FaultTolerance& stated = *profile.backend.tolerance;
  return fmt::format(
      "  tolerates {}{}\n  acknowledges a write that is {} at least {}\n",
      quantity(stated.failures, "failed member"),
      profile.master == nullptr ? "" : ", while object '" + profile.master->name + "' serves",
      profile.is_durable ? "on" : "in the memory of",
      quantity(stated.copies, profile.is_durable ? "disk" : "member"));
}

std::string limits_text(const Capabilities& backend, bool takes_commands) {
  std::string text;
  for (const CapabilityName& each : capability_names()) {
    if ((each.is_for_commands && !takes_commands) || backend.has(each.capability)) continue;
    text += fmt::format("  does not support {}: {}\n", each.description,
                        backend.reason_against(each.capability));
    if (each.capability == Capability::Log) break;  // Every other capability needs the log.
  }
  return text;
}

}  // namespace

ObjectProfile profile_of(const Deployment& deployment, const Catalogue& catalogue,
                         const ObjectEntry& object) {
  const std::size_t members = object.membership.members.size();
  const StoreFactory* const store = catalogue.store(object.store.name);
  const Wire* const master = wire_from(port_configuration, object.wires);
  return {.capabilities = capabilities_of(object, catalogue),
          .backend = advice_from(catalogue.backend(object.backend.name), object.backend, members),
          .store = advice_from(store, object.store, members),
          .is_durable = store->durable(),
          .master = master == nullptr ? nullptr : deployment.object(master->to)};
}

std::string profiles_text(const Deployment& deployment, const Catalogue& catalogue) {
  std::string text;
  for (const ObjectEntry& object : deployment.objects) {
    const ObjectProfile profile = profile_of(deployment, catalogue, object);
    text +=
        fmt::format("object '{}' on {} with {}\n", object.name, printable(backend_name_of(object)),
                    quantity(object.membership.members.size(), "initial member"));
    text += tolerance_text(object, profile);
    text += limits_text(profile.capabilities, resp_of(deployment).object == object.name);
  }
  return text;
}

}  // namespace parley
