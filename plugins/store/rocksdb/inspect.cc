// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/inspect.h"

#include <algorithm>
#include <cstdlib>

#include "core/api/store_damage.h"
#include "plugins/store/disk/checksum.h"
#include "plugins/store/rocksdb/rows.h"
#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::rocksdb {
namespace {

namespace fs = std::filesystem;
using Condition = StoreReport::Condition;

constexpr std::string_view manifest_prefix = "MANIFEST-";

/// Empty if the file cannot be read.
Bytes content_of(const fs::path& path) {
  const Result<disk::File> file = disk::File::open(path, disk::File::Mode::Read);
  Result<Bytes> content = file ? file->read_all() : Result<Bytes>{file.error()};
  return content ? std::move(*content) : Bytes{};
}

class Inspector {
 public:
  Inspector(fs::path directory, std::vector<fs::path> files)
      : directory_(std::move(directory)), files_(std::move(files)) {}

  Result<Inspection> run(const engine::Options& options, bool verify_tables) {
    found_.report = disk::intact_report(files_);
    const auto mark = disk::read_sync_mark(directory_, current_format, found_.report);
    if (!mark) return mark.error();
    found_.mark = *mark;
    if (!check_files()) return found_;
    const Result<WalScan> wal = scan_wal_files(directory_);
    if (!wal) return wal.error();
    const Database opened = open_database(options, directory_, /*read_only=*/true);
    engine::Status status = opened.status;
    if (status.ok() && verify_tables) status = opened.db->VerifyChecksum();
    if (!status.ok()) {
      const std::string text = directory_.string() + ": " + status.ToString();
      if (is_about_the_machine(status)) return Error{ErrorCode::Io, text};
      damaged(text);
      return found_;
    }
    if (Status ours = check_format(*opened.db, *wal); !ours) return ours.error();
    const std::optional<Summary> summary = check_rows(*opened.db);
    check_manifest();
    check_end(*wal, summary ? summary->sequence : opened.db->GetLatestSequenceNumber());
    return found_;
  }

 private:
  void damaged(std::string detail) {
    disk::add_finding(found_.report, Condition::Damaged, std::move(detail));
  }
  void missing(const fs::path& name) {
    damaged((directory_ / name).string() + ": the file is missing");
  }

  /// Returns whether there is a database to open.
  bool check_files() {
    bool current = false;
    bool tables = false;
    for (const fs::path& file : files_) {
      current = current || file.filename() == "CURRENT";
      tables = tables || file.extension() == ".sst";
      if (file.extension() != ".log") continue;
      const std::uint64_t number = std::strtoull(file.filename().c_str(), nullptr, 10);
      if (number > newest_log_number_) newest_log_ = file;
      newest_log_number_ = std::max(newest_log_number_, number);
    }
    // RocksDB creates CURRENT before any log file or table.
    if (!current && (found_.mark || tables || newest_log_number_ > 0)) missing("CURRENT");
    if (found_.mark ? newest_log_number_ < found_.mark->newest_file
                    : tables && newest_log_number_ == 0) {
      damaged(directory_.string() + ": the newest log file is missing");
    }
    return current;
  }

  /// Refuses a later format, and a database of another program.
  Status check_format(engine::DB& db, const WalScan& wal) {
    std::string format;
    const engine::Status status = db.Get({}, format_key, &format);
    if (status.ok()) {
      if (format == format_value || format == format_1_value) return {};
      return Error{ErrorCode::Configuration, directory_.string() + ": expected format '" +
                                                 std::string{format_value} + "', found '" + format +
                                                 "'"};
    }
    if (!status.IsNotFound() || found_.mark) {
      if (!wal.damage) damaged(directory_.string() + ": the oldest entries are missing");
      return {};
    }
    const std::unique_ptr<engine::Iterator> row{db.NewIterator({})};
    row->SeekToFirst();
    if (!row->Valid() || wal.synced_through > 0) return {};
    return Error{
        ErrorCode::Configuration,
        directory_.string() + ": expected a store of Parley, found another RocksDB database"};
  }

  std::optional<Summary> check_rows(engine::DB& db) {
    const Survey survey = survey_rows(db);
    if (!survey.damage.empty()) damaged(directory_.string() + ": " + survey.damage);
    std::string value;
    if (db.Get({}, summary_key, &value).IsNotFound()) return std::nullopt;
    const std::optional<ByteView> content = open_value(summary_key, view_of(value));
    const std::optional<Summary> summary = content ? decode_summary(*content) : std::nullopt;
    if (!summary || summary->digest != survey.digest) {
      damaged(directory_.string() + ": entries are missing: the logs differ from their summary");
    }
    if (!found_.mark) missing(disk::sync_mark_name);
    return summary;
  }

  /// 0.1.0 and RocksDB's tools may start a new manifest, so only the same one is compared.
  void check_manifest() {
    if (!found_.mark) return;
    disk::SyncMark now;
    record_manifest(directory_, now);
    if (now.oldest_file == found_.mark->oldest_file &&
        now.file_identity != found_.mark->file_identity) {
      damaged(directory_.string() + ": the MANIFEST has changed since the store was closed");
    }
  }

  /// `kept`: the sequence number up to which opening the database recovers it.
  void check_end(const WalScan& wal, std::uint64_t kept) {
    const disk::SyncMark mark = found_.mark.value_or(disk::SyncMark{});
    const std::string file = (wal.damage ? wal.damage->file : newest_log_).string();
    const std::string what =
        wal.damage ? "damage at byte " + std::to_string(wal.damage->offset) : "its end";
    const std::uint64_t synced = std::max(wal.synced_through, mark.synced);
    if (kept < synced) {
      const bool only_last =
          kept >= std::max(wal.synced_through, mark.synced_before) && mark.is_exact();
      damaged(file + ": expected an intact log, found " + what +
              " before data that was synced (entry " + std::to_string(synced) +
              ", recoverable up to " + std::to_string(kept) + ")" +
              std::string{only_last ? last_append_remark : ""});
    } else if (wal.damage && wal.damage->was_written_whole) {
      damaged(file + ": expected an intact log, found " + what +
              " in an append that was complete, and may have been synced");
    } else if (mark.has_lost_successor && (wal.damage || wal.ends_in_zeros)) {
      damaged(file + ": expected an intact log, found " + what +
              ", and the record of the last sync is damaged too");
    } else if (wal.damage) {
      disk::add_torn_tail(found_.report, wal.damage->file, wal.damage->batch_offset);
    } else if (mark.may_be_stale() && wal.ends_in_zeros) {
      // The file's size is synced with each batch, so it serves as the end marker.
      disk::add_finding(found_.report, Condition::TornTail,
                        file + ": the last append is incomplete: the file ends in zeros");
    }
  }

  fs::path directory_;
  std::vector<fs::path> files_;
  fs::path newest_log_;
  std::uint64_t newest_log_number_ = 0;
  Inspection found_;
};

/// Whether RocksDB can open the database, and knows every table in the directory.
bool manifest_is_usable(const fs::path& directory, const std::vector<fs::path>& files,
                        const engine::Options& options) {
  const Database opened = open_database(options, directory, /*read_only=*/true);
  if (!opened.db) return false;
  std::vector<engine::LiveFileMetaData> live;
  opened.db->GetLiveFilesMetaData(&live);
  return std::ssize(live) == std::count_if(files.begin(), files.end(), [](const fs::path& file) {
           return file.extension() == ".sst";
         });
}

}  // namespace

Result<Inspection> inspect_database(const fs::path& directory, const engine::Options& options,
                                    bool from_disk) {
  Result<std::vector<fs::path>> files = disk::list_files(directory);
  if (!files) return files.error();
  for (const fs::path& path : *files) {
    // Closing a descriptor of the lock file would release the process's lock on it.
    if (path.filename() == "LOCK") continue;
    const Result<disk::File> file = disk::File::open(path, disk::File::Mode::Read);
    if (!file) return file.error();
    if (from_disk) file->drop_cached_pages();
  }
  return Inspector{directory, std::move(*files)}.run(options, from_disk);
}

void record_manifest(const fs::path& directory, disk::SyncMark& mark) {
  const std::string current{text_of(content_of(directory / "CURRENT"))};
  if (!current.starts_with(manifest_prefix)) return;
  const Bytes manifest = content_of(directory / current.substr(0, current.find('\n')));
  if (manifest.empty()) return;
  mark.oldest_file = std::strtoull(current.c_str() + manifest_prefix.size(), nullptr, 10);
  mark.file_identity = disk::checksum(manifest, 0);
}

Status make_openable(const fs::path& directory, const engine::Options& options) {
  const Result<std::vector<fs::path>> files = disk::list_files(directory);
  if (!files) return files.error();
  const Result<WalScan> wal = scan_wal_files(directory);
  if (!wal) return wal.error();
  for (const fs::path& path : *files) {
    if (!wal->damage || path.extension() != ".log" || path < wal->damage->file) continue;
    Result<disk::File> file = disk::File::open(path, disk::File::Mode::Write);
    if (!file) return file.error();
    if (Status cut = file->truncate(path == wal->damage->file ? wal->damage->offset : 0); !cut) {
      return cut;
    }
  }
  const bool holds_data = std::any_of(files->begin(), files->end(), [](const fs::path& file) {
    return file.extension() == ".log" || file.extension() == ".sst";
  });
  if (!holds_data) return disk::remove_file(directory / "CURRENT");
  if (manifest_is_usable(directory, *files, options)) return {};
  const engine::Status status = engine::RepairDB(directory, options);
  std::error_code ignored;
  fs::remove_all(directory / "lost", ignored);
  if (status.ok()) return {};
  return Error{ErrorCode::Io, directory.string() + ": repair failed: " + status.ToString()};
}

}  // namespace parley::rocksdb
