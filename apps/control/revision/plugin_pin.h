// SPDX-License-Identifier: Apache-2.0
//
// A pin names the build of a user's plugin that a document runs with. The digest identifies the
// build, and the version is a label.
//
//   pin = VERSION [" sha256:" DIGEST " " PLATFORM]
//
// Release 0.3.0 wrote only versions, and only of objects and backends. Each node then stays with
// the build that it first ran under that version (apps/control/code/kept_plugins.h).
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/kernel/catalogue.h"

namespace parley::revision {

/// By plugin_key.
using PluginPins = std::map<std::string, std::string>;

/// Pins with this key list all of the user's plugins, so any other plugin is a built-in one.
inline constexpr const char* all_pinned = "*";

struct PluginPin {
  std::string version{};
  std::string digest{};  ///< Empty if the pin has only a version, like the platform.
  std::string platform{};

  static PluginPin parse(std::string_view text);

  /// Whether the pinned file cannot run where `local` does, so that a node needs a build of its
  /// own.
  bool is_foreign_to(const PluginPin& local) const;
  /// Whether both name different files with the same version and platform.
  bool is_rebuild_of(const PluginPin& other) const;
  /// For example "0.1.0 (sha256:3f2a9c1d5e77)".
  std::string describe() const;
};

std::string pin_of(std::string_view version, std::string_view build);
std::string pin_of(const Plugin& plugin);

/// The part of the pins that release 0.3.0 can read.
PluginPins pins_of_earlier_release(const PluginPins& pins);

}  // namespace parley::revision
