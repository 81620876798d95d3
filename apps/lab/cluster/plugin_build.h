// SPDX-License-Identifier: Apache-2.0
//
// Other builds of the user's object plugins, made from the loaded ones.
#pragma once

#include "apps/control/revision/compose.h"

namespace parley {

struct PluginBuild {
  std::uint8_t upgrades = 0;  ///< Each gives the plugin a new version, and keeps its behaviour.
  bool is_altered = false;    ///< It ignores about half of all writes, under the same version.
  friend auto operator<=>(const PluginBuild&, const PluginBuild&) = default;
};

/// Whether the object's type comes from a plugin file that is not part of Parley.
bool has_users_plugin(const ObjectEntry& object, const Catalogue& catalogue);

/// Replaces these plugins, and records their versions.
void use_build(revision::Contents& contents, PluginBuild build);

void add_plugins(Catalogue& to, const Catalogue& from);

}  // namespace parley
