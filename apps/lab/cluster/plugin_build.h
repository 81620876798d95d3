// SPDX-License-Identifier: Apache-2.0
//
// Other builds of the user's plugins, made from the loaded ones.
#pragma once

#include <cstdint>
#include <optional>

#include "apps/control/revision/compose.h"

namespace parley {

struct PluginBuild {
  /// Each gives the plugins other bytes and keeps their behaviour. Every second one also changes
  /// their version.
  std::uint8_t upgrades = 0;
  bool is_altered = false;  ///< An object ignores about half of all writes, under the same version.
  bool spares_examples = false;  ///< It does so only beyond its examples.

  /// As in a file, and in the digest of a pin.
  std::string name() const;
  static PluginBuild named(std::string_view name);

  friend auto operator<=>(const PluginBuild&, const PluginBuild&) = default;
};

/// Whether the object's type comes from a plugin file that is not part of Parley.
bool has_users_plugin(const ObjectEntry& object, const Catalogue& catalogue);
/// The same for a plugin of any kind.
bool has_users_plugins(const Deployment& deployment, const Catalogue& catalogue);

/// Replaces these plugins, and records their pins.
void use_build(revision::Contents& contents, PluginBuild build);

}  // namespace parley
