// SPDX-License-Identifier: Apache-2.0
//
// The TLS settings of one node's links: its certificate, the peers with which it must use TLS, and
// the names that their certificates must contain. The value refers to no deployment, so it can be
// prepared on one thread and replace the previous one on another.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/host/tls/tls_channel.h"
#include "core/base/principal_set.h"
#include "core/kernel/deployment.h"

namespace parley {

/// The kind of the link that carries frames from `from` to `to`.
LinkKind link_kind(const Deployment& deployment, PrincipalId from, PrincipalId to);

/// Whether the node has a `tls` link, or `[tls] accept_both` is set.
bool needs_certificate(const Deployment& deployment, PrincipalId node);

/// The names by which a certificate may identify each principal. The host of its address counts
/// only if no other principal has that host or that name.
std::vector<CertificateOwner> certificate_owners(const Deployment& deployment);

class LinkTls {
 public:
  /// For a node without TLS.
  LinkTls() = default;
  LinkTls(const Deployment& deployment, PrincipalId self, TlsIdentity identity);

  /// Null if the node has no certificate.
  const TlsIdentity* identity() const { return identity_ ? &*identity_ : nullptr; }
  /// Whether this node uses TLS on its connection to `peer`.
  bool encrypts_to(PrincipalId peer) const { return to_.contains(peer); }
  /// Whether this node refuses what `peer` sends without TLS.
  bool required_from(PrincipalId peer) const { return from_.contains(peer); }
  /// Why the certificate at the other end of `channel` is not that of `peer`. Empty if it is.
  std::string name_mismatch(const TlsChannel& channel, PrincipalId peer) const;

 private:
  std::optional<TlsIdentity> identity_;
  PrincipalSet to_;
  PrincipalSet from_;
  std::vector<CertificateOwner> owners_;
};

}  // namespace parley
