// SPDX-License-Identifier: Apache-2.0
//
// Lets a user omit the deployment file. It applies to every subcommand whose first positional
// argument is named "deployment".
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

/// Makes that argument optional in the help of all subcommands.
void describe_default_deployment(CLI::App& command);

/// Inserts ./parley.toml or the installed file if `arguments` name none. Reports an error and
/// returns false if a file is needed and neither exists. `probe` is used up by a trial parse.
bool insert_default_deployment(CLI::App& probe, std::vector<std::string>& arguments);

/// For a command that takes no deployment file: the plugin directories of that default file.
std::vector<std::filesystem::path> default_plugin_directories();

}  // namespace parley::verbs
