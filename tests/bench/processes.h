// SPDX-License-Identifier: Apache-2.0
//
// What benchmarks with several nodes of their own making need: free addresses, keys,
// and processes that end with this one, however it ends.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/kernel/node.h"
#include "tests/support/child.h"

namespace parley::bench {

/// Loopback addresses that stay reserved until this program ends.
std::vector<std::string> free_addresses(std::size_t count);

/// One secret for all pairs: this measures, it does not protect.
class OneSecret final : public Keys, private KeyRing {
 public:
  const KeyRing& ring(std::uint8_t) const override { return *this; }

 private:
  ByteView pair_secret(PrincipalId) const override { return secret_; }
  ByteView private_key() const override { return {}; }
  ByteView public_key(PrincipalId) const override { return {}; }

  Bytes secret_ = Bytes(32, 7);
};

using ChildProcess = support::Child;

}  // namespace parley::bench
