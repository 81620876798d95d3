// SPDX-License-Identifier: Apache-2.0
//
// Reads RocksDB's write-ahead log files without RocksDB, to tell a torn tail
// from lost data. The engine's own recovery cuts the log at the first damage and
// goes on; whether what it cuts was ever promised to anybody it cannot know.
// Every batch of this store begins with the sequence number up to which the log
// was synced before it. If that number, in any intact batch, is beyond what
// recovery would keep, synced data is gone.
//
// Format: RocksDB's log_format.h, not recycled, not compressed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "plugins/store/disk/file.h"

namespace parley::rocksdb {

/// The first place where a log is not what was written.
struct WalDamage {
  std::filesystem::path file;
  std::uint64_t offset = 0;
  bool was_written_whole = false;  ///< No interrupted write explains it.
  std::uint64_t batch_offset = 0;  ///< The end of the last whole batch before it.
};

struct WalScan {
  std::optional<WalDamage> damage{};
  /// The highest sequence number that some intact batch says was synced.
  std::uint64_t synced_through = 0;
  bool ends_in_zeros = false;    ///< The last file does. RocksDB writes none there.
  std::uint64_t intact_end = 0;  ///< The offset after the last intact fragment.
  /// The offset after the last whole batch of the last file. `on_batch` finds the one before.
  std::uint64_t batches_end = 0;
  /// No interrupted write explains what follows the last whole batch.
  bool ends_in_damage = false;
  /// If set, it is called with every whole batch, also after damage.
  std::function<void(ByteView batch)> on_batch{};
};

/// What a batch's first entry, its log data, holds.
Bytes encode_watermark(std::uint64_t synced_through);

/// Effect: adds what the log in `content`, read from `file`, says.
void scan_wal(const std::filesystem::path& file, ByteView content, WalScan& scan);

/// The same for an open file. It stops after a block for whose size `pace` returns false.
Status scan_wal(const disk::File& file, WalScan& scan,
                const std::function<bool(std::uint64_t)>& pace);

/// The sequence numbers of a batch: the first one, and the one after its last.
std::pair<std::uint64_t, std::uint64_t> sequences_of(ByteView batch);

/// Scans all log files of `directory`, oldest first. Fails only if one cannot be read.
Result<WalScan> scan_wal_files(const std::filesystem::path& directory, WalScan scan = {});

/// Gives each fragment whose type this store never writes a type that RocksDB does not know.
/// `content` was read at `offset` of its file, and stays unchanged unless a block begins there.
void invalidate_foreign_types(std::span<std::uint8_t> content, std::uint64_t offset);

}  // namespace parley::rocksdb
