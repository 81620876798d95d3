// SPDX-License-Identifier: Apache-2.0
//
// The settings of a plugin that a node needs although its deployment no longer names it.
#pragma once

#include <optional>

#include "core/api/config.h"
#include "core/api/plugin.h"

namespace parley {

/// The default of each key. nullopt if some key has none.
std::optional<Config> config_of_defaults(const parley_plugin& plugin);

}  // namespace parley
