// SPDX-License-Identifier: Apache-2.0
//
// The checksum of everything that the durable stores write: 64-bit XXH3 with a seed.
#pragma once

#include <cstdint>
#include <memory>

#include "core/base/bytes.h"

struct XXH3_state_s;

namespace parley::disk {

std::uint64_t checksum(ByteView bytes, std::uint64_t seed);

/// The same checksum, of bytes that come in pieces.
class RunningChecksum {
 public:
  explicit RunningChecksum(std::uint64_t seed);
  void add(ByteView piece);
  std::uint64_t value() const;

 private:
  std::unique_ptr<XXH3_state_s, void (*)(XXH3_state_s*)> state_;
};

}  // namespace parley::disk
