// SPDX-License-Identifier: Apache-2.0
//
// Creates a deployment's certificate authority (CA) and the certificates of its nodes, as PEM text.
// Keys are ECDSA P-256. A node's certificate contains the node's name and no address, so the node
// can move to another machine. Nothing here reads or writes a file.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

/// The content of a PEM file, and the file's name for error messages.
struct PemFile {
  std::string name;
  std::string_view text;
};

/// A certificate identifies its owner if it contains either of these names.
struct CertificateOwner {
  std::string name;
  std::string host{};  ///< A DNS name or an IP address. Empty: only `name` is accepted.
};

struct IssuedCertificate {
  std::string certificate;
  std::string key;
};

inline constexpr std::chrono::days authority_lifetime{3650};
inline constexpr std::chrono::days certificate_lifetime{1825};

/// Returns a self-signed CA with a unique subject.
Result<IssuedCertificate> make_authority(const std::string& deployment);

/// Returns a new key and a certificate for both ends of a link. The issuer is the certificate in
/// `authorities` that belongs to `authority_key`.
Result<IssuedCertificate> issue_certificate(const PemFile& authorities,
                                            const PemFile& authority_key, const std::string& node,
                                            std::chrono::seconds lifetime = certificate_lifetime);

/// Returns the certificate in `authorities` that belongs to `authority_key`.
Result<std::string> signing_authority(const PemFile& authorities, const PemFile& authority_key);

struct CertificateSummary {
  std::string fingerprint;  ///< The first half of the SHA-256 digest.
  std::int64_t expiry = 0;  ///< Seconds since 1970.
};

/// Describes the last certificate of a CA file, or the first one of a chain.
Result<CertificateSummary> summarize_certificate(const PemFile& file, bool last);

/// Formats seconds since 1970 as "2030-01-31 12:00:00 UTC".
std::string utc_text(std::int64_t unix_time);

}  // namespace parley
