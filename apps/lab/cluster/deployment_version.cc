// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/deployment_version.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/reload_rules.h"
#include "apps/checkers/trace/settings.h"

namespace parley {

Reload DeploymentVersion::reload_of(PrincipalId node) const {
  return {encode_settings(tables->deployment), tables, {keys, &keys->of(node)}};
}

Result<std::vector<DeploymentVersion>> make_versions(
    const std::vector<std::shared_ptr<const Tables>>& tables) {
  std::vector<DeploymentVersion> versions;
  const std::size_t nodes_count = tables.front()->deployment.principals.size();
  for (std::size_t i = 0; i < tables.size(); ++i) {
    const auto refused = [&](const std::string& why) {
      return Error{ErrorCode::Configuration, "reload " + std::to_string(i) + ": " + why};
    };
    if (tables[i]->deployment.principals.size() != nodes_count) {
      return refused("a simulation cannot change the number of principals");
    }
    for (std::uint32_t node = 0; i > 0 && node < nodes_count; ++node) {
      const Status fits = check_reload(*tables[i - 1], *tables[i], PrincipalId{node});
      if (!fits) return refused(fits.error().message);
    }
    std::set<std::uint64_t> others{
        tables[i == 0 ? 0 : i - 1]->deployment.key_epoch,
        tables[std::min(i + 1, tables.size() - 1)]->deployment.key_epoch};
    others.erase(tables[i]->deployment.key_epoch);
    versions.push_back(
        {tables[i], std::make_shared<const SimulatedKeys>(*tables[i], simulated_keys_seed, others),
         others});
  }
  return versions;
}

}  // namespace parley
