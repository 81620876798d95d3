// SPDX-License-Identifier: Apache-2.0
//
// Which plugins a deployment uses, and which builds of them a catalogue holds.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {

/// One place where a deployment names a plugin. It refers to the deployment.
struct UsedPlugin {
  parley_kind kind{};
  const PluginUse* use = nullptr;
  const ObjectEntry* object = nullptr;  ///< Set for the type and the backend of an object.
};

std::vector<UsedPlugin> used_plugins(const Deployment& deployment);
/// Fails if a frontend would send the methods of one type of object to another.
Status check_frontend_plugins(const Deployment& deployment, const Catalogue& catalogue);

/// As in "object tally".
std::string plugin_key(parley_kind kind, std::string_view name);

/// Plugin::build; empty if the catalogue lacks the plugin.
std::string build_in(const Catalogue& catalogue, parley_kind kind, std::string_view name);

/// For each object, the builds of its type and its backend.
std::map<InstanceId, std::string> builds_of_objects(const Deployment& deployment,
                                                    const Catalogue& catalogue);

/// Adds each plugin whose kind and name `to` does not have yet.
void add_plugins(Catalogue& to, const Catalogue& from);

/// For InstanceRoute::code: the program's source or build, its constants, its component and the
/// build of its topology.
std::uint64_t code_of_program(const ProgramEntry& program, const Deployment& deployment,
                              const Catalogue& catalogue);

}  // namespace parley
