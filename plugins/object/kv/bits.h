// SPDX-License-Identifier: Apache-2.0
//
// Strings as arrays of bits. Bit 0 is the most significant bit of the first byte.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "plugins/object/kv/arguments.h"

namespace parley::kv {

/// Bits past the end are 0.
inline bool bit_at(std::string_view bytes, std::uint64_t offset) {
  return offset / 8 < bytes.size() && (bytes[offset / 8] & (0x80 >> offset % 8)) != 0;
}

inline void set_bit_at(std::span<char> bytes, std::uint64_t offset, bool bit) {
  const int mask = 0x80 >> offset % 8;
  char& byte = bytes[offset / 8];
  byte = static_cast<char>(bit ? byte | mask : byte & ~mask);
}

/// An offset in the range that Redis accepts, given in units of `unit` bits.
inline std::optional<std::uint64_t> parse_bit_offset(std::string_view word,
                                                     std::uint64_t unit = 1) {
  constexpr std::uint64_t offset_max = UINT32_MAX;
  const auto count = static_cast<std::uint64_t>(parse_integer(word).value_or(-1));
  return count <= offset_max / unit ? std::optional{count * unit} : std::nullopt;
}

inline CommandReply bad_bit_offset() {
  return error("bit offset is not an integer or out of range");
}

}  // namespace parley::kv
