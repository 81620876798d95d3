// SPDX-License-Identifier: Apache-2.0
//
// The plugins as built, or with another module of one backend, ready to be simulated.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "apps/host/deployment/read_deployment.h"
#include "apps/lab/simulate.h"
#include "apps/lang/module/deployment/source_plugin.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/support/directories.h"

namespace parley {

/// A deployment of tests/sim with the plugins as built. `instead`: another module of one of
/// the backends, with a known mistake.
class SimulatedDeployment {
 public:
  explicit SimulatedDeployment(const std::string& file, const std::filesystem::path& instead = {},
                               SimulateOptions options = {}) {
    const std::filesystem::path build{build_root()};
    const std::vector<std::filesystem::path> directories = {
        build / "plugins", build / "fixtures" / "authenticator_interactive",
        build / "fixtures" / "component_obliging"};
    PluginScan scan = scan_plugins(directories);
    for (PluginFile& plugin : scan.files) {
      const bool replaced = plugin.path == build / "plugins" / "backend" / instead.filename();
      if (replaced && !instead.empty()) plugin = scan_plugin(instead);
    }
    const PluginSchemas schemas = schemas_of(scan);
    DeploymentReading reading = read_deployment(
        std::filesystem::path{source_root() + "/tests/sim"} / file, schemas, {.exploration = true});
    EXPECT_TRUE(reading.ok()) << reading.report();
    if (!reading.ok()) return;
    catalogue_ = load_plugins(scan).catalogue;
    add_ado_objects(reading, catalogue_);
    for (const auto& program : reading.programs) {
      if (program) catalogue_.add(*program);
    }
    for (const Plugin& backend : reading.backends) {
      catalogue_.add(backend);
      const char* name = backend.descriptor->name;
      options.backend_sources.emplace(name, catalogue_.backend(name)->source());
    }
    for (const ObjectEntry& object : reading.deployment->objects) {
      const PluginSchema* backend = schemas.find(PARLEY_KIND_BACKEND, object.backend.name);
      if (backend == nullptr || backend->program.text.empty()) continue;
      options.backend_sources.emplace(backend->name, backend->program.text);
    }
    Result<std::shared_ptr<const Simulator>> made =
        Simulator::make(*reading.deployment, catalogue_, &sha256, options);
    EXPECT_TRUE(made.ok());
    if (made) simulator = std::move(*made);
  }

  std::shared_ptr<const Simulator> simulator;

 private:
  Catalogue catalogue_;
};

}  // namespace parley
