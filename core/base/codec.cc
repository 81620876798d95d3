// SPDX-License-Identifier: Apache-2.0
#include "core/base/codec.h"

namespace parley {

std::uint64_t Reader::long_varint() {
  const std::size_t size_max = std::min<std::size_t>(in_.size(), 10);
  std::uint64_t value = 0;
#pragma GCC unroll 10
  for (std::size_t i = 0; i < size_max; ++i) {
    const std::uint64_t byte = in_[i];
    value |= (byte & 0x7F) << (7 * i);
    if (byte >= 0x80) continue;
    if (i == 9 && byte > 1) break;  // More than 64 bits.
    if (i > 0 && byte == 0) break;  // Not the shortest form.
    in_ = in_.subspan(i + 1);
    return value;
  }
  fail();
  return 0;
}

PrincipalSet Reader::principals(std::uint32_t bound) {
  PrincipalSet set;
  std::uint64_t next = 0;
  for (std::uint64_t left = varint(); left > 0 && ok(); --left) {
    const std::uint64_t gap = varint();
    if (!ok() || gap >= bound || next + gap >= bound) {
      fail();
      return {};
    }
    set.insert(PrincipalId{static_cast<std::uint32_t>(next + gap)});
    next += gap + 1;
  }
  return ok() ? set : PrincipalSet{};
}

}  // namespace parley
