// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "plugins/object/kv/rdb/format.h"

namespace parley::kv::rdb {
namespace {

constexpr std::uint64_t reflected_polynomial = 0x95AC9329AC4BC9B5;

/// Row n has the remainder of each byte followed by n zero bytes, so that a step takes 8 bytes.
constexpr auto remainders = [] {
  std::array<std::array<std::uint64_t, 256>, 8> rows{};
  for (std::size_t byte = 0; byte < 256; ++byte) {
    std::uint64_t crc = byte;
    for (auto& row : rows) {
      for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ (crc & 1) * reflected_polynomial;
      row[byte] = crc;
    }
  }
  return rows;
}();

}  // namespace

std::uint64_t crc64(std::uint64_t crc, ByteView bytes) {
  const std::uint8_t* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 8; left -= 8, at += 8) {
    std::uint64_t next = 0;
    for (std::size_t i = 0; i < 8; ++i) next ^= remainders[7 - i][(crc >> 8 * i ^ at[i]) & 0xFF];
    crc = next;
  }
  for (; left > 0; --left, ++at) crc = crc >> 8 ^ remainders[0][(crc ^ *at) & 0xFF];
  return crc;
}

}  // namespace parley::kv::rdb
