// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <utility>

#include "apps/host/os/entropy.h"
#include "apps/host/tls/openssl.h"
#include "core/base/digest.h"

namespace parley {
namespace {

using openssl::Owned;

/// A new certificate is also valid on a machine whose clock is behind by this much.
constexpr std::chrono::seconds backdating = std::chrono::days{1};

struct Signer {
  Owned<X509> certificate;
  Owned<EVP_PKEY> key;
};

struct CertificateRequest {
  std::string common_name;
  std::string organization;  ///< Empty: none.
  std::chrono::seconds lifetime;
  std::vector<std::pair<int, std::string>> extensions;  ///< In OpenSSL's configuration syntax.
};

template <class Write>
std::string pem_text(Write&& write) {
  const Owned<BIO> out{BIO_new(BIO_s_secmem())};
  if (out == nullptr || write(out.get()) != 1) return {};
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string certificate_pem(X509* certificate) {
  return pem_text([&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

bool add_subject_field(X509* certificate, const char* field, const std::string& value) {
  return value.empty() || X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), field,
                                                     MBSTRING_UTF8, view_of(value).data(),
                                                     static_cast<int>(value.size()), -1, 0) == 1;
}

bool add_extensions(X509* certificate, X509* issuer, const CertificateRequest& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  for (const auto& [id, value] : request.extensions) {
    X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
    const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    if (!added) return false;
  }
  return true;
}

/// Without a signer, the certificate is self-signed.
Result<IssuedCertificate> make_certificate(const CertificateRequest& request,
                                           const Signer* signer) {
  const Owned<EVP_PKEY> key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  const Owned<X509> owned{X509_new()};
  X509* made = owned.get();
  X509* issuer = signer == nullptr ? made : signer->certificate.get();
  const bool complete =
      key != nullptr && made != nullptr && X509_set_version(made, X509_VERSION_3) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(made), random_number()) == 1 &&
      X509_gmtime_adj(X509_getm_notBefore(made), -backdating.count()) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(made), request.lifetime.count()) != nullptr &&
      X509_set_pubkey(made, key.get()) == 1 && add_subject_field(made, "O", request.organization) &&
      add_subject_field(made, "CN", request.common_name) &&
      X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1 &&
      add_extensions(made, issuer, request) &&
      X509_sign(made, signer == nullptr ? key.get() : signer->key.get(), EVP_sha256()) > 0;
  if (complete) {
    IssuedCertificate issued{certificate_pem(made), pem_text([&](BIO* out) {
                               return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0,
                                                               nullptr, nullptr);
                             })};
    if (!issued.certificate.empty() && !issued.key.empty()) return issued;
  }
  return Error{ErrorCode::Configuration, "cannot create a certificate for '" + request.common_name +
                                             "': " + openssl::take_error()};
}

Result<Signer> find_signer(const PemFile& authorities, const PemFile& authority_key) {
  Result<std::vector<Owned<X509>>> certificates = openssl::read_certificates(authorities);
  if (!certificates) return certificates.error();
  Result<Owned<EVP_PKEY>> key = openssl::read_private_key(authority_key);
  if (!key) return key.error();
  for (Owned<X509>& certificate : *certificates) {
    const bool matches = X509_check_private_key(certificate.get(), key->get()) == 1;
    ERR_clear_error();
    if (matches) return Signer{std::move(certificate), std::move(*key)};
  }
  return Error{ErrorCode::Configuration, authority_key.name +
                                             ": expected the private key of a certificate in " +
                                             authorities.name + ", found another key"};
}

}  // namespace

Result<IssuedCertificate> make_authority(const std::string& deployment) {
  return make_certificate({.common_name = "Parley CA " + std::to_string(random_number()),
                           .organization = deployment,
                           .lifetime = authority_lifetime,
                           .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                          {NID_key_usage, "critical,keyCertSign,cRLSign"},
                                          {NID_subject_key_identifier, "hash"}}},
                          nullptr);
}

Result<IssuedCertificate> issue_certificate(const PemFile& authorities,
                                            const PemFile& authority_key, const std::string& node,
                                            std::chrono::seconds lifetime) {
  const Result<Signer> signer = find_signer(authorities, authority_key);
  if (!signer) return signer.error();
  const std::int64_t expiry = openssl::unix_time(X509_get0_notAfter(signer->certificate.get()));
  if (expiry <= std::time(nullptr)) {
    return Error{ErrorCode::Configuration,
                 authorities.name + ": the CA expired on " + utc_text(expiry) +
                     "; create a new one with `parley keys renew --add-ca`"};
  }
  return make_certificate({.common_name = node,
                           .organization = {},
                           .lifetime = lifetime,
                           .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                                          {NID_key_usage, "critical,digitalSignature"},
                                          {NID_ext_key_usage, "serverAuth,clientAuth"},
                                          {NID_subject_alt_name, "DNS:" + node},
                                          {NID_subject_key_identifier, "hash"},
                                          {NID_authority_key_identifier, "keyid"}}},
                          &*signer);
}

Result<std::string> signing_authority(const PemFile& authorities, const PemFile& authority_key) {
  const Result<Signer> signer = find_signer(authorities, authority_key);
  if (!signer) return signer.error();
  return certificate_pem(signer->certificate.get());
}

Result<CertificateSummary> summarize_certificate(const PemFile& file, bool last) {
  const Result<std::vector<Owned<X509>>> certificates = openssl::read_certificates(file);
  if (!certificates) return certificates.error();
  const X509* certificate = (last ? certificates->back() : certificates->front()).get();
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  return CertificateSummary{.fingerprint = "sha256:" + to_hex(ByteView{digest}.first(size / 2)),
                            .expiry = openssl::unix_time(X509_get0_notAfter(certificate))};
}

std::string utc_text(std::int64_t unix_time) {
  const std::time_t time = unix_time;
  std::tm parts{};
  std::array<char, 64> text{};
  if (::gmtime_r(&time, &parts) == nullptr) return "an invalid date";
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

}  // namespace parley
