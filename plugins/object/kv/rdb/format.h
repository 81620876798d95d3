// SPDX-License-Identifier: Apache-2.0
//
// The constants and the checksum of the RDB format, in which Redis saves its data.
//
//   file    = header (opcode arguments | encoding key value)* 0xFF checksum
//   header  = "REDIS" version:4 digits | "VALKEY" version:3 digits
//   payload = encoding value version:u16 checksum                of DUMP and RESTORE
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/bytes.h"

namespace parley::kv::rdb {

inline constexpr std::string_view file_magic = "REDIS";
inline constexpr std::size_t checksum_size = 8;
inline constexpr std::size_t payload_version_size = 2;
inline constexpr std::size_t payload_footer_size = payload_version_size + checksum_size;
inline constexpr unsigned version_written = 10;       ///< That of Redis 7.0.
inline constexpr unsigned version_of_redis_7_2 = 11;  ///< The last that Valkey shares.
inline constexpr unsigned version_of_redis_7_4 = 12;
inline constexpr unsigned version_read_max = 14;  ///< That of Redis 8.8.
inline constexpr std::string_view valkey_magic = "VALKEY";
inline constexpr unsigned version_of_valkey_9 = 80;

enum class Encoding : std::uint8_t {
  String = 0,
  List = 1,
  Set = 2,
  SortedSetWithTextScores = 3,
  Hash = 4,
  SortedSet = 5,
  EarlyModule = 6,
  Module = 7,
  HashZipmap = 9,
  ListZiplist = 10,
  SetIntset = 11,
  SortedSetZiplist = 12,
  HashZiplist = 13,
  ListOfZiplists = 14,
  Stream1 = 15,
  HashListpack = 16,
  SortedSetListpack = 17,
  ListOfListpacks = 18,
  Stream2 = 19,  ///< Adds the counters from which the lag of a group is computed.
  SetListpack = 20,
  Stream3 = 21,                 ///< Adds the time at which each consumer was last active.
  EarlyHashWithDeadlines = 22,  ///< Valkey gives this number to its own form of such a hash.
  EarlyHashListpackWithDeadlines = 23,
  HashWithDeadlines = 24,
  HashListpackWithDeadlines = 25,
  Stream4 = 26,  ///< Adds the IDs by which XADD IDMP finds duplicates.
  Stream5 = 27,  ///< Adds the pending entries that XNACK has released.
  Array = 28,
};

enum class Opcode : std::uint8_t {
  KeyMetadataOrSlotImport = 243,  ///< In Redis and in Valkey.
  SlotSizes = 244,
  Function = 245,
  EarlyFunction = 246,
  ModuleData = 247,
  IdleTime = 248,
  Frequency = 249,
  Auxiliary = 250,
  DatabaseSizes = 251,
  DeadlineMilliseconds = 252,
  DeadlineSeconds = 253,
  Database = 254,
  End = 255,
};

// The kinds of node in a ListOfListpacks.
inline constexpr std::uint64_t node_is_one_element = 1;
inline constexpr std::uint64_t node_is_packed = 2;

// The flags of a stream entry in a listpack.
inline constexpr std::int64_t entry_is_deleted = 1;
inline constexpr std::int64_t entry_has_master_fields = 2;

/// Continues a CRC-64 with the Jones polynomial. It starts at 0.
std::uint64_t crc64(std::uint64_t crc, ByteView bytes);

/// A listpack element ends with its size, by which Redis walks backwards. For the sizes 2^14 - 1,
/// 2^21 - 1 and 2^28 - 1, that field has a leading zero byte before Redis 8.8 and Valkey 9.1. A
/// server aborts when it meets the other form.
enum class BackLengths : std::uint8_t { Wide, Narrow };
inline constexpr std::size_t ambiguous_element_size_min = 16'383;

inline std::size_t back_length_size(std::uint64_t element_size, BackLengths form) {
  if (form == BackLengths::Wide && element_size >= ambiguous_element_size_min) ++element_size;
  std::size_t size = 1;
  while ((element_size >>= 7) > 0) ++size;
  return size;
}

inline bool has_two_back_lengths(std::uint64_t element_size) {
  return back_length_size(element_size, BackLengths::Wide) !=
         back_length_size(element_size, BackLengths::Narrow);
}

/// The byte at `index` of a back-length that has `size` bytes.
inline std::uint8_t back_length_byte(std::uint64_t element_size, std::size_t size,
                                     std::size_t index) {
  return static_cast<std::uint8_t>((element_size >> 7 * (size - 1 - index) & 0x7F) |
                                   (index == 0 ? 0 : 0x80));
}

}  // namespace parley::kv::rdb
