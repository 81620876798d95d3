// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/listener_check.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "apps/host/deployment/address.h"
#include "apps/host/os/socket.h"
#include "apps/host/tls/link_tls.h"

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
    if (held && std::ranges::count(*held, each) > 0) continue;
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

}  // namespace

Status check_listeners(const PrincipalEntry& bound, const Deployment& next, PrincipalId self) {
  const PrincipalEntry& wanted = next.principals[self.value];
  std::string problems;
  const auto check = [&](const char* key, const std::string& from, const std::string& to,
                         OpenListener open) {
    const Status free = check_listener(from, to, open);
    if (free) return;
    problems += (problems.empty() ? "" : "\n") + ("[principals] " + wanted.name) + ": " + key +
                ": " + free.error().message;
  };
  const char* const link_key = wanted.listen.empty() ? "address" : "listen";
  check(link_key, link_listener_of(bound), link_listener_of(wanted), listen_tcp);
  if (has_udp_link(next, self))
    check(link_key, link_listener_of(bound), link_listener_of(wanted), bind_udp);
  check("metrics", bound.metrics, wanted.metrics, listen_tcp);
  check("resp", bound.resp, wanted.resp, listen_tcp);
  return problems.empty() ? Status{} : Error{ErrorCode::Configuration, problems};
}

}  // namespace parley
