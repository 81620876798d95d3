// SPDX-License-Identifier: Apache-2.0
//
// Gives a running node the certificates that replace those of its links and client ports. Files
// that cannot be used leave the old certificate in service. Connections that are open keep the
// certificate with which they began. Reading may block, so it belongs to the host's thread.
#pragma once

#include <set>

#include "apps/host/node/client_port.h"
#include "apps/host/tls/certificate_watch.h"
#include "apps/host/tls/link_tls.h"

namespace parley {

class CertificateRenewal {
 public:
  /// What the node's thread has to do.
  struct Update {
    std::optional<LinkTls> links{};
    Task port{};
    std::set<std::string> refused{};  ///< As in NodeReport.
  };

  /// To be created before the node reads its certificates.
  CertificateRenewal(const Deployment& deployment, PrincipalId self);

  /// Logs what it finds. Nullopt: nothing has changed. `port` may be null.
  std::optional<Update> poll(const Tables& tables, ClientPort* port);

 private:
  PrincipalId self_;
  CertificateWatch links_;
  CertificateWatch port_;
};

}  // namespace parley
