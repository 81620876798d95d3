// SPDX-License-Identifier: Apache-2.0
//
// A register on any backend plugin, from their .so files, ready to be explored.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/assembly/make_tables.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/lab/explorer/explorer.h"
#include "core/api/call.h"
#include "core/api/configuration.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/support/directories.h"

namespace parley::testing {

class ExploredRegister {
 public:
  /// `changed`: keys of the backend that are not as by default. A backend that needs a
  /// configuration master has one.
  ExploredRegister(const std::filesystem::path& backend, std::uint32_t members,
                   const std::map<std::string, ConfigValue>& changed = {}) {
    ObjectEntry object;
    object.name = "register";
    object.backend = add(backend, changed);
    object.object = add(plugins / "object/register.so");
    object.store = add(plugins / "store/memory.so");
    Deployment deployment;
    deployment.name = "explored";
    for (std::uint32_t i = 0; i < members; ++i) {
      deployment.principals.push_back({"r" + std::to_string(i + 1), "", "", ""});
      object.membership.members.insert(PrincipalId{i});
      object.membership.order.push_back(PrincipalId{i});
    }
    object.membership.epoch = Epoch{1};
    const std::uint64_t needs =
        catalogue_.find(PARLEY_KIND_BACKEND, object.backend.name)->descriptor->guarantees;
    if ((needs & PARLEY_GUARANTEE_NEEDS_CONFIGURATION) != 0) {
      ObjectEntry master = object;
      master.name = "master";
      master.object = add(plugins / "object/oracle.so");
      master.backend = add(plugins / "backend/multi_paxos.so");
      object.wires = {{port_configuration, object_instance(1), port_call}};
      deployment.objects = {object, master};
    } else {
      deployment.objects = {object};
    }
    tables_ = make_tables(deployment, catalogue_, sha256).value();
    system_ = system_of(*tables_, object_instance(0));
  }

  const System& system() const { return system_; }

  /// Clients at the first members, one per method, in the object's own words.
  ExploreOptions options(const std::vector<std::string>& methods) const {
    ExploreOptions options;
    options.object = object_instance(0);
    for (std::uint32_t i = 0; i < methods.size(); ++i) {
      options.clients.push_back({PrincipalId{i}, *system_.initial->parse_method(methods[i])});
    }
    return options;
  }

 private:
  static inline const std::filesystem::path plugins = build_root() + "/plugins";

  /// Effect: the plugin is there to be used. Returns how: as by default, but for `changed`.
  PluginUse add(const std::filesystem::path& file,
                const std::map<std::string, ConfigValue>& changed = {}) {
    const PluginFile scanned = scan_plugin(file);
    if (!scanned.usable()) {
      ADD_FAILURE() << file << " cannot be used";
      return {};
    }
    auto loaded = std::get<Plugin>(load_plugin(scanned));
    const parley_plugin& descriptor = *loaded.descriptor;
    catalogue_.add(std::move(loaded));
    auto values = default_config(descriptor).values();
    for (const auto& [key, value] : changed) values.insert_or_assign(key, value);
    return {descriptor.name, Config{std::move(values)}};
  }

  Catalogue catalogue_;
  std::shared_ptr<const Tables> tables_;
  System system_;
};

}  // namespace parley::testing
