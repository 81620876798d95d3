// SPDX-License-Identifier: Apache-2.0
//
// What `parley init` and `parley grow` prepare for other hosts, and the commands that they print
// for the user to run there. Neither connects to a host.
#pragma once

#include <filesystem>
#include <string>

#include "apps/parley/server/starter_deployment.h"
#include "core/base/result.h"

namespace parley {

/// Beside the deployment file.
inline constexpr const char* bundle_directory = "bundles";

/// Writes a random password that only the owner can read.
Status write_new_password(const std::filesystem::path& file);

/// An `ssh` command that runs `command` on the node's host.
std::string command_at(const StarterNode& node, const std::string& command);
/// Prints the commands that copy the node's bundle from `folder`/bundles to its host and unpack it,
/// or only these `parts`. `then` runs afterwards, unless it is empty.
void print_bundle_step(const std::filesystem::path& folder, const StarterNode& node,
                       const std::vector<std::string>& parts, const std::string& then);
/// Prints the commands that install and start new nodes, with and without the package.
void print_start_steps(const std::filesystem::path& folder, const std::vector<StarterNode>& nodes,
                       const std::string& file_name);
/// A `redis-cli` command for the node, with the password in `password_file` unless that is empty.
std::string redis_cli_command(const StarterNode& node, const std::filesystem::path& password_file);

}  // namespace parley
