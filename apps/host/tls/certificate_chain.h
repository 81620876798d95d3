// SPDX-License-Identifier: Apache-2.0
//
// The dates of a certificate bundle that a server presents. A bundle may hold spare certificates,
// such as an old cross-certificate of its CA. The server does not know which CAs its clients trust,
// so only the first certificate is certain to be needed. No signature is verified here.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace parley {

/// Times are in seconds since 1970.
struct BundledCertificate {
  std::string subject;
  std::string issuer;
  std::int64_t valid_from = 0;
  std::int64_t expiry = 0;

  /// Why the certificate is not valid at that time. Empty if it is.
  std::string invalid_at(std::int64_t now) const;
};

/// The earliest expiry on the path from the first certificate through its issuers. Of several
/// certificates of one issuer, the path takes the one that expires last. It takes none that had
/// expired before the first one became valid. Precondition: the bundle is not empty.
std::int64_t chain_expiry(std::span<const BundledCertificate> bundle);

}  // namespace parley
