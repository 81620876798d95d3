// SPDX-License-Identifier: Apache-2.0
//
// The settings of a plugin that a node needs although its deployment no longer names it.
#pragma once

#include <optional>

#include "core/api/config.h"
#include "core/api/plugin.h"

namespace parley {

/// The `given` value of each key, or else its default. nullopt if some key has neither.
std::optional<Config> config_of_defaults(const parley_plugin& plugin, const Config& given);

}  // namespace parley
