// SPDX-License-Identifier: Apache-2.0
//
// The versions of a deployment that reloads roll through a simulated cluster. A node accepts the
// key epochs of the versions before and after its own, as if keys were distributed one version
// ahead and retired one version later.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/world.h"
#include "core/base/prng.h"

namespace parley {

/// One version of the deployment, with the keys of all nodes.
struct DeploymentVersion {
  std::shared_ptr<const Tables> tables;
  std::shared_ptr<const SimulatedKeys> keys;
  std::set<std::uint64_t> other_epochs{};

  Reload reload_of(PrincipalId node) const;
};

/// The error says why a node would refuse one of the versions. `tables` begins with the first.
Result<std::vector<DeploymentVersion>> make_versions(
    const std::vector<std::shared_ptr<const Tables>>& tables);

}  // namespace parley
