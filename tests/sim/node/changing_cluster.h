// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/lab/apply/change_script.h"
#include "apps/parley/campaign/document_reader.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley {

/// Starts with the first of these deployments of tests/sim, and applies the others. If the first
/// two are the same, the store is renewed.
inline SimulatedDeployment changing_cluster(std::vector<std::string> names,
                                            SimulateOptions options = {},
                                            HandoverMutation mutation = {},
                                            const std::filesystem::path& backend = {}) {
  for (std::string& name : names) name.insert(0, source_root() + "/tests/sim/").append(".toml");
  if (names.size() > 1) {
    changes::ChangeFiles files{
        .read = file_document_reader(
            {build_root() + "/plugins", build_root() + "/fixtures/object_table"}),
        .first = names.front(),
        .mutation = mutation};
    files.applied.assign(names.begin() + 1, names.end());
    if (names[0] == names[1]) files.renews = {"kv"};
    options.changes = std::make_shared<changes::ChangeFiles>(files);
  }
  return SimulatedDeployment{names.front(), backend, options};
}

}  // namespace parley
