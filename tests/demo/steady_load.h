// SPDX-License-Identifier: Apache-2.0
//
// A light load that can run for ever, so that the dashboard has something to show. It overwrites
// and reads a fixed set of keys and records nothing, so neither it nor the store grows.
#pragma once

#include <vector>

#include "tests/demo/redis_client.h"

namespace parley::demo {

/// Loads each node over one connection, until stdin ends. Returns 0.
int steady_load(const std::vector<Target>& targets);

}  // namespace parley::demo
