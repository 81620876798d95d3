// SPDX-License-Identifier: Apache-2.0
//
// The `detail` of the Note that a transition leaves when it fires: exactly which binding it
// was, what its body was told and a digest of what it did, so that a trace is validated by going
// through it, without a search.
#pragma once

#include <optional>
#include <vector>

#include "core/base/codec.h"
#include "core/base/digest.h"

namespace parley {

struct FiredDetail {
  struct Clause {
    std::uint64_t record = 0;  ///< fingerprint() of its bytes, or of an event's arguments.
    PrincipalSet issuers{};
    friend bool operator==(const Clause&, const Clause&) = default;
  };
  std::vector<Clause> clauses{};
  std::vector<std::uint64_t> choices{};  ///< Positions that CHOOSE took, in their order.
  std::vector<Bytes> externals{};        ///< What EXTERNAL functions answered, likewise.
  std::uint64_t deeds = 0;               ///< Deeds::sum
  friend bool operator==(const FiredDetail&, const FiredDetail&) = default;
};

void write(Writer& out, const FiredDetail& detail);
/// nullopt: malformed.
std::optional<FiredDetail> decode_fired_detail(ByteView bytes);

}  // namespace parley
