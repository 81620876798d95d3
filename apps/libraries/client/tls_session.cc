// SPDX-License-Identifier: Apache-2.0
#include "apps/libraries/client/tls_session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <system_error>

namespace parley::client {
namespace {

/// Empties the thread's error queue, which the application may use too.
std::string take_openssl_error() {
  const unsigned long code = ERR_peek_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::generic_category().message(ERR_GET_REASON(code));
  const char* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "the session ended" : reason;
}

}  // namespace

TlsTrust load_trust(const Tls& options) {
  ERR_clear_error();
  const std::shared_ptr<SSL_CTX> context{SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  if (context == nullptr) return {.error = "TLS: " + take_openssl_error()};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  // Any certificate in the file is trusted, also the node's own or an intermediate one.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  const int loaded = options.ca_file.empty()
                         ? SSL_CTX_set_default_verify_paths(context.get())
                         : SSL_CTX_load_verify_file(context.get(), options.ca_file.c_str());
  if (loaded != 1) {
    return {.error = "ca_file: cannot read certificates from '" + options.ca_file +
                     "': " + take_openssl_error()};
  }
  return {context, options.server_name};
}

std::string use_certificate(const TlsTrust& trust, const std::string& certificate_file,
                            const std::string& key_file) {
  SSL_CTX* const context = trust.context.get();
  ERR_clear_error();
  // OpenSSL would otherwise ask the terminal for the passphrase of an encrypted key.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });
  if (SSL_CTX_use_certificate_chain_file(context, certificate_file.c_str()) != 1)
    return "cannot read a certificate from '" + certificate_file + "': " + take_openssl_error();
  if (SSL_CTX_use_PrivateKey_file(context, key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return "cannot read the unencrypted key of that certificate from '" + key_file +
           "': " + take_openssl_error();
  }
  return {};
}

TlsSession::TlsSession(const TlsTrust& trust, const std::string& host)
    : ssl_(SSL_new(trust.context.get()), SSL_free) {
  SSL* const ssl = ssl_.get();
  if (ssl == nullptr) {
    error_ = "TLS: " + take_openssl_error();
    return;
  }
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl);
  std::string name = trust.server_name.empty() ? host : trust.server_name;
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) == 1) return;
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (SSL_set1_host(ssl, name.c_str()) != 1 || SSL_set_tlsext_host_name(ssl, name.data()) != 1) {
    error_ = "TLS: cannot verify the name '" + name + "': " + take_openssl_error();
  }
}

bool TlsSession::exchange(std::string_view received, std::string& to_encrypt,
                          std::string& decrypted, std::string& to_send) {
  if (!error_.empty()) return false;
  SSL* const ssl = ssl_.get();
  ERR_clear_error();
  std::size_t count = 0;
  if (!received.empty()) BIO_write_ex(SSL_get_rbio(ssl), received.data(), received.size(), &count);
  std::array<char, 16'384> buffer;
  int result = 0;
  while ((result = SSL_read_ex(ssl, buffer.data(), buffer.size(), &count)) == 1) {
    decrypted.append(buffer.data(), count);
  }
  if (!check(result)) return false;
  if (!to_encrypt.empty() && SSL_is_init_finished(ssl) == 1) {
    result = SSL_write_ex(ssl, to_encrypt.data(), to_encrypt.size(), &count);
    if (!check(result)) return false;
    if (result == 1) to_encrypt.erase(0, count);
  }
  while (BIO_read_ex(SSL_get_wbio(ssl), buffer.data(), buffer.size(), &count) == 1) {
    to_send.append(buffer.data(), count);
  }
  return true;
}

bool TlsSession::check(int result) {
  if (result == 1 || SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ) return true;
  error_ = "TLS: " + take_openssl_error();
  if (certificate_rejected()) {
    error_.append(": ").append(X509_verify_cert_error_string(SSL_get_verify_result(ssl_.get())));
  }
  return false;
}

bool TlsSession::certificate_rejected() const {
  return ssl_ != nullptr && SSL_get_verify_result(ssl_.get()) != X509_V_OK;
}

}  // namespace parley::client
