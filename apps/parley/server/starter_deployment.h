// SPDX-License-Identifier: Apache-2.0
//
// The deployment file that `parley init` and `parley start` write: the key-value store, with
// comments. Nothing here touches a file or looks up a name.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"

namespace parley {

inline constexpr const char* starter_file = "parley.toml";
/// These are beside the deployment file.
inline constexpr const char* starter_password_file = "redis.password";
inline constexpr const char* starter_key_directory = "keys";
inline constexpr const char* starter_plugin_directory = "plugins";

struct StarterOptions {
  std::vector<std::string> hosts;  ///< Each is HOST or NAME=HOST.
  std::string name = "parley";
  std::string data_dir;  ///< Empty: the default for these hosts.
  unsigned port = 7000;
  unsigned metrics_port = 9400;
  unsigned redis_port = 6379;
  bool no_tls = false;
  std::string backend = "multi_paxos";  ///< The name of a plugin, or a .mommie file.
  std::string key_directory = starter_key_directory;
  std::string plugin_directory = starter_plugin_directory;
};

struct StarterNode {
  std::string name;
  std::string host;  ///< An IPv6 address has its brackets.
  unsigned port = 0;
  unsigned metrics_port = 0;
  unsigned redis_port = 0;  ///< 0: none.
  bool is_gateway = false;  ///< Of a Byzantine backend. There is at most one.
};

struct StarterDeployment {
  std::vector<StarterNode> nodes;
  /// All hosts are loopback addresses. Otherwise the Redis port is exposed and has a password.
  bool local = false;
  std::string toml;
};

/// The error names the option that is wrong.
Result<StarterDeployment> plan_starter_deployment(const StarterOptions& options);

std::string starter_toml(const StarterDeployment& plan, const StarterOptions& options);

}  // namespace parley
