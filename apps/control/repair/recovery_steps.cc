// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/recovery_steps.h"

#include <fmt/format.h>

#include "apps/assembly/backend_probe.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

std::string steps_to_replace_member(const std::string& object, const std::string& node) {
  return fmt::format(
      "  2. Otherwise keep {1} stopped, and never start it under this name again.\n"
      "  3. Unless {0} has a standby already, add a node NEW at the end of [principals], to the "
      "`standby` of {0} and of its Oracle, and to the [[authentication]] rules. Run `parley keys "
      "gen FILE`, run `parley reload FILE` on the other nodes, and start NEW.\n"
      "  4. parley objects members FILE {0} add NEW\n"
      "     parley objects members FILE {0} remove {1}\n"
      "     Repeat this for every other object of which {1} is a member, the Oracle included.",
      object, node);
}

std::string steps_to_renew(const std::string& object, const std::string& node) {
  return fmt::format(
      "  2. Otherwise, if the other members still serve {0}, hand it over to a new instance, in "
      "which {1} has promised nothing. On another node, run: parley apply FILE --renew {0} "
      "--without {1}\n"
      "  3. Start {1} again.",
      object, node);
}

std::string steps_to_rebuild(const std::string& object, const std::string& node) {
  return fmt::format(
      "  2. Otherwise keep {1} stopped. The other members serve as long as a majority runs.\n"
      "  3. The members of {0} are fixed, so {1} can only rejoin in a new cluster: stop the "
      "clients, copy the data of every object out (parley objects export FILE {0} {0}.state, or "
      "with a client if "
      "the backend has no export), check that each copy succeeded, stop all nodes, rename every "
      "node's directory and keep it, start all "
      "nodes, and copy the data in (parley objects import FILE {0} {0}.state, or with the client).",
      object, node);
}

std::string steps_to_salvage(const std::string& object, const std::string& node) {
  return fmt::format(
      "  2. Otherwise restore a backup, or salvage what is intact:\n"
      "     parley objects salvage FILE {0} DATA_DIR/{1} {0}.state\n"
      "     Repeat that for every other object of {1}. Continue only if each salvage succeeded:\n"
      "     mv DATA_DIR/{1} DATA_DIR/{1}.old\n"
      "     parley objects import FILE {0} {0}.state",
      object, node);
}

}  // namespace

std::optional<std::string> manual_recovery_steps(const Tables& tables, PrincipalId self) {
  const Deployment& deployment = tables.deployment;
  const std::string& node = deployment.principals[self.value].name;
  const auto text = [&](const std::string& why, const std::string& steps) {
    return fmt::format(
        "{0} has lost data that it may have acknowledged, and must not vote: {1}.\n"
        "  1. If the directory that {0} last ran with still exists (a volume that is not mounted, "
        "for example), put it back. Do not use a backup: it is too old for a member of a cluster.\n"
        "{2}",
        node, why, steps);
  };
  for (const InstanceRoute* route : recovery::guarded_objects(tables, self)) {
    if (route->hosts.size() > 1) continue;
    return text("no other node hosts object " + route->name, steps_to_salvage(route->name, node));
  }
  const InstanceRoute* route = recovery::first_unrecoverable(tables, self);
  if (route == nullptr || deployment.object(route->id) == nullptr) return std::nullopt;
  const ObjectEntry& object = *deployment.object(route->id);
  const std::string& backend = object.backend.name;
  const Capabilities capabilities = capabilities_of(object, tables);
  auto* steps =
      capabilities.has(Capability::MembershipChange) ? &steps_to_replace_member : &steps_to_rebuild;
  if (capabilities.has(Capability::WholeState) && object.object.name != "oracle")
    steps = &steps_to_renew;
  return text(
      "backend " + backend + " of object " + route->name + " cannot restore it from its peers",
      steps(route->name, node));
}

}  // namespace parley
