// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/core_setting.h"

#include "apps/host/deployment/read_deployment.h"
#include "core/base/assert.h"
#include "core/loader/loader.h"

namespace parley::bench {

const Catalogue& catalogue() {
  static const LoadedPlugins* const loaded =
      new LoadedPlugins(load_plugins(scan_plugins(plugin_directories({}))));
  return loaded->catalogue;
}

std::string register_of_three_toml(std::string_view mechanism) {
  return R"(schema = 1
[deployment]
name = "bench"
data_dir = "bench"
[principals]
r1 = { address = "127.0.0.1:7101" }
r2 = { address = "127.0.0.1:7102" }
r3 = { address = "127.0.0.1:7103" }
[groups]
replicas = ["r1", "r2", "r3"]
[[authentication]]
between = "replicas <-> replicas"
mechanisms = [")" +
         std::string{mechanism} + R"("]
[[object]]
name = "register"
type = "register"
members = "replicas"
backend = { use = "single_paxos" }
store = { use = "memory" }
)";
}

Deployment register_of_three(std::string_view mechanism) {
  const PluginSchemas schemas = schemas_of(catalogue());
  DeploymentReading reading = read_deployment({"bench.toml", register_of_three_toml(mechanism)},
                                              schemas, {.exploration = true});
  PARLEY_ASSERT(reading.ok());
  return *std::move(reading.deployment);
}

}  // namespace parley::bench
