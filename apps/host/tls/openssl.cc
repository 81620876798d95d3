// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/openssl.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "core/text/text.h"

namespace parley::openssl {
namespace {

constexpr std::size_t names_shown_max = 4;
constexpr std::size_t name_shown_size_max = 80;

Owned<BIO> open_text(const PemFile& file) {
  return Owned<BIO>{BIO_new_mem_buf(file.text.data(), static_cast<int>(file.text.size()))};
}

/// Without this callback, OpenSSL would ask for a passphrase on the terminal.
int no_passphrase(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*data*/) {
  return -1;
}

void add_name(const ASN1_STRING* encoded, std::vector<std::string>& names) {
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, encoded);
  if (size < 0) return ERR_clear_error();
  std::string name{text_of(ByteView{text, static_cast<std::size_t>(size)})};
  OPENSSL_free(text);
  if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(std::move(name));
}

std::vector<std::string> names_of(X509* certificate) {
  std::vector<std::string> names;
  const X509_NAME* subject = X509_get_subject_name(certificate);
  for (int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); at >= 0;
       at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) {
    add_name(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)), names);
  }
  auto* alternatives = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(alternatives, i);
    if (name->type == GEN_DNS) add_name(name->d.dNSName, names);
  }
  GENERAL_NAMES_free(alternatives);
  return names;
}

bool names_host(X509* certificate, const std::string& host) {
  if (host.empty()) return false;
  return X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
         X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NO_WILDCARDS,
                         nullptr) == 1;
}

}  // namespace

std::string take_error() {
  const unsigned long code = ERR_peek_last_error();
  ERR_clear_error();
  const char* const reason = ERR_reason_error_string(code);
  return reason == nullptr ? "unreadable" : reason;
}

Result<std::vector<Owned<X509>>> read_certificates(const PemFile& file) {
  const Owned<BIO> in = open_text(file);
  std::vector<Owned<X509>> certificates;
  ERR_clear_error();
  while (in != nullptr) {
    X509* certificate = PEM_read_bio_X509(in.get(), nullptr, no_passphrase, nullptr);
    if (certificate == nullptr) break;
    certificates.emplace_back(certificate);
  }
  const bool ended = in == nullptr || ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_error();
  if (ended && !certificates.empty()) return certificates;
  return Error{ErrorCode::Configuration, file.name +
                                             ": expected certificates in PEM format, found " +
                                             (ended ? "none" : "a damaged one (" + reason + ")")};
}

Result<Owned<EVP_PKEY>> read_private_key(const PemFile& file) {
  const Owned<BIO> in = open_text(file);
  Owned<EVP_PKEY> key;
  if (in != nullptr) key.reset(PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, nullptr));
  ERR_clear_error();
  if (key != nullptr) return key;
  return Error{ErrorCode::Configuration,
               file.name + ": expected a private key in PEM format without a passphrase"};
}

std::int64_t unix_time(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

std::string names_text(X509* certificate) {
  const std::vector<std::string> names = names_of(certificate);
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), names_shown_max); ++i) {
    text += (i == 0 ? "'" : ", '") + printable(names[i].substr(0, name_shown_size_max)) + "'";
  }
  return text.empty() ? "no name" : text;
}

std::string name_mismatch(X509* certificate, const CertificateOwner& owner) {
  const std::vector<std::string> names = names_of(certificate);
  if (std::find(names.begin(), names.end(), owner.name) != names.end()) return {};
  if (names_host(certificate, owner.host)) return {};
  return "expected a certificate for '" + owner.name + "'" +
         (owner.host.empty() ? "" : " or '" + owner.host + "'") + ", found one for " +
         names_text(certificate);
}

std::string verification_failure(X509_STORE_CTX* verification) {
  const int error = X509_STORE_CTX_get_error(verification);
  X509* certificate = X509_STORE_CTX_get_current_cert(verification);
  if (certificate == nullptr) return X509_verify_cert_error_string(error);
  const std::string subject = "the certificate for " + names_text(certificate);
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return subject + " expired on " + utc_text(unix_time(X509_get0_notAfter(certificate)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return subject + " is not valid before " +
             utc_text(unix_time(X509_get0_notBefore(certificate))) + "; check the clocks";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return subject + " was not issued by a CA that this node trusts";
    case X509_V_ERR_INVALID_PURPOSE:
      return subject + " must allow both server and client authentication";
    default:
      return subject + " is invalid: " + X509_verify_cert_error_string(error);
  }
}

}  // namespace parley::openssl
