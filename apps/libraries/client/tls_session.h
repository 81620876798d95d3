// SPDX-License-Identifier: Apache-2.0
//
// TLS for the client, on buffers. The connection does all I/O itself, so that OpenSSL never writes
// to a socket, which could raise SIGPIPE in the application.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "apps/libraries/parley/client.h"

struct ssl_ctx_st;
struct ssl_st;

namespace parley::client {

/// What all connections of a client trust.
struct TlsTrust {
  std::shared_ptr<ssl_ctx_st> context{};
  std::string server_name{};
  std::string error{};  ///< If it is not empty, there is no context.
};

TlsTrust load_trust(const Tls& options);
/// Makes later sessions present this certificate chain. Both files are PEM. Returns the error.
std::string use_certificate(const TlsTrust& trust, const std::string& certificate_file,
                            const std::string& key_file);

class TlsSession {
 public:
  /// The certificate must name the server name of `trust`, or else `host`.
  TlsSession(const TlsTrust& trust, const std::string& host);

  /// Consumes `received`, and as much of `to_encrypt` as the handshake allows. Appends to
  /// `decrypted` and `to_send`. Returns false once the session has failed or ended.
  bool exchange(std::string_view received, std::string& to_encrypt, std::string& decrypted,
                std::string& to_send);
  const std::string& error() const { return error_; }
  bool certificate_rejected() const;

 private:
  bool check(int result);

  std::shared_ptr<ssl_st> ssl_;
  std::string error_;
};

}  // namespace parley::client
