// SPDX-License-Identifier: Apache-2.0
//
// Reads the files of a node's client ports: certificates, keys and passwords. That may block, and
// it changes nothing, so a reload does it on the host's thread and can still be refused.
#pragma once

#include <functional>
#include <map>

#include "apps/host/tls/tls_channel.h"
#include "apps/service/password.h"
#include "core/kernel/tables.h"

namespace parley {

struct PortSecrets {
  std::shared_ptr<const TlsIdentity> tls{};  ///< Null: no TLS.
  Password password{};
};
using SecretsByPort = std::map<std::string, PortSecrets>;

/// The error names the port's table and key.
Result<SecretsByPort> read_port_secrets(const Tables& tables, PrincipalId node);
/// The same without the passwords.
Result<SecretsByPort> read_port_certificates(const Tables& tables, PrincipalId node);

/// Fails if the node could not start with its files. It reads only those that `is_here` accepts.
Status check_port_files(const Deployment& deployment, const Catalogue& catalogue, PrincipalId node,
                        const std::function<bool(const std::string&)>& is_here);

/// Fails if clients would refuse a certificate because of its dates. Whether they need the other
/// certificates of a bundle depends on the CAs that they trust, so those get a warning.
Status check_certificate_dates(const Deployment& deployment, PrincipalId node,
                               const SecretsByPort& secrets);

}  // namespace parley
