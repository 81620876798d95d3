// SPDX-License-Identifier: Apache-2.0
//
// What the connections of one client port share, whatever their protocol. A connection may outlast
// the port's listener, and even its entry in the deployment.
#pragma once

#include <memory>
#include <string>

#include "apps/host/tls/tls_channel.h"

namespace parley {

struct PortEntrance {
  std::string name{};
  std::string address{};                     ///< Where it listens.
  std::shared_ptr<const TlsIdentity> tls{};  ///< For new connections. Null: they use no TLS.
  bool verifies_clients = false;             ///< They need a certificate.
  std::uint64_t connections = 0;
  std::uint64_t connections_total = 0;
  std::uint64_t refused_total = 0;  ///< At the limit of clients.
  std::uint64_t failed_handshakes_total = 0;
};

/// Counts one connection of a port while it is open.
class PortVisit {
 public:
  explicit PortVisit(std::shared_ptr<PortEntrance> port) : port_(std::move(port)) {
    ++port_->connections;
    ++port_->connections_total;
  }
  ~PortVisit() { end(); }
  PortVisit(const PortVisit&) = delete;

  const PortEntrance& port() const { return *port_; }
  std::unique_ptr<TlsChannel> begin_tls() const {
    return port_->tls == nullptr ? nullptr : std::make_unique<TlsChannel>(*port_->tls);
  }
  /// `tls` is the connection's channel, if it has one.
  void end(const TlsChannel* tls = nullptr) {
    if (!std::exchange(is_open_, false)) return;
    --port_->connections;
    if (tls != nullptr && !tls->established() && tls->failure().kind != TlsFailure::Kind::None)
      ++port_->failed_handshakes_total;
  }

 private:
  std::shared_ptr<PortEntrance> port_;
  bool is_open_ = true;
};

}  // namespace parley
