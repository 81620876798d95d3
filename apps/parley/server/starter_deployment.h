// SPDX-License-Identifier: Apache-2.0
//
// The deployment file that `parley init` and `parley start` write: a store for Redis or etcd
// clients, with comments. Nothing here touches a file or looks up a name.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/service/frontend/frontend_settings.h"
#include "core/base/result.h"

namespace parley {

inline constexpr const char* starter_file = "parley.toml";
/// These are beside the deployment file.
inline constexpr const char* starter_password_file = "redis.password";
inline constexpr const char* starter_key_directory = "keys";
inline constexpr const char* starter_plugin_directory = "plugins";
/// The directory to which the service of the package may write.
inline constexpr const char* starter_data_directory = "/var/lib/parley";
/// The comments above [[link]].
inline constexpr std::string_view starter_tcp_comment =
    "Traffic between nodes is NOT encrypted. \"tls\" encrypts it.";
inline constexpr std::string_view starter_tls_comment =
    "Nodes encrypt their traffic and verify each other's certificates.";

/// The name of that API, of its frontend plugin, and of its port in a new file.
inline constexpr const char* starter_etcd = "etcd";

struct StarterOptions {
  std::string api = "redis";       ///< Or starter_etcd.
  std::vector<std::string> hosts;  ///< Each is HOST or NAME=HOST.
  std::string name = "parley";
  std::string data_dir;  ///< Empty: the default for these hosts.
  unsigned port = 7000;
  unsigned metrics_port = 9400;
  std::optional<unsigned> client_port;  ///< Unless it is set, the API's usual one.
  bool no_tls = false;
  std::optional<int> schema;            ///< See `file_schema`.
  std::string mode;                     ///< The key of [resp]. Empty: the schema's default.
  std::string backend = "multi_paxos";  ///< The name of a plugin, or a .mommie file.
  std::string key_directory = starter_key_directory;
  std::string plugin_directory = starter_plugin_directory;

  bool serves_etcd() const { return api == starter_etcd; }
  unsigned first_client_port() const { return client_port.value_or(serves_etcd() ? 2379 : 6379); }
  /// Scripts rely on schema 1 as the default only for Redis.
  int file_schema() const { return schema.value_or(serves_etcd() ? 2 : 1); }
};

struct StarterNode {
  std::string name;
  std::string host;  ///< An IPv6 address has its brackets.
  unsigned port = 0;
  unsigned metrics_port = 0;  ///< 0: none.
  unsigned redis_port = 0;    ///< 0: none.
  bool is_gateway = false;    ///< Of a Byzantine backend. There is at most one.
  unsigned etcd_port = 0;     ///< 0: none.

  unsigned& client_port(const StarterOptions& options) {
    return options.serves_etcd() ? etcd_port : redis_port;
  }
};

struct StarterDeployment {
  std::vector<StarterNode> nodes;
  /// All hosts are loopback addresses. Otherwise a Redis port is exposed and has a password.
  bool local = false;
  std::string toml;
};

/// The error names the option that is wrong.
Result<StarterDeployment> plan_starter_deployment(const StarterOptions& options);

inline constexpr const char* starter_schema_help =
    "Defaults of the new file: 2 (recommended), or 1 (default for Redis)";
inline constexpr const char* starter_api_help =
    "The API that clients use: redis (default), or etcd (experimental)";
inline constexpr const char* starter_mode_help =
    "Redis clients see a standalone server (default in schema 2) or a cluster (in schema 1)";
/// Prints a note for a command that has written a file without --schema.
void recommend_schema(const StarterOptions& options);
/// Refuses the options that the API lacks.
Status check_api_options(const StarterOptions& options);
/// An `etcdctl` command for these "HOST:PORT" of a port with those files.
std::string etcdctl_command(const std::vector<std::string>& addresses, const PortTlsFiles& tls);

/// Reads a word of --hosts. Without a name in it, the node is r`number`.
Result<StarterNode> parse_starter_host(const std::string& word, std::size_t number);
/// The node's keys in [principals], with their addresses. The port of a frontend has no such key.
std::vector<std::pair<std::string, std::string>> starter_addresses(const StarterNode& node,
                                                                   bool local);
/// All of its addresses as an inline table.
std::string starter_principal(const StarterNode& node, bool local);

std::string starter_toml(const StarterDeployment& plan, const StarterOptions& options);

}  // namespace parley
