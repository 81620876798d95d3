// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/rocksdb.h"

#include <rocksdb/convenience.h>
#include <rocksdb/write_batch.h>

#include <map>

#include "core/api/marking_store.h"
#include "core/api/store_damage.h"
#include "core/base/assert.h"
#include "core/base/overloaded.h"
#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/rocksdb/inspect.h"
#include "plugins/store/rocksdb/remains.h"
#include "plugins/store/rocksdb/retrying_files.h"
#include "plugins/store/rocksdb/rows.h"
#include "plugins/store/rocksdb/scrub.h"
#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::rocksdb {
namespace {

/// Turns changes into one write batch; the logs run ahead of the database.
class BatchWriter {
 public:
  BatchWriter(InstanceId instance, Log& log, engine::WriteBatch& batch)
      : instance_(instance), log_(log), batch_(batch) {}

  void apply(const Persist& persist) {
    std::visit(overloaded{
                   [&](const Append& append) { put(Part::Record, ++log_.last, append.record); },
                   [&](const TruncateSuffix& truncate) { truncate_from(truncate.index.value); },
                   [&](const TrimPrefix& prefix) {
                     trim(prefix.index.value);
                     put_head();
                   },
                   [&](const Snapshot& snapshot) { replace_snapshot(snapshot); },
               },
               persist.change);
  }

 private:
  void put(Part part, std::uint64_t number, ByteView content) {
    const std::string key = key_of(instance_, part, number);
    check(batch_.Put(key, seal_value(key, content)));
  }
  void put_head() { put(Part::Head, 0, encode_head(log_.head)); }

  /// Drops numbers in [first, end).
  void erase(Part part, std::uint64_t first, std::uint64_t end) {
    if (first >= end) return;
    check(batch_.DeleteRange(key_of(instance_, part, first), key_of(instance_, part, end)));
  }

  void truncate_from(std::uint64_t index) {
    const std::uint64_t first = std::max(index, log_.head.trimmed + 1);
    erase(Part::Record, first, log_.last + 1);
    log_.last = std::min(log_.last, first - 1);
  }

  void trim(std::uint64_t through) {
    if (through <= log_.head.trimmed) return;
    erase(Part::Record, log_.head.trimmed + 1, std::min(through, log_.last) + 1);
    log_.head.trimmed = through;
    log_.last = std::max(log_.last, through);
  }

  void replace_snapshot(const Snapshot& snapshot) {
    erase(Part::Chunk, snapshot.chunks.size(), log_.head.chunks_count);
    for (std::size_t i = 0; i < snapshot.chunks.size(); ++i) {
      put(Part::Chunk, i, snapshot.chunks[i]);
    }
    trim(snapshot.index.value);
    log_.head.snapshot_index = snapshot.index.value;
    log_.head.chunks_count = snapshot.chunks.size();
    put_head();
  }

  /// A batch lives in memory and has no limit of its own.
  static void check(const engine::Status& status) { PARLEY_ASSERT(status.ok()); }

  InstanceId instance_;
  Log& log_;
  engine::WriteBatch& batch_;
};

class RocksDb final : public Store, public MarkingStore {
 public:
  RocksDb(std::string directory, disk::File lock, std::uint64_t segment_bytes)
      : directory_(std::move(directory)), lock_(std::move(lock)), segment_bytes_(segment_bytes) {}
  ~RocksDb() override {
    database_.db.reset();
    if (!opened_ || failed_) return;
    mark_.boot = 0;
    record_manifest(directory_, mark_);
    // If this fails, the mark is stale, as after a power failure.
    static_cast<void>(mark_file_.write_durably(mark_).ok());
  }

  /// The first call of all. `kept`: the directory's sync mark, if it has one that still applies.
  Status open(engine::Options options, const std::optional<disk::SyncMark>& kept,
              bool accept_damage) {
    if (kept) {
      // Opening replaces the log file and the manifest.
      mark_ = {.synced = kept->synced, .synced_before = kept->synced_before, .boot = kept->boot};
      if (Status done = mark_file_.open(directory_, current_format, mark_); !done) return done;
    }
    options.env = env_.get();
    defers_compactions_ = !std::exchange(options.disable_auto_compactions, true);
    database_ = open_database(options, directory_, /*read_only=*/false);
    if (!database_.db) return fail("open", database_.status);
    Survey survey = survey_rows(db());
    if (!survey.damage.empty() && !accept_damage) {
      return Error{ErrorCode::Io, directory_ + ": " + survey.damage};
    }
    logs_ = std::move(survey.logs);
    digest_ = survey.digest;
    // The format is durable before the mark exists, and the mark before the first summary.
    if (!kept) {
      engine::Status status = db().Put({}, format_key, std::string{format_value});
      if (status.ok()) status = db().FlushWAL(true);
      if (!status.ok()) return fail("open", status);
      if (Status done = mark_file_.open(directory_, current_format, mark_); !done) return done;
    }
    begin_batch();
    if (accept_damage) erase_unreadable(survey.instances);
    Status done = write_batch();
    if (done) done = sync_log();
    if (done) done = record_log_file();
    opened_ = done.ok();
    return done;
  }

  Result<Recovered> recover(InstanceId instance) override { return read(instance, false); }
  Result<Recovered> recover_as_stream(InstanceId instance) override { return read(instance, true); }

  Status append(std::span<const StoreChange> changes) override {
    if (failed_) return *failed_;
    begin_batch();
    for (const StoreChange& change : changes) {
      const auto log = logs_.find(change.instance);
      PARLEY_ASSERT(log != logs_.end());  // Recovered before written to.
      digest_ -= digest_of(change.instance, log->second);
      BatchWriter{change.instance, log->second, batch_}.apply(change.persist);
      digest_ += digest_of(change.instance, log->second);
    }
    if (batch_.Count() == 0) return {};
    if (Status written = write_batch(); !written) return written;
    // Bounds memory even if nobody ever syncs.
    if (segment_used_ >= 2 * segment_bytes_) return sync();
    return {};
  }

  void sync_mark() override { mark_file_.sync(); }

  Status sync() override {
    if (failed_) return *failed_;
    if (mark_.synced == sequence_) return {};
    const disk::RetryScope scope{retry_};
    if (Status synced = sync_log(); !synced) return synced;
    if (Status here = remember_failure(log_file_.check_in_place()); !here) return here;
    return segment_used_ < segment_bytes_ ? Status{} : next_segment();
  }

  StoreScrub begin_scrub() override {
    const bool has_batches = mark_.synced > log_file_begin_;
    return scrub_of({live_files(db()), log_file_.path(), has_batches ? mark_.synced : 0});
  }

  Result<std::string> find_missing_file() override {
    if (failed_) return *failed_;
    if (Status here = remember_failure(log_file_.check_in_place()); !here) return here.error();
    resume_compacting_if_large();
    for (const auto& [path, size] : live_files(db())) {
      std::string missing = disk::describe_if_missing(path, size);
      // A compaction may just have removed it.
      if (!missing.empty() && live_files(db()).contains(path)) return missing;
    }
    return mark_file_.find_damage();
  }

  void stop_compacting() override {
    constexpr std::uint64_t growth_min = std::uint64_t{256} << 20;
    if (compacts_from_) return;
    compacts_from_ = 2 * live_bytes() + growth_min;
    db().SetOptions({{"disable_auto_compactions", "true"}}).PermitUncheckedError();
  }

  bool on_shortage(const disk::Retry& retry) override {
    retry_ = retry;
    files_->set_retry(retry);
    begin_compactions();
    return true;
  }

  Status reclaim(std::uint64_t /*room*/) override {
    if (failed_) return *failed_;
    const disk::RetryScope scope{retry_};
    return drop_trimmed_tables();
  }

 private:
  engine::DB& db() { return *database_.db; }

  /// Opening starts no compaction, because the node cannot supply space for it yet.
  void begin_compactions() {
    if (std::exchange(defers_compactions_, false) && !compacts_from_)
      db().SetOptions({{"disable_auto_compactions", "false"}}).PermitUncheckedError();
  }

  /// Removes the tables that hold only trimmed records. A compaction might never reach them.
  Status drop_trimmed_tables() {
    std::vector<engine::LiveFileMetaData> tables;
    db().GetLiveFilesMetaData(&tables);
    for (const auto& [instance, log] : logs_) {
      const std::string first = key_of(instance, Part::Record, 0);
      const std::string end = key_of(instance, Part::Record, log.head.trimmed + 1);
      const auto is_trimmed = [&](const engine::LiveFileMetaData& table) {
        return table.level > 0 && !table.being_compacted && table.smallestkey >= first &&
               table.largestkey < end;
      };
      if (std::ranges::none_of(tables, is_trimmed)) continue;
      // Those tables may hold the deletions of rows in other tables, so the range is deleted again.
      begin_batch();
      PARLEY_ASSERT(batch_.DeleteRange(first, end).ok());
      Status done = write_batch();
      if (done) done = sync_log();
      if (done) done = record_log_file();  // No repair may drop that batch as a torn tail.
      if (!done) return done;
      const engine::Slice from{first};
      const engine::Slice to{end};
      const engine::Status status = engine::DeleteFilesInRange(&db(), db().DefaultColumnFamily(),
                                                               &from, &to, /*include_end=*/false);
      if (!status.ok()) return fail("trim", status);
    }
    return {};
  }

  std::uint64_t live_bytes() {
    std::uint64_t bytes = 0;
    for (const auto& [path, size] : live_files(db())) bytes += size;
    return bytes;
  }

  /// A compaction may read the damage, but a repair that never ends must not fill the disk.
  void resume_compacting_if_large() {
    if (!compacts_from_ || live_bytes() < *compacts_from_) return;
    compacts_from_.reset();
    db().SetOptions({{"disable_auto_compactions", "false"}}).PermitUncheckedError();
  }

  Result<Recovered> read(InstanceId instance, bool as_stream) {
    if (failed_) return *failed_;
    return read_rows(db(), instance, logs_[instance], as_stream);
  }

  void begin_batch() {
    batch_.Clear();
    // First, so that every batch says what was durable before it (wal_scan.h).
    PARLEY_ASSERT(batch_.PutLogData(slice(encode_watermark(mark_.synced))).ok());
  }

  Status write_batch() {
    sequence_ = db().GetLatestSequenceNumber() + batch_.Count() + 1;
    const Bytes summary = encode_summary({sequence_, digest_});
    engine::Status status = batch_.Put(summary_key, seal_value(summary_key, summary));
    if (status.ok()) status = db().Write({}, &batch_);
    if (!status.ok()) return fail("append", status);
    segment_used_ += batch_.GetDataSize();
    return {};
  }

  Status sync_log() {
    if (auto status = db().FlushWAL(true); !status.ok()) return fail("sync", status);
    mark_.synced_before = std::exchange(mark_.synced, sequence_);
    return remember_failure(mark_file_.write(mark_));
  }

  /// Removes the rows that a damaged store holds outside of its logs.
  void erase_unreadable(const std::set<InstanceId>& instances) {
    for (const InstanceId instance : instances) {
      const Log& log = logs_[instance];
      const auto erase = [&](Part part, std::uint64_t first, std::uint64_t end) {
        const engine::Status status =
            batch_.DeleteRange(key_of(instance, part, first), key_of(instance, part, end));
        PARLEY_ASSERT(status.ok());
      };
      if (digest_of(instance, log) == 0) erase(Part::Head, 0, 1);
      erase(Part::Chunk, log.head.chunks_count, UINT64_MAX);
      erase(Part::Record, 0, log.head.trimmed + 1);
      erase(Part::Record, log.last + 1, UINT64_MAX);
    }
  }

  /// Only here does a log file end, hence never with anything unsynced in it:
  /// a crash cannot take the end of one file and leave the beginning of the next.
  Status next_segment() {
    begin_compactions();
    if (Status dropped = drop_trimmed_tables(); !dropped) return dropped;
    engine::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;
    const engine::Status status = db().Flush(options);
    // Compactions lag behind. The next append waits for them, and its sync ends the segment.
    if (status.IsTryAgain()) return {};
    if (!status.ok()) return fail("flush", status);
    segment_used_ = 0;
    log_file_begin_ = mark_.synced;
    return record_log_file();
  }

  /// Durably records the number of the log file that is being written.
  Status record_log_file() {
    std::unique_ptr<engine::LogFile> file;
    if (auto status = db().GetCurrentWalFile(&file); !status.ok()) return fail("flush", status);
    Result<disk::File> opened =
        disk::File::open(directory_ + file->PathName(), disk::File::Mode::Read);
    if (!opened) return remember_failure(opened.error());
    log_file_ = std::move(*opened);
    mark_.newest_file = file->LogNumber();
    mark_.synced_before = mark_.synced;
    mark_.boot = disk::current_boot();
    Status done = disk::sync_directory(directory_);
    if (done) done = mark_file_.write_durably(mark_);
    return remember_failure(done);
  }

  Status remember_failure(Status status) {
    if (!status) failed_ = status.error();
    return status;
  }
  Error fail(const char* what, const engine::Status& status) {
    failed_ = Error{ErrorCode::Io, directory_ + ": " + what + " failed: " + status.ToString()};
    return *failed_;
  }

  std::string directory_;
  disk::File lock_;
  disk::Retry retry_;
  std::shared_ptr<RetryingFiles> files_ = std::make_shared<RetryingFiles>();
  std::unique_ptr<engine::Env> env_ = engine::NewCompositeEnv(files_);
  Database database_;
  std::uint64_t segment_bytes_;
  std::uint64_t segment_used_ = 0;
  std::uint64_t sequence_ = 0;  ///< After the last batch.
  std::uint64_t digest_ = 0;    ///< Of all logs, as in Summary.
  disk::SyncMark mark_;
  disk::SyncMarkFile mark_file_;
  disk::File log_file_;               ///< The one that RocksDB writes.
  std::uint64_t log_file_begin_ = 0;  ///< The last sequence number in earlier log files.
  std::map<InstanceId, Log> logs_;
  engine::WriteBatch batch_;
  bool opened_ = false;
  bool defers_compactions_ = false;
  std::optional<std::uint64_t> compacts_from_;  ///< The size that ends a pause of compactions.
  std::optional<Error> failed_;
};

Result<std::unique_ptr<Store>> open_store(const std::string& directory, const Config& config,
                                          bool accept_damage) {
  const std::uint64_t segment_bytes =
      disk::segment_size_for(directory, static_cast<std::uint64_t>(config.integer("segment_size")));
  engine::Options options = engine_options(segment_bytes);
  Result<disk::File> lock = disk::File::lock_directory(directory);
  if (!lock) return lock.error();
  Result<Inspection> found = [&]() -> Result<Inspection> {
    // 0.1.0 holds only the engine's lock.
    const DirectoryLock engine_lock{*options.env, directory};
    if (engine_lock.status().ok()) return inspect_database(directory, options, false);
    return Error{ErrorCode::Io, directory + ": expected exclusive use of the directory: " +
                                    engine_lock.status().ToString()};
  }();
  if (!found) return found.error();
  const bool damaged = found->report.condition == StoreReport::Condition::Damaged;
  if (damaged) {
    if (!accept_damage) return Error{ErrorCode::Io, found->report.detail};
    found->mark.reset();
  }
  if (damaged && !only_last_append_damaged(found->report)) {
    options.force_consistency_checks = false;
    // A compaction would fail at a damaged table, and the store with it.
    options.disable_auto_compactions = true;
    if (Status repaired = make_openable(directory, options); !repaired) return repaired.error();
  }
  auto store = std::make_unique<RocksDb>(directory, std::move(*lock), segment_bytes);
  if (Status opened = store->open(options, found->mark, damaged); !opened) return opened.error();
  return std::unique_ptr<Store>{std::move(store)};
}

}  // namespace

Result<std::unique_ptr<Store>> Factory::open(const std::filesystem::path& directory,
                                             const Config& config) const {
  return open_store(directory, config, /*accept_damage=*/false);
}

Result<std::unique_ptr<Store>> Factory::open_damaged(const std::filesystem::path& directory,
                                                     const Config& config) const {
  return open_store(directory, config, /*accept_damage=*/true);
}

std::vector<LogRemains> Factory::read_remains(const std::filesystem::path& directory,
                                              const Config& config) const {
  return remains_of(directory,
                    engine_options(static_cast<std::uint64_t>(config.integer("segment_size"))));
}

Result<StoreReport> Factory::inspect(const std::filesystem::path& directory,
                                     const Config& config) const {
  const Result<disk::File> lock = disk::File::lock_directory(directory);
  if (!lock) return lock.error();
  const auto segment_bytes = static_cast<std::uint64_t>(config.integer("segment_size"));
  Result<Inspection> found = inspect_database(directory, engine_options(segment_bytes), true);
  if (!found) return found.error();
  return std::move(found->report);
}

}  // namespace parley::rocksdb
