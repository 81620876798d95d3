// SPDX-License-Identifier: Apache-2.0
//
// Rolls versions of a deployment through a simulated cluster as an operator would: one node at a
// time in random order, and one version after the other, while faults are injected. A node that is
// down starts with the new version. A node accepts the key epochs of the versions before and after
// its own, as if keys were distributed one version ahead and retired one version later.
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

  Reload reload_of(PrincipalId node) const;
};

/// The error says why a node would refuse one of the versions. `tables` begins with the first.
Result<std::vector<DeploymentVersion>> make_versions(
    const std::vector<std::shared_ptr<const Tables>>& tables);

class Rollout {
 public:
  /// `versions` outlives it. All reloads are due within about `period`.
  Rollout(const std::vector<DeploymentVersion>& versions, std::uint64_t seed, Duration period);

  const DeploymentVersion& version_of(PrincipalId node) const {
    return versions_[version_of_node_[node.value]];
  }
  bool done() const { return next_ == order_.size(); }
  Duration draw_pause() { return Duration{prng_.between(pause_.count() / 2, pause_.count())}; }
  /// Gives the next node its next version, and returns that node; nullopt: it is paused.
  /// Precondition: not done.
  std::optional<PrincipalId> advance(World& world);

 private:
  const std::vector<DeploymentVersion>& versions_;
  Prng prng_;
  std::vector<std::uint32_t> version_of_node_;
  std::vector<PrincipalId> order_;  ///< Each node once for each version after the first.
  std::size_t next_ = 0;
  Duration pause_{};
};

}  // namespace parley
