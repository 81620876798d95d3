// SPDX-License-Identifier: Apache-2.0
#include "apps/service/frontend/frontend_settings.h"

#include "apps/service/resp_settings.h"

namespace parley {
namespace {

std::string port_address_in(const FrontendSettings::Addresses& addresses, std::string_view port,
                            PrincipalId node) {
  const auto nodes = addresses.find(port);
  if (nodes == addresses.end()) return {};
  const auto found = nodes->second.find(node);
  return found == nodes->second.end() ? std::string{} : found->second;
}

}  // namespace

const FrontendSettings& frontends_of(const Deployment& deployment) {
  static const FrontendSettings absent;
  return deployment.frontends == nullptr ? absent : *deployment.frontends;
}

const FrontendEntry* find_frontend(const Deployment& deployment, std::string_view name) {
  const std::vector<FrontendEntry>& entries = frontends_of(deployment).entries;
  const auto found = std::ranges::find(entries, name, &FrontendEntry::name);
  return found == entries.end() ? nullptr : &*found;
}

bool is_same_frontend(const FrontendEntry& left, const FrontendEntry& right) {
  const auto fields = [](const FrontendEntry& entry) {
    return std::tie(entry.name, entry.type, entry.plugin.name, entry.plugin.config, entry.object,
                    entry.redis_port, entry.auth_file, entry.tls, entry.clients_max,
                    entry.request_timeout);
  };
  return fields(left) == fields(right);
}

std::vector<NodePort> ports_of_node(const Deployment& deployment, PrincipalId node) {
  std::vector<NodePort> ports;
  if (const std::string& address = deployment.principals[node.value].resp; !address.empty()) {
    const RespSettings& resp = resp_of(deployment);
    ports.push_back({resp_port_name,
                     PortType::Redis,
                     address,
                     {resp.tls_certificate_file, resp.tls_key_file},
                     nullptr});
  }
  for (const FrontendEntry& entry : frontends_of(deployment).entries) {
    std::string address = listen_address(deployment, node, entry.name);
    if (!address.empty())
      ports.push_back({entry.name, entry.type, std::move(address), entry.tls, &entry});
  }
  return ports;
}

std::string first_redis_port(const Deployment& deployment, PrincipalId node) {
  if (!deployment.principals[node.value].resp.empty()) return resp_port_name;
  std::string local;
  for (const NodePort& port : ports_of_node(deployment, node)) {
    if (port.type != PortType::Redis) continue;
    if (!is_unix_address(port.address)) return port.name;
    if (local.empty()) local = port.name;
  }
  return local;
}

std::string listen_address(const Deployment& deployment, PrincipalId node, std::string_view port) {
  if (port == resp_port_name) return deployment.principals[node.value].resp;
  return port_address_in(frontends_of(deployment).listen, port, node);
}

std::string announced_address(const Deployment& deployment, PrincipalId node,
                              std::string_view port) {
  std::string address = listen_address(deployment, node, port);
  if (address.empty()) return {};
  std::string given = port_address_in(frontends_of(deployment).announce, port, node);
  if (!given.empty() || is_unix_address(address)) return given;
  const std::size_t colon = address.rfind(':');
  const std::string_view host = std::string_view{address}.substr(0, colon);
  if (!host.empty() && host != "0.0.0.0" && host != "[::]") return address;
  const std::string& link = deployment.principals[node.value].address;
  return link.substr(0, link.rfind(':')) + address.substr(colon);
}

}  // namespace parley
