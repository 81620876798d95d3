// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/tls_channel.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>

#include "apps/host/tls/openssl.h"
#include "core/base/assert.h"

namespace parley {

/// What OpenSSL's callbacks reach of a channel.
struct TlsWires {
  ByteView input;
  std::string output;
  bool established = false;
  TlsFailure failure;
};

namespace {

using openssl::Owned;

/// RFC 8446, section 5.5, limits an AES-GCM key to about 2^24 records. OpenSSL does not enforce
/// that, and a link may stay open for years.
constexpr std::size_t records_per_key_max = std::size_t{1} << 16;
/// AES-128 is the fastest on processors with AES instructions.
constexpr const char* link_ciphers =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

int read_wire(BIO* bio, char* room, std::size_t size, std::size_t* done) {
  ByteView& input = static_cast<TlsWires*>(BIO_get_data(bio))->input;
  BIO_clear_retry_flags(bio);
  *done = text_of(input).copy(room, size);
  input = input.subspan(*done);
  if (*done > 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int write_wire(BIO* bio, const char* bytes, std::size_t size, std::size_t* done) {
  static_cast<TlsWires*>(BIO_get_data(bio))->output.append(bytes, size);
  *done = size;
  return 1;
}

/// OpenSSL's own memory BIO would copy every byte once more in each direction.
const BIO_METHOD* wires_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "parley");
    PARLEY_ASSERT(made != nullptr);
    BIO_meth_set_read_ex(made, read_wire);
    BIO_meth_set_write_ex(made, write_wire);
    BIO_meth_set_ctrl(
        made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH; });
    return made;
  }();
  return method;
}

/// Keeps OpenSSL's verdict, and records the reason for a refusal.
int on_verified(int valid, X509_STORE_CTX* verification) {
  if (valid == 1) return 1;
  const auto* connection = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  static_cast<TlsWires*>(BIO_get_data(SSL_get_rbio(connection)))->failure = {
      TlsFailure::Kind::Certificate, openssl::verification_failure(verification)};
  return 0;
}

TlsFailure take_failure() {
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  const std::string text = openssl::take_error();
  switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return {TlsFailure::Kind::Certificate, "it presented no certificate"};
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return {TlsFailure::Kind::Certificate, "it does not trust the CA of this node's certificate"};
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return {TlsFailure::Kind::Certificate, "it reports that this node's certificate has expired"};
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return {TlsFailure::Kind::Certificate, "it refused this node's certificate (" + text + ")"};
    default:
      return {TlsFailure::Kind::Protocol, "TLS failed (" + text + ")"};
  }
}

Owned<SSL_CTX> make_tls_context(int version_min) {
  Owned<SSL_CTX> tls{SSL_CTX_new(TLS_method())};
  PARLEY_ASSERT(tls != nullptr);
  SSL_CTX_set_min_proto_version(tls.get(), version_min);
  SSL_CTX_set_options(tls.get(),
                      SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET);
  // No session can be resumed, so every connection verifies the certificates.
  SSL_CTX_set_session_cache_mode(tls.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(tls.get(), 0);
  return tls;
}

/// `unreadable` says what the file may hold if OpenSSL can make nothing of it.
Error unfit_for_port(const char* key, const std::string& file, const char* expected,
                     const char* unreadable) {
  if (const unsigned long first = ERR_peek_error(); ERR_SYSTEM_ERROR(first)) {
    ERR_clear_error();
    return {ErrorCode::Configuration, std::string{key} + ": cannot read " + file + ": " +
                                          std::strerror(ERR_GET_REASON(first))};
  }
  const unsigned long last = ERR_peek_last_error();
  std::string found = "one that OpenSSL refuses (" + openssl::take_error() + ')';
  // A common reason, such as "PEM lib", names only the part of OpenSSL that has failed.
  if (ERR_COMMON_ERROR(last) != 0) found = unreadable;
  if (ERR_GET_LIB(last) == ERR_LIB_X509 && ERR_GET_REASON(last) == X509_R_KEY_VALUES_MISMATCH)
    found = "another key";
  return {ErrorCode::Configuration,
          std::string{key} + ": expected " + expected + " in " + file + ", found " + found};
}

Status trust_authorities(SSL_CTX* tls, const PemFile& file) {
  const Result<std::vector<Owned<X509>>> authorities = openssl::read_certificates(file);
  if (!authorities) return authorities.error();
  X509_STORE* store = SSL_CTX_get_cert_store(tls);
  // The file may hold an intermediate CA without its root, to trust only what that CA has issued.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const Owned<X509>& authority : *authorities) {
    if (X509_STORE_add_cert(store, authority.get()) == 1) continue;
    return Error{ErrorCode::Configuration, file.name + ": " + openssl::take_error()};
  }
  return {};
}

Status use_certificate(SSL_CTX* tls, const PemFile& certificate_file, const PemFile& key_file) {
  const Result<std::vector<Owned<X509>>> chain = openssl::read_certificates(certificate_file);
  if (!chain) return chain.error();
  const Result<Owned<EVP_PKEY>> key = openssl::read_private_key(key_file);
  if (!key) return key.error();
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return Error{ErrorCode::Configuration, key_file.name + ": expected the private key of " +
                                               certificate_file.name + ", found another key"};
  }
  bool used = SSL_CTX_use_certificate(tls, chain->front().get()) == 1 &&
              SSL_CTX_use_PrivateKey(tls, key->get()) == 1;
  for (std::size_t i = 1; used && i < chain->size(); ++i) {
    used = SSL_CTX_add1_chain_cert(tls, (*chain)[i].get()) == 1;
  }
  if (used) return {};
  return Error{ErrorCode::Configuration, certificate_file.name + ": " + openssl::take_error()};
}

int protocols_index() {
  static const int index = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* list, CRYPTO_EX_DATA*, int, long, void*) {
        const std::unique_ptr<std::vector<std::string>> freed{
            static_cast<std::vector<std::string>*>(list)};
      });
  return index;
}

/// A client that offers none of the port's protocols continues without ALPN.
int choose_protocol(SSL* connection, const unsigned char** chosen, unsigned char* chosen_size,
                    const unsigned char* offered, unsigned offered_size, void* /*argument*/) {
  const auto* const own = static_cast<const std::vector<std::string>*>(
      SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), protocols_index()));
  for (const std::string& name : *own) {
    for (unsigned at = 0; at < offered_size; at += 1U + offered[at]) {
      const ByteView each{offered + at + 1, std::min<unsigned>(offered[at], offered_size - at - 1)};
      if (text_of(each) != name) continue;
      *chosen = each.data();
      *chosen_size = offered[at];
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_NOACK;
}

/// OpenSSL's context owns the list, because a handshake may outlast the TlsIdentity.
void accept_protocols(SSL_CTX* tls, const std::vector<std::string>& protocols) {
  if (protocols.empty()) return;
  SSL_CTX_set_ex_data(tls, protocols_index(),
                      std::make_unique<std::vector<std::string>>(protocols).release());
  SSL_CTX_set_alpn_select_cb(tls, choose_protocol, nullptr);
}

BundledCertificate as_bundled(const X509* certificate) {
  const auto name_text = [](const X509_NAME* name) {
    std::array<char, 512> text{};
    X509_NAME_oneline(name, text.data(), static_cast<int>(text.size()));
    return std::string{text.data()};
  };
  return {name_text(X509_get_subject_name(certificate)),
          name_text(X509_get_issuer_name(certificate)),
          openssl::unix_time(X509_get0_notBefore(certificate)),
          openssl::unix_time(X509_get0_notAfter(certificate))};
}

/// Verifies the context's own chain as its peers will. Returns the earliest expiry in the chain.
Result<std::int64_t> verify_own_chain(SSL_CTX* tls, const std::string& file) {
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(tls, &intermediates);
  std::int64_t expiry = std::numeric_limits<std::int64_t>::max();
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const Owned<X509_STORE_CTX> verification{X509_STORE_CTX_new()};
    PARLEY_ASSERT(verification != nullptr);
    if (X509_STORE_CTX_init(verification.get(), SSL_CTX_get_cert_store(tls),
                            SSL_CTX_get0_certificate(tls), intermediates) != 1 ||
        X509_STORE_CTX_set_purpose(verification.get(), purpose) != 1 ||
        X509_verify_cert(verification.get()) != 1) {
      ERR_clear_error();
      return Error{ErrorCode::Configuration,
                   file + ": " + openssl::verification_failure(verification.get())};
    }
    const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verification.get());
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      expiry = std::min(expiry, openssl::unix_time(X509_get0_notAfter(sk_X509_value(chain, i))));
    }
  }
  return expiry;
}

}  // namespace

struct TlsIdentity::Context {
  openssl::Owned<SSL_CTX> tls;
  bool mutual = false;
  std::int64_t expiry = 0;
  std::vector<BundledCertificate> bundle;  ///< Empty if `mutual`, because that chain is verified.
};

Result<TlsIdentity> TlsIdentity::read(const std::string& certificate_file,
                                      const std::string& key_file, const PortOptions& options) {
  auto context = std::make_shared<Context>();
  context->tls = make_tls_context(TLS1_2_VERSION);
  SSL_CTX* const tls = context->tls.get();
  // An idle connection holds no buffers.
  SSL_CTX_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
  if (SSL_CTX_use_certificate_chain_file(tls, certificate_file.c_str()) != 1) {
    return unfit_for_port("tls_certificate_file", certificate_file, "a certificate chain (PEM)",
                          "no certificate, or a damaged one");
  }
  // A key with a passphrase would have the library ask for it on the terminal.
  SSL_CTX_set_default_passwd_cb(tls, [](char*, int, int, void*) { return 0; });
  if (SSL_CTX_use_PrivateKey_file(tls, key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    return unfit_for_port("tls_key_file", key_file,
                          "the certificate's private key (PEM, no passphrase)",
                          "no key, a damaged one, or one with a passphrase");
  }
  // OpenSSL keeps one certificate for each type of key, so it has not compared different types.
  if (SSL_CTX_check_private_key(tls) != 1) {
    ERR_clear_error();
    return Error{ErrorCode::Configuration, "tls_key_file: expected the private key of " +
                                               certificate_file + " in " + key_file +
                                               ", found a key of another type"};
  }
  if (options.client_authorities) {
    // Otherwise OpenSSL would complete the port's own chain from the clients' authorities.
    SSL_CTX_set_mode(tls, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verified);
    if (const Status trusted = trust_authorities(tls, *options.client_authorities); !trusted)
      return Error{ErrorCode::Configuration, "tls_client_ca_file: " + trusted.error().message};
  }
  accept_protocols(tls, options.protocols);
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(tls, &issuers);
  context->bundle.push_back(as_bundled(SSL_CTX_get0_certificate(tls)));
  for (int i = 0; i < sk_X509_num(issuers); ++i)
    context->bundle.push_back(as_bundled(sk_X509_value(issuers, i)));
  context->expiry = chain_expiry(context->bundle);
  return TlsIdentity{std::move(context)};
}

Result<TlsIdentity> TlsIdentity::mutual(const PemFile& authorities, const PemFile& certificate,
                                        const PemFile& key, const CertificateOwner& owner) {
  auto context = std::make_shared<Context>();
  context->tls = make_tls_context(TLS1_3_VERSION);
  context->mutual = true;
  SSL_CTX* const tls = context->tls.get();
  SSL_CTX_set_ciphersuites(tls, link_ciphers);
  SSL_CTX_set_mode(tls, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verified);
  if (Status trusted = trust_authorities(tls, authorities); !trusted) return trusted.error();
  if (Status used = use_certificate(tls, certificate, key); !used) return used.error();
  const Result<std::int64_t> expiry = verify_own_chain(tls, certificate.name);
  if (!expiry) return expiry.error();
  context->expiry = *expiry;
  const std::string mismatch = openssl::name_mismatch(SSL_CTX_get0_certificate(tls), owner);
  if (!mismatch.empty()) return Error{ErrorCode::Configuration, certificate.name + ": " + mismatch};
  return TlsIdentity{std::move(context)};
}

std::int64_t TlsIdentity::expiry() const {
  return context_->expiry;
}

std::span<const BundledCertificate> TlsIdentity::bundle() const {
  return context_->bundle;
}

struct TlsChannel::State {
  /// Reads one record, or as much of it as fits. Returns 0 if the input has no complete record.
  std::size_t read(void* room, std::size_t size) {
    if (ended) return 0;
    std::size_t done = 0;
    const int result = SSL_read_ex(tls.get(), room, size, &done);
    wires.established = wires.established || SSL_is_init_finished(tls.get()) == 1;
    if (result == 1) return done;
    const int error = SSL_get_error(tls.get(), result);
    if (error == SSL_ERROR_WANT_READ) return 0;
    ended = true;
    if (error != SSL_ERROR_ZERO_RETURN && wires.failure.kind == TlsFailure::Kind::None) {
      wires.failure = take_failure();
    }
    ERR_clear_error();
    return 0;
  }

  TlsWires wires;
  openssl::Owned<SSL> tls;
  bool ended = false;
  bool updates_keys = false;
  std::size_t records_with_key = 0;
};

TlsChannel::TlsChannel(const TlsIdentity& identity, End end) : state_(std::make_unique<State>()) {
  state_->tls.reset(SSL_new(identity.context_->tls.get()));
  state_->updates_keys = identity.context_->mutual;
  SSL* const tls = state_->tls.get();
  BIO* const bio = BIO_new(wires_method());
  PARLEY_ASSERT(tls != nullptr && bio != nullptr);
  BIO_set_data(bio, &state_->wires);
  BIO_set_init(bio, 1);
  SSL_set_bio(tls, bio, bio);
  if (end == End::Server) {
    SSL_set_accept_state(tls);
  } else {
    SSL_connect(tls);
  }
  ERR_clear_error();
}

TlsChannel::~TlsChannel() = default;

bool TlsChannel::receive(ByteView network, std::string& said) {
  state_->wires.input = network;
  std::array<char, tls_record_size_max> record;
  while (const std::size_t size = state_->read(record.data(), record.size())) {
    said.append(record.data(), size);
  }
  state_->wires.input = {};
  return !state_->ended;
}

std::size_t TlsChannel::receive(ByteView network, std::span<std::uint8_t> room) {
  PARLEY_ASSERT(room.size() >= network.size() + tls_record_size_max);
  state_->wires.input = network;
  std::size_t filled = 0;
  // OpenSSL takes one record at a time from the input, and every record fits.
  while (!state_->wires.input.empty() && !state_->ended && filled < room.size()) {
    filled += state_->read(room.data() + filled, room.size() - filled);
  }
  state_->wires.input = {};
  return filled;
}

void TlsChannel::send(std::string_view text) {
  if (text.empty()) return;
  SSL* const tls = state_->tls.get();
  if (state_->updates_keys && state_->records_with_key >= records_per_key_max) {
    if (SSL_key_update(tls, SSL_KEY_UPDATE_NOT_REQUESTED) == 1) state_->records_with_key = 0;
  }
  state_->records_with_key += 1 + text.size() / tls_record_size_max;
  // A buffer in memory takes everything; it fails only where the peer broke off.
  std::size_t written = 0;
  if (SSL_write_ex(tls, text.data(), text.size(), &written) == 1) return;
  state_->ended = true;
  ERR_clear_error();
}

void TlsChannel::close() {
  SSL_shutdown(state_->tls.get());
  ERR_clear_error();
}

std::string& TlsChannel::output() {
  return state_->wires.output;
}

bool TlsChannel::established() const {
  return state_->wires.established;
}

bool TlsChannel::ended() const {
  return state_->ended;
}

const TlsFailure& TlsChannel::failure() const {
  return state_->wires.failure;
}

std::string TlsChannel::name_mismatch(const CertificateOwner& owner) const {
  X509* certificate = SSL_get0_peer_certificate(state_->tls.get());
  if (!established() || certificate == nullptr) return "it presented no certificate";
  return openssl::name_mismatch(certificate, owner);
}

}  // namespace parley
