// SPDX-License-Identifier: Apache-2.0
//
// The [[frontend]] entries of a deployment, and the list of all client ports that follows from them
// and from [resp]. The kernel carries them without reading them.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "apps/text/unix_address.h"
#include "core/kernel/deployment.h"

namespace parley {

/// The port of [resp] has this name wherever ports are named.
inline constexpr const char* resp_port_name = "resp";
/// In a table `listen`, this key has the address for other nodes.
inline constexpr const char* link_port_name = "link";

struct PortTlsFiles {
  std::string certificate{};  ///< Empty: no TLS.
  std::string key{};
  std::string client_ca{};  ///< Empty: clients need no certificate.
  friend bool operator==(const PortTlsFiles&, const PortTlsFiles&) = default;
};

enum class PortType : std::uint8_t { Redis, Sentinel, Plugin };

struct FrontendEntry {
  std::string name{};
  PortType type = PortType::Plugin;
  PluginUse plugin{};        ///< It has no name unless the type is Plugin.
  std::string object{};      ///< That of [resp] for the built-in types.
  std::string redis_port{};  ///< Sentinel: the port whose addresses it names.
  std::string auth_file{};   ///< Sentinel. Empty: the port is open.
  PortTlsFiles tls{};
  std::size_t clients_max = 0;  ///< Redis ports share the limits of [resp] instead.
  Duration request_timeout{};
  FileLine line{};

  /// For messages.
  std::string title() const { return "[[frontend]] " + name; }
};

struct FrontendSettings {
  /// By the name of the port. A node that is not listed has no such address.
  using Addresses = std::map<std::string, std::map<PrincipalId, std::string>, std::less<>>;

  std::vector<FrontendEntry> entries{};
  Addresses listen{};
  Addresses announce{};  ///< It may also name the port of [resp].
};

/// Empty if the deployment has no such table.
const FrontendSettings& frontends_of(const Deployment& deployment);
/// Null if no entry has that name.
const FrontendEntry* find_frontend(const Deployment& deployment, std::string_view name);
bool is_same_frontend(const FrontendEntry& left, const FrontendEntry& right);

/// One client port of one node. It refers to the deployment.
struct NodePort {
  std::string name;
  PortType type;
  std::string address;
  PortTlsFiles tls;
  const FrontendEntry* entry;  ///< Null for the port of [resp].

  /// The table that configures the port, and the key of its address, for messages.
  std::string title() const { return entry == nullptr ? "[resp]" : entry->title(); }
  std::string key() const { return entry == nullptr ? name : "listen." + name; }
};

/// The port of [resp] comes first.
std::vector<NodePort> ports_of_node(const Deployment& deployment, PrincipalId node);
/// The name of the node's first Redis port, with TCP if possible. Empty if it has none.
std::string first_redis_port(const Deployment& deployment, PrincipalId node);
inline bool has_redis_port(const Deployment& deployment, PrincipalId node) {
  return !first_redis_port(deployment, node).empty();
}

/// Where the node listens. Empty if it does not have that port.
std::string listen_address(const Deployment& deployment, PrincipalId node, std::string_view port);
/// The "host:port" to which clients on other machines connect. Without `announce`, a port on all
/// interfaces is reached under the name that the other nodes use. Empty if there is none.
std::string announced_address(const Deployment& deployment, PrincipalId node,
                              std::string_view port);

}  // namespace parley
