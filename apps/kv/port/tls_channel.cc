// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/port/tls_channel.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>

#include "core/base/assert.h"

namespace parley::resp {

struct FreeTls {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* connection) const { SSL_free(connection); }
};

namespace {

/// What the library found wrong. Effect: it has forgotten it.
std::string last_fault() {
  const unsigned long code = ERR_peek_last_error();
  ERR_clear_error();
  const char* const reason = ERR_reason_error_string(code);
  return reason == nullptr ? "unreadable" : reason;
}

Error unfit(const char* key, const std::string& file, const char* expected) {
  return {ErrorCode::Configuration, std::string{"[resp] "} + key + ": expected " + expected +
                                        " in " + file + ", found: " + last_fault()};
}

}  // namespace

struct TlsIdentity::Context {
  std::unique_ptr<SSL_CTX, FreeTls> tls;
};

TlsIdentity::TlsIdentity(std::unique_ptr<Context> context) : context_(std::move(context)) {}
TlsIdentity::TlsIdentity(TlsIdentity&&) noexcept = default;
TlsIdentity::~TlsIdentity() = default;

Result<TlsIdentity> TlsIdentity::read(const std::string& certificate_file,
                                      const std::string& key_file) {
  auto context = std::make_unique<Context>();
  context->tls.reset(SSL_CTX_new(TLS_server_method()));
  SSL_CTX* const tls = context->tls.get();
  PARLEY_ASSERT(tls != nullptr);
  SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
  SSL_CTX_set_options(tls, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // An idle connection holds no buffers, and none can be taken up again.
  SSL_CTX_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(tls, 0);
  SSL_CTX_set_options(tls, SSL_OP_NO_TICKET);
  if (SSL_CTX_use_certificate_chain_file(tls, certificate_file.c_str()) != 1) {
    return unfit("tls_certificate_file", certificate_file, "a certificate chain (PEM)");
  }
  // A key with a passphrase would have the library ask for it on the terminal.
  SSL_CTX_set_default_passwd_cb(tls, [](char*, int, int, void*) { return 0; });
  if (SSL_CTX_use_PrivateKey_file(tls, key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    return unfit("tls_key_file", key_file, "the certificate's private key (PEM, no passphrase)");
  }
  return TlsIdentity{std::move(context)};
}

struct TlsChannel::State {
  std::unique_ptr<SSL, FreeTls> tls;
  BIO* from_network;  ///< Both belong to `tls`.
  BIO* to_network;
};

TlsChannel::TlsChannel(const TlsIdentity& identity)
    : state_(new State{std::unique_ptr<SSL, FreeTls>{SSL_new(identity.context_->tls.get())},
                       BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem())}) {
  PARLEY_ASSERT(state_->tls != nullptr);
  SSL_set_bio(state_->tls.get(), state_->from_network, state_->to_network);
  SSL_set_accept_state(state_->tls.get());
}

TlsChannel::~TlsChannel() = default;

bool TlsChannel::receive(ByteView network, std::string& said) {
  BIO_write(state_->from_network, network.data(), static_cast<int>(network.size()));
  std::array<char, 16 << 10> record;
  int size = 0;
  while ((size = SSL_read(state_->tls.get(), record.data(), record.size())) > 0) {
    said.append(record.data(), static_cast<std::size_t>(size));
  }
  const bool goes_on = SSL_get_error(state_->tls.get(), size) == SSL_ERROR_WANT_READ;
  ERR_clear_error();
  take_output();
  return goes_on;
}

void TlsChannel::send(std::string_view text) {
  if (text.empty()) return;
  // A buffer in memory takes everything; it fails only where the client broke off.
  std::size_t written = 0;
  SSL_write_ex(state_->tls.get(), text.data(), text.size(), &written);
  ERR_clear_error();
  take_output();
}

void TlsChannel::close() {
  SSL_shutdown(state_->tls.get());
  ERR_clear_error();
  take_output();
}

void TlsChannel::take_output() {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(state_->to_network, &bytes);
  if (size <= 0) return;
  output_.append(bytes, static_cast<std::size_t>(size));
  BIO_reset(state_->to_network);
}

}  // namespace parley::resp
