// SPDX-License-Identifier: Apache-2.0
//
// TLS of one connection without its socket: what the network brought goes in, what
// the client said comes out, and the other way round. OpenSSL is seen in
// tls_channel.cc alone. TLS 1.2 and 1.3; clients show no certificates.
#pragma once

#include <memory>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley::resp {

/// The certificate and the key of a port. Its channels keep working after it is destroyed.
class TlsIdentity {
 public:
  /// Both are PEM. The error names the file and what is wrong with it.
  static Result<TlsIdentity> read(const std::string& certificate_file, const std::string& key_file);
  TlsIdentity(TlsIdentity&&) noexcept;
  ~TlsIdentity();

 private:
  friend class TlsChannel;
  struct Context;
  explicit TlsIdentity(std::unique_ptr<Context> context);
  std::unique_ptr<Context> context_;
};

class TlsChannel {
 public:
  explicit TlsChannel(const TlsIdentity& identity);
  ~TlsChannel();

  /// Effect: appends to `said` what the client said. False: it has said its last, or
  /// does not speak TLS; what is in output() may still be sent.
  bool receive(ByteView network, std::string& said);
  /// Precondition: the client has said something. No effect after a fault.
  void send(std::string_view text);
  /// Effect: tells the client that nothing more will follow.
  void close();
  /// Bytes for the network, in order; whoever sends them takes them away.
  std::string& output() { return output_; }

 private:
  struct State;
  void take_output();

  std::unique_ptr<State> state_;
  std::string output_;
};

}  // namespace parley::resp
