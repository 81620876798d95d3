// SPDX-License-Identifier: Apache-2.0
//
// Connects KeptPlugins to the plugin files of this machine.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "apps/control/code/kept_plugins.h"
#include "core/loader/loader.h"

namespace parley {

KeptPlugins::Installed installed_plugins(const PluginScan& scan);

/// Those of the builds that no built-in plugin could replace.
revision::PluginPins without_overrides(revision::PluginPins builds);

/// The pins to read a file with, given what is installed.
using PinChoice = std::function<revision::PluginPins(const KeptPlugins::Installed& installed)>;

/// For OpenOptions::choose_builds. `folders` are the user's plugin folders.
std::function<std::map<std::string, std::string>(PluginScan&)> pinned_builds(
    KeptPlugins kept, std::vector<std::filesystem::path> folders, PinChoice choose);

/// The same for a command on the hosts of these nodes, or of all: it takes the builds that they
/// run. Empty if the file names no data directory.
std::function<std::map<std::string, std::string>(PluginScan&)> running_builds(
    const std::filesystem::path& file, const std::vector<std::string>& nodes = {});

/// Changes whenever a plugin file in these folders, or a private library, does. It reads no file.
std::string stamp_of_plugins(const std::vector<std::filesystem::path>& directories);

}  // namespace parley
