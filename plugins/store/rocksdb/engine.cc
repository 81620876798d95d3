// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/engine.h"

#include <rocksdb/cache.h>
#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>
#include <rocksdb/sst_partitioner.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstring>

#include "core/base/codec.h"
#include "plugins/store/disk/shortage.h"
#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::rocksdb {
namespace {

/// The engine's own log would be a file on the same disk: when that is full, its
/// second failed line aborts the process. What matters comes back as a status.
class NoLog final : public engine::Logger {
 public:
  using engine::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

/// Makes a failed flush or compaction fail every later write. RocksDB would instead wait for disk
/// space by itself, and block a stalled write meanwhile without telling the node.
class FinalErrors final : public engine::EventListener {
 public:
  void OnBackgroundError(engine::BackgroundErrorReason, engine::Status* error) override {
    constexpr auto fatal = engine::Status::Severity::kFatalError;
    *error = engine::Status{*error, std::max(error->severity(), fatal)};
  }
  void OnErrorRecoveryBegin(engine::BackgroundErrorReason, engine::Status, bool* recover) override {
    *recover = false;
  }
};

/// Stops the replay of a log file at a gap in its sequence numbers. RocksDB skips a zeroed block
/// and goes on, which would keep a later unsynced batch without the one before it.
class StopAtGap final : public engine::WalFilter {
 public:
  const char* Name() const override { return "parley.stop_at_gap"; }
  WalProcessingOption LogRecordFound(unsigned long long file, const std::string&,
                                     const engine::WriteBatch& batch, engine::WriteBatch*,
                                     bool*) override {
    const std::uint64_t sequence = Reader{view_of(batch.Data())}.u64();
    if (file == file_ && sequence != expected_) return WalProcessingOption::kStopReplay;
    // Recovery begins a file with an empty batch, whose number says nothing about the next.
    file_ = batch.Count() == 0 ? 0 : file;
    expected_ = sequence + batch.Count();
    return WalProcessingOption::kContinueProcessing;
  }

 private:
  unsigned long long file_ = 0;
  std::uint64_t expected_ = 0;
};

/// A log file or manifest, which RocksDB reads in whole blocks.
class GuardedLog final : public engine::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  engine::IOStatus Read(std::size_t size, const engine::IOOptions& options, engine::Slice* result,
                        char* scratch, engine::IODebugContext* debug) override {
    engine::IOStatus status = target()->Read(size, options, result, scratch, debug);
    if (!status.ok() || result->empty()) return status;
    std::memmove(scratch, result->data(), result->size());
    *result = {scratch, result->size()};
    invalidate_foreign_types({reinterpret_cast<std::uint8_t*>(scratch), result->size()}, offset_);
    offset_ += result->size();
    return status;
  }

 private:
  std::uint64_t offset_ = 0;
};

/// RocksDB loops forever if one flipped bit gives a record the type of a recycled log's record.
/// Through this file system, it finds a wrong checksum there instead.
class GuardedFiles final : public engine::FileSystemWrapper {
 public:
  GuardedFiles() : FileSystemWrapper(engine::FileSystem::Default()) {}

  const char* Name() const override { return "parley.guarded_files"; }
  engine::IOStatus NewSequentialFile(const std::string& path, const engine::FileOptions& options,
                                     std::unique_ptr<engine::FSSequentialFile>* file,
                                     engine::IODebugContext* debug) override {
    engine::IOStatus status = target()->NewSequentialFile(path, options, file, debug);
    const std::string name = std::filesystem::path{path}.filename();
    if (status.ok() && (name.ends_with(".log") || name.starts_with("MANIFEST-")))
      *file = std::make_unique<GuardedLog>(std::move(*file));
    return status;
  }
};

}  // namespace

engine::Env& engine_environment() {
  if constexpr (ROCKSDB_MAJOR < 8) return *engine::Env::Default();  // It has no such loop.
  static engine::Env& guarded =
      *engine::NewCompositeEnv(std::make_shared<GuardedFiles>()).release();
  return guarded;
}

engine::Options engine_options(std::uint64_t segment_bytes) {
  engine::Options options;
  options.env = &engine_environment();
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.listeners.push_back(std::make_shared<FinalErrors>());
  options.info_log = std::make_shared<NoLog>();
  options.info_log_level = engine::FATAL_LEVEL;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.max_background_jobs = 2;
  options.max_open_files = static_cast<int>(disk::open_files_allowed(64));
  // An append stays in the process; sync is one write and one fdatasync.
  options.manual_wal_flush = true;
  options.wal_recovery_mode = engine::WALRecoveryMode::kPointInTimeRecovery;
  options.avoid_flush_during_recovery =
      false;  // What recovery kept must not depend on the old log.
  options.allow_concurrent_memtable_write = false;
  // Never full by itself: segments end where the store says (next_segment).
  options.write_buffer_size = 8 * segment_bytes;
  options.max_write_buffer_number = 4;
  // Below level 0, a table holds a short run of one log's records, so that a trim frees whole
  // tables and no compaction needs more than a few segments of space.
  options.sst_partitioner_factory = engine::NewSstPartitionerFixedPrefixFactory(3);
  options.target_file_size_base = segment_bytes;
  options.max_bytes_for_level_base = 2 * segment_bytes;
  options.max_compaction_bytes = 8 * segment_bytes;
  // A single batch may be several times as large as a small segment.
  const bool is_small = segment_bytes < (std::uint64_t{4} << 20);
  options.level0_file_num_compaction_trigger = is_small ? 2 : 4;
  options.level0_slowdown_writes_trigger = options.level0_stop_writes_trigger = is_small ? 4 : 12;
  options.max_manifest_file_size = std::max<std::uint64_t>(segment_bytes, 512 << 10);
  options.compression = engine::kNoCompression;
  engine::BlockBasedTableOptions table;
  table.block_cache = engine::NewLRUCache(1 << 20);
  options.table_factory.reset(engine::NewBlockBasedTableFactory(table));
  return options;
}

bool is_about_the_machine(const engine::Status& status) {
  const std::string text = status.ToString();
  for (const char* cause : {"Permission denied", "Too many open files", "Cannot allocate memory"}) {
    if (text.contains(cause)) return true;
  }
  return false;
}

Database open_database(engine::Options options, const std::string& directory, bool read_only) {
  Database opened;
  opened.filter = std::make_shared<StopAtGap>();
  options.wal_filter = opened.filter.get();
  options.create_if_missing = !read_only;
  const auto open = [&](auto* db) {
    return read_only ? engine::DB::OpenForReadOnly(options, directory, db)
                     : engine::DB::Open(options, directory, db);
  };
#if ROCKSDB_MAJOR >= 10  // RocksDB 10 deprecates the raw pointer, and 11 removes it.
  opened.status = open(&opened.db);
#else
  engine::DB* raw = nullptr;
  opened.status = open(&raw);
  opened.db.reset(raw);
#endif
  return opened;
}

}  // namespace parley::rocksdb
