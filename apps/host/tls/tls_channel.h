// SPDX-License-Identifier: Apache-2.0
//
// TLS of one connection without its socket: bytes from the network go in and plain text comes out,
// and the other way round. Client ports and the links between nodes both use it. This header does
// not expose OpenSSL.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "apps/host/tls/certificate_chain.h"
#include "apps/host/tls/certificates.h"
#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

/// The first byte that a TLS client sends.
inline constexpr std::uint8_t tls_handshake_record = 0x16;
/// The most plain text that one TLS record carries.
inline constexpr std::size_t tls_record_size_max = std::size_t{16} << 10;

/// A certificate, its key and the protocol settings. Copies share them, and so do channels.
class TlsIdentity {
 public:
  struct PortOptions {
    std::optional<PemFile> client_authorities;  ///< If set, clients need a certificate from them.
    std::vector<std::string> protocols;         ///< For ALPN, with the preferred one first.
  };
  /// For a client port: TLS 1.2 and 1.3. Both files are PEM. The error names the key of the
  /// deployment, the file and what is wrong with it.
  static Result<TlsIdentity> read(const std::string& certificate_file, const std::string& key_file,
                                  const PortOptions& options = {});

  /// For links: TLS 1.3, in which both ends need a certificate from one of `authorities`. Fails if
  /// a peer with the same authorities would not accept this certificate as that of `owner` now.
  static Result<TlsIdentity> mutual(const PemFile& authorities, const PemFile& certificate,
                                    const PemFile& key, const CertificateOwner& owner);

  /// The earliest expiry in the chain, in seconds since 1970.
  std::int64_t expiry() const;
  /// The certificates that `read` has found, beginning with that of the key.
  std::span<const BundledCertificate> bundle() const;

 private:
  friend class TlsChannel;
  struct Context;
  explicit TlsIdentity(std::shared_ptr<const Context> context) : context_(std::move(context)) {}
  std::shared_ptr<const Context> context_;
};

/// Why a channel has ended.
struct TlsFailure {
  enum class Kind {
    None,         ///< It is open, or the peer closed it properly.
    Certificate,  ///< One end refused the certificate of the other.
    Protocol,     ///< The peer sent something other than the expected TLS records.
  };
  Kind kind = Kind::None;
  std::string message;
};

class TlsChannel {
 public:
  enum class End { Server, Client };

  /// A client's first message is in output() at once.
  explicit TlsChannel(const TlsIdentity& identity, End end = End::Server);
  ~TlsChannel();

  /// Effect: appends to `said` what the peer said. False: it has said its last, or
  /// does not speak TLS; what is in output() may still be sent.
  bool receive(ByteView network, std::string& said);
  /// Decrypts into `room` and returns the size of the plain text. The channel may hold the start of
  /// a record, so `room` must be tls_record_size_max larger than `network`.
  std::size_t receive(ByteView network, std::span<std::uint8_t> room);
  /// Precondition: established(). No effect after a fault.
  void send(std::string_view text);
  /// Effect: tells the peer that nothing more will follow.
  void close();
  /// Bytes for the network, in order; whoever sends them takes them away.
  std::string& output();

  /// Whether the handshake has completed, including the verification of the peer's chain.
  bool established() const;
  bool ended() const;
  const TlsFailure& failure() const;
  /// Why the peer's certificate does not identify `owner`. Empty if it does.
  std::string name_mismatch(const CertificateOwner& owner) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley
