// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/link_tls.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <utility>

#include "apps/host/deployment/address.h"

namespace parley {
namespace {

/// Host names are compared without regard to case.
std::string comparable_host(std::string_view host) {
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  std::string lower{host};
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

}  // namespace

LinkKind link_kind(const Deployment& deployment, PrincipalId from, PrincipalId to) {
  for (const LinkRule& rule : deployment.links) {
    if (rule.scope.covers(from, to)) return rule.kind;
  }
  return LinkKind::Tcp;
}

bool needs_certificate(const Deployment& deployment, PrincipalId node) {
  if (deployment.tls.accept_both) return true;
  const auto is_tls = [](const LinkRule& rule) { return rule.kind == LinkKind::Tls; };
  if (std::none_of(deployment.links.begin(), deployment.links.end(), is_tls)) return false;
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    const PrincipalId peer{id};
    if (peer != node && (link_kind(deployment, node, peer) == LinkKind::Tls ||
                         link_kind(deployment, peer, node) == LinkKind::Tls)) {
      return true;
    }
  }
  return false;
}

std::vector<CertificateOwner> certificate_owners(const Deployment& deployment) {
  std::vector<CertificateOwner> owners;
  std::map<std::string, unsigned> uses;
  for (const PrincipalEntry& principal : deployment.principals) {
    owners.push_back({principal.name, comparable_host(host_of(principal.address))});
    ++uses[owners.back().host];
    ++uses[comparable_host(principal.name)];
  }
  for (CertificateOwner& owner : owners) {
    if (uses[owner.host] > 1) owner.host.clear();
  }
  return owners;
}

LinkTls::LinkTls(const Deployment& deployment, PrincipalId self, TlsIdentity identity)
    : identity_(std::move(identity)), owners_(certificate_owners(deployment)) {
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    const PrincipalId peer{id};
    if (link_kind(deployment, self, peer) == LinkKind::Tls) to_.insert(peer);
    if (link_kind(deployment, peer, self) == LinkKind::Tls && !deployment.tls.accept_both) {
      from_.insert(peer);
    }
  }
}

std::string LinkTls::name_mismatch(const TlsChannel& channel, PrincipalId peer) const {
  if (peer.value >= owners_.size()) return "this node expects no certificate from that peer";
  return channel.name_mismatch(owners_[peer.value]);
}

}  // namespace parley
