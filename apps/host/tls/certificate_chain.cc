// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/certificate_chain.h"

#include <algorithm>

#include "apps/host/tls/certificates.h"

namespace parley {

std::string BundledCertificate::invalid_at(std::int64_t now) const {
  if (now >= expiry) return "expired on " + utc_text(expiry);
  if (now < valid_from) return "is not valid before " + utc_text(valid_from);
  return {};
}

std::int64_t chain_expiry(std::span<const BundledCertificate> bundle) {
  const BundledCertificate* last = &bundle.front();
  std::int64_t expiry = last->expiry;
  // The length is bounded because two CAs may have certified each other.
  for (std::size_t length = 1; length < bundle.size() && last->subject != last->issuer; ++length) {
    const BundledCertificate* next = nullptr;
    for (const BundledCertificate& one : bundle) {
      if (one.subject != last->issuer || one.expiry <= bundle.front().valid_from) continue;
      if (next == nullptr || one.expiry > next->expiry) next = &one;
    }
    if (next == nullptr) break;
    last = next;
    expiry = std::min(expiry, last->expiry);
  }
  return expiry;
}

}  // namespace parley
