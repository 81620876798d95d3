// SPDX-License-Identifier: Apache-2.0
//
// The file `synced` in a store's directory: how far the store was synced, and which files it
// had. It may be stale after a power failure, but it is never ahead of the data. See README.md.
//
//   file = slot slot
//   slot = format:u64 serial:u64 SyncMark's fields:u64... zeros checksum:u64     (512 bytes)
#pragma once

#include <mutex>
#include <optional>

#include "plugins/store/disk/file.h"

namespace parley::disk {

inline constexpr const char* sync_mark_name = "synced";

struct SyncMark {
  std::uint64_t synced = 0;         ///< The last synced append, in the store's own numbers.
  std::uint64_t synced_before = 0;  ///< The same, one sync earlier.
  /// Files by number. Each store documents which ones it records.
  std::uint64_t oldest_file = 0;
  std::uint64_t newest_file = 0;
  std::uint64_t file_size = 0;
  std::uint64_t file_identity = 0;
  /// current_boot() while the store is open; 0 after a clean close.
  std::uint64_t boot = 0;
  /// Not stored. The other slot is damaged in a way that no crash explains, and it may have
  /// recorded later syncs. No bad tail then counts as torn.
  bool has_lost_successor = false;

  /// Whether the machine has restarted since the store was open, so that later syncs may be
  /// missing from the mark.
  bool may_be_stale() const;
  /// Whether nothing after `synced` can have been acknowledged.
  bool is_exact() const { return !may_be_stale() && !has_lost_successor; }
};

/// Identifies this start of the operating system. Never 0.
std::uint64_t current_boot();

/// Reads the mark of a directory, and adds to `report` what is wrong with it. Returns nullopt if
/// it is damaged, or missing, which is no finding. A mark of another format is an error.
Result<std::optional<SyncMark>> read_sync_mark(const std::filesystem::path& directory,
                                               std::uint64_t format, StoreReport& report);

/// One thread at a time may use it, and a second one may call `sync`. Writes go to one slot until
/// that slot is synced, so that the other one is durable and unchanged whenever the power fails.
class SyncMarkFile {
 public:
  /// Writes `mark` durably. Creates the file, or replaces one that has no valid slot.
  Status open(const std::filesystem::path& directory, std::uint64_t format, const SyncMark& mark);
  bool is_open() const { return file_.is_open(); }
  /// Writes the mark so that it survives the end of the process.
  Status write(const SyncMark& mark);
  /// Makes the last write durable. If that fails, the next write fails.
  void sync();
  /// Writes and syncs one slot after the other.
  Status write_durably(const SyncMark& mark);
  /// What is wrong with the open file; empty if it is in place and both slots are valid.
  std::string find_damage();

 private:
  using Lock = std::unique_lock<std::mutex>;
  Status write_slot(const SyncMark& mark);
  /// Releases the lock while it waits for the disk.
  Status sync_slot(Lock& lock);

  File file_;
  std::uint64_t format_ = 0;
  Bytes slot_;
  std::mutex mutex_;          ///< For the writes to the file, and the members below.
  std::uint64_t serial_ = 0;  ///< Of the slot written last; its lowest bit is the slot's place.
  std::uint64_t durable_serial_ = 0;
  Status background_status_;
};

}  // namespace parley::disk
