// SPDX-License-Identifier: Apache-2.0
//
// Finds the reasons for which `parley run` would refuse a valid deployment file. It writes nothing
// and starts no node, so it is safe beside a running cluster. For the same reason it does not
// report ports or data directories that are in use.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "apps/host/startup/opened_deployment.h"

namespace parley {

struct StartupCheck {
  /// The nodes that would run on this machine. Their addresses, keys and data are checked too.
  std::span<const PrincipalId> local_nodes;
  /// Whether `parley run` would generate the keys that are missing.
  bool generates_keys = false;
};

/// Returns the first error that `parley run` would report.
Status check_startup(const OpenedDeployment& opened, const StartupCheck& check);

/// Whether the data of the named nodes was written as the deployment would write it.
bool fits_data(const OpenedDeployment& opened, const std::vector<std::string>& nodes);

/// Likely mistakes that do not keep the nodes from starting, and limits of the check above.
std::vector<std::string> startup_warnings(const OpenedDeployment& opened,
                                          std::span<const PrincipalId> local_nodes);

}  // namespace parley
