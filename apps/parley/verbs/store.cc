// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/server/default_deployment.h"
#include "apps/parley/stores/verify_stores.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {

void add_store(CLI::App& app, Action& action) {
  CLI::App* store = app.add_subcommand("store", "Check the files of a stopped node");
  store->footer("Example:\n  parley store verify var/kv/r1");
  store->require_subcommand(1);
  CLI::App* verb = store->add_subcommand("verify", "Check a stopped node's stores and records");
  verb->footer(
      "Examples:\n  parley store verify var/kv/r1\n"
      "  parley store verify var/kv/r1/journal\n\n"
      "No file is changed. Exit codes: 0 intact, 1 damaged, 3 a torn tail or a store that\n"
      "cannot be checked, 74 the node is running or a file cannot be read, 78 no store was found.");
  auto request = std::make_shared<VerifyStoresRequest>();
  auto directories = std::make_shared<std::vector<std::string>>();
  verb->add_option("dir", request->directory, "DATA_DIR/NODE, or the directory of one store")
      ->required();
  verb->add_option("-d,--directory", *directories,
                   "Directory of plugins (repeatable; default: as ./parley.toml says)")
      ->allow_extra_args(false);
  verb->add_flag("--json", request->json, "Print JSON");
  verb->callback([&action, request, directories] {
    action = [request, directories] {
      request->plugin_directories = {directories->begin(), directories->end()};
      if (directories->empty()) request->plugin_directories = default_plugin_directories();
      return verify_stores(*request);
    };
  });
}

}  // namespace parley::verbs
