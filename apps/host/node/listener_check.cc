// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/listener_check.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "apps/host/deployment/address.h"
#include "apps/host/os/socket.h"
#include "apps/host/os/unix_socket.h"
#include "apps/host/tls/link_tls.h"
#include "apps/service/frontend/frontend_settings.h"

namespace parley {
namespace {

using OpenListener = Result<int> (*)(const SocketAddress& address);

Status try_listener(const SocketAddress& address, OpenListener open) {
  const Result<int> fd = open(address);
  if (!fd) return fd.error();
  ::close(*fd);
  return {};
}

/// The addresses of this machine that `wildcard` stands for.
std::vector<SocketAddress> interfaces_under(const SocketAddress& wildcard) {
  std::vector<SocketAddress> found;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return found;
  for (const ifaddrs* each = list; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
    if (family != AF_INET && family != wildcard.family()) continue;
    SocketAddress host;
    host.size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::memcpy(&host.storage, each->ifa_addr, host.size);
    const auto address =
        resolve_address(std::string{host_of(host.text())} + port_suffix(wildcard.text()), true);
    if (address && is_own_address(*address)) found.push_back(*address);
  }
  ::freeifaddrs(list);
  return found;
}

/// The node's own listener would make a plain trial fail, so only the addresses that it does not
/// hold are tried.
Status check_listener(const std::string& bound, const std::string& wanted, OpenListener open) {
  if (wanted.empty() || wanted == bound) return {};
  const Result<SocketAddress> address = resolve_own_address(wanted);
  if (!address) return address.error();
  if (port_suffix(bound) != port_suffix(wanted) || !is_own_address(*address))
    return try_listener(*address, open);
  if (has_wildcard_host(bound)) return {};
  const Result<std::vector<SocketAddress>> held = resolve_addresses(bound, false);
  for (const SocketAddress& each :
       has_wildcard_host(wanted) ? interfaces_under(*address) : std::vector{*address}) {
    if (held && std::ranges::contains(*held, each)) continue;
    if (Status free = try_listener(each, open); !free) return free;
  }
  return {};
}

bool has_udp_link(const Deployment& deployment, PrincipalId self) {
  for (PrincipalId peer{0}; peer.value < deployment.principals.size(); ++peer.value) {
    if (link_kind(deployment, self, peer) == LinkKind::Udp ||
        link_kind(deployment, peer, self) == LinkKind::Udp)
      return true;
  }
  return false;
}

const std::string& link_listener_of(const PrincipalEntry& node) {
  return node.listen.empty() ? node.address : node.listen;
}

Status check_client_listener(const std::set<std::string>& bound, const std::string& wanted) {
  if (bound.contains(wanted)) return {};
  if (is_unix_address(wanted)) return check_unix_listener(socket_path_of(wanted));
  const auto held = std::ranges::find(bound, port_suffix(wanted), port_suffix);
  return check_listener(held == bound.end() ? "" : *held, wanted, listen_tcp);
}

}  // namespace

BoundAddresses::BoundAddresses(const Deployment& deployment, PrincipalId self)
    : node(deployment.principals[self.value]) {
  follow_ports(deployment, self, true);
}

void BoundAddresses::follow_ports(const Deployment& deployment, PrincipalId self, bool has_moved) {
  if (has_moved) ports.clear();
  for (const NodePort& port : ports_of_node(deployment, self)) ports.insert(port.address);
}

Status check_listeners(const BoundAddresses& bound, const Deployment& next, PrincipalId self) {
  const PrincipalEntry& wanted = next.principals[self.value];
  std::string problems;
  const auto check = [&](const std::string& key, const Status& free) {
    if (free) return;
    problems += (problems.empty() ? "" : "\n") + ("[principals] " + wanted.name) + ": " + key +
                ": " + free.error().message;
  };
  const char* const link_key = wanted.listen.empty() ? "address" : "listen";
  const std::string& link = link_listener_of(bound.node);
  check(link_key, check_listener(link, link_listener_of(wanted), listen_tcp));
  if (has_udp_link(next, self))
    check(link_key, check_listener(link, link_listener_of(wanted), bind_udp));
  check("metrics", check_listener(bound.node.metrics, wanted.metrics, listen_tcp));
  for (const NodePort& port : ports_of_node(next, self))
    check(port.key(), check_client_listener(bound.ports, port.address));
  return problems.empty() ? Status{} : Error{ErrorCode::Configuration, problems};
}

}  // namespace parley
