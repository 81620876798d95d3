// SPDX-License-Identifier: Apache-2.0
//
// The database's keys and values. A key is instance, kind and number, big-endian,
// so that one instance's records lie together and in order. Every value carries a
// checksum over its key and content, so that a value never passes for another.
#pragma once

#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/ids.h"

namespace parley::rocksdb {

/// Sorts before the keys of every instance; its value names the format.
inline const std::string format_key(1, '\0');
inline constexpr std::uint64_t current_format = 2;
inline constexpr std::string_view format_value = "parley store 2";
/// What 0.1.0 wrote. Its values use Fingerprint in place of XXH3, and stay until they are trimmed.
inline constexpr std::string_view format_1_value = "parley store 1";
/// Also sorts before every instance; its value is the Summary.
inline const std::string summary_key(2, '\0');
inline constexpr std::size_t key_size = 11;

enum class Part : std::uint8_t {
  Head = 1,    ///< One: what is gone from the log's front, and the snapshot's size.
  Chunk = 2,   ///< Of the snapshot, from 0.
  Record = 3,  ///< By log index.
};

std::string key_of(InstanceId instance, Part part, std::uint64_t number);
/// The number in a key that key_of made.
std::uint64_t number_of(std::string_view key);
InstanceId instance_of(std::string_view key);

std::string seal_value(std::string_view key, ByteView content);
/// The content; nullopt if it is not what was sealed under that key.
std::optional<ByteView> open_value(std::string_view key, ByteView value);

struct Head {
  std::uint64_t trimmed = 0;  ///< Index of the last record gone from the front.
  std::uint64_t snapshot_index = 0;
  std::uint64_t chunks_count = 0;
};

Bytes encode_head(const Head& head);
std::optional<Head> decode_head(ByteView content);

/// An instance's head, and where its log ends.
struct Log {
  Head head{};
  std::uint64_t last = 0;
};

/// Every batch ends with this. RocksDB does not notice all losses, such as a missing log file or
/// a shortened manifest; the rows that are left then differ from the summary.
struct Summary {
  std::uint64_t sequence = 0;  ///< RocksDB's sequence number after the batch.
  std::uint64_t digest = 0;    ///< The sum of digest_of over all logs.
};

/// 0 for a log that was never written.
std::uint64_t digest_of(InstanceId instance, const Log& log);
Bytes encode_summary(const Summary& summary);
std::optional<Summary> decode_summary(ByteView content);

}  // namespace parley::rocksdb
