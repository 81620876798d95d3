// SPDX-License-Identifier: Apache-2.0
//
// Builds the kernel's tables from a deployment and a plugin catalogue. This is the only place that
// chooses the engine of a deployed instance, so the kernel depends on none of the engines.
#pragma once

#include <memory>

#include "core/kernel/tables.h"

namespace parley {

/// The highest cluster version that the nodes of this program support. The definition is weak, so
/// that the upgrade test can link a program that stands for the next release.
std::uint32_t release_cluster_version();

/// What only a production host gives to the tables.
struct HostHooks {
  ProcessorClock clock = nullptr;
  PluginObserver observer = nullptr;
};

/// Resolves every plugin name. The error names the first one that is missing.
/// `catalogue` outlives the tables. `checks_bodies`: as ProgramSpec, for laboratories.
Result<std::shared_ptr<const Tables>> make_tables(const Deployment& deployment,
                                                  const Catalogue& catalogue, HashFunction hash,
                                                  bool checks_bodies = false, HostHooks hooks = {});

}  // namespace parley
