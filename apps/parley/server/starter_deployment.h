// SPDX-License-Identifier: Apache-2.0
//
// The deployment file that `parley init` writes: the key-value store on the given hosts, with
// comments. Nothing here touches a file or looks up a name.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"

namespace parley {

struct StarterOptions {
  std::vector<std::string> hosts;  ///< Each is HOST or NAME=HOST.
  std::string name = "parley";
  std::string data_dir;  ///< Empty: the default for these hosts.
  unsigned port = 7000;
  unsigned metrics_port = 9400;
  unsigned redis_port = 6379;
  bool no_tls = false;
};

struct StarterNode {
  std::string name;
  std::string host;  ///< An IPv6 address has its brackets.
  unsigned port = 0;
  unsigned metrics_port = 0;
  unsigned redis_port = 0;
};

struct StarterDeployment {
  std::vector<StarterNode> nodes;
  /// All hosts are loopback addresses. Otherwise the Redis port is exposed and has a password.
  bool local = false;
  std::string toml;
};

/// These are beside the deployment file.
inline constexpr const char* starter_password_file = "redis.password";
inline constexpr const char* starter_key_directory = "keys";
inline constexpr const char* starter_plugin_directory = "plugins";

/// The error names the option that is wrong.
Result<StarterDeployment> plan_starter_deployment(const StarterOptions& options);

}  // namespace parley
