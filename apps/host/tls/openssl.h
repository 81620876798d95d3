// SPDX-License-Identifier: Apache-2.0
//
// Ownership of OpenSSL's objects, and the PEM and X.509 functions that the files of this folder
// share. Only the .cc files of this folder include it.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "apps/host/tls/certificates.h"
#include "core/base/result.h"

namespace parley::openssl {

struct Free {
  void operator()(BIO* object) const { BIO_free(object); }
  void operator()(EVP_PKEY* object) const { EVP_PKEY_free(object); }
  void operator()(SSL* object) const { SSL_free(object); }
  void operator()(SSL_CTX* object) const { SSL_CTX_free(object); }
  void operator()(X509* object) const { X509_free(object); }
  void operator()(X509_STORE_CTX* object) const { X509_STORE_CTX_free(object); }
};

template <class Object>
using Owned = std::unique_ptr<Object, Free>;

/// Returns the reason of this thread's latest error, and clears the error queue.
std::string take_error();

/// Every certificate of the file, in order. A file without any is an error.
Result<std::vector<Owned<X509>>> read_certificates(const PemFile& file);
Result<Owned<EVP_PKEY>> read_private_key(const PemFile& file);

/// Seconds since 1970.
std::int64_t unix_time(const ASN1_TIME* time);
/// The common names and DNS names of the certificate, quoted, for a message.
std::string names_text(X509* certificate);
/// Why the certificate does not identify `owner`. Empty if it does.
std::string name_mismatch(X509* certificate, const CertificateOwner& owner);
/// Why verification failed, with the date if a certificate is outside its validity period.
std::string verification_failure(X509_STORE_CTX* verification);

}  // namespace parley::openssl
