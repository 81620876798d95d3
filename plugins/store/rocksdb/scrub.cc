// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/scrub.h"

#include <rocksdb/convenience.h>
#include <rocksdb/table.h>

#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::rocksdb {
namespace {

using Pace = std::function<bool(std::uint64_t)>;

bool is_manifest(const std::filesystem::path& path) {
  return path.filename().string().starts_with("MANIFEST-");
}

/// Reads a file in the log format until `is_complete`. RocksDB may be appending beyond that point.
std::string scrub_log(const disk::File& file, WalScan& scan,
                      const std::function<bool()>& is_complete, const Pace& pace) {
  bool goes_on = true;
  const Status read = scan_wal(file, scan, [&](std::uint64_t size) {
    goes_on = pace(size);
    return goes_on && !scan.damage && !is_complete();
  });
  if (!read) return read.error().message;
  if (!goes_on || is_complete()) return {};
  return file.path().string() + ": expected an intact log, found damage at byte " +
         std::to_string(scan.damage ? scan.damage->offset : scan.intact_end);
}

std::string scrub_batches(const disk::File& file, std::uint64_t synced, const Pace& pace) {
  bool complete = synced == 0;
  WalScan scan;
  scan.on_batch = [&](ByteView batch) {
    complete = complete || (!scan.damage && sequences_of(batch).second > synced);
  };
  return scrub_log(
      file, scan, [&] { return complete; }, pace);
}

std::string scrub_manifest(const disk::File& file, std::uint64_t size, const Pace& pace) {
  WalScan scan;
  const auto is_complete = [&] {
    return (scan.damage ? scan.damage->offset : scan.intact_end) >= size;
  };
  return scrub_log(file, scan, is_complete, pace);
}

std::string scrub_current(disk::File& file) {
  const Result<Bytes> content = file.read_all();
  if (!content) return content.error().message;
  const std::string_view line = text_of(*content);
  const std::filesystem::path named = file.path().parent_path() / line.substr(0, line.size() - 1);
  if (line.ends_with('\n') && is_manifest(named) && disk::describe_if_missing(named, 0).empty())
    return {};
  if (!file.check_in_place()) return {};  // RocksDB has just begun a new manifest.
  return file.path().string() + ": expected the name of the manifest, found damage";
}

std::string scrub_table(const std::filesystem::path& path) {
  engine::Options options;
  engine::BlockBasedTableOptions table;
  table.no_block_cache = true;
  options.table_factory.reset(engine::NewBlockBasedTableFactory(table));
  const engine::Status status = engine::VerifySstFileChecksum(options, {}, path);
  std::error_code ignored;
  if (status.ok() || is_about_the_machine(status) || !std::filesystem::exists(path, ignored))
    return {};
  return path.string() + ": " + status.ToString();
}

std::string scrub_file(const ScrubbedFiles& files, const std::filesystem::path& path,
                       const Pace& pace) {
  Result<disk::File> file = disk::File::open(path, disk::File::Mode::Read);
  if (!file) return {};  // It has become obsolete, or find_missing_file reports it.
  if (const Result<std::uint64_t> size = file->size()) file->drop_cached_pages_before(*size);
  if (path == files.log) return scrub_batches(*file, files.log_synced, pace);
  if (is_manifest(path)) return scrub_manifest(*file, files.live.at(path), pace);
  if (path.extension() != ".sst") return scrub_current(*file);
  std::string damage = scrub_table(path);
  if (damage.empty()) pace(files.live.at(path));
  return damage;
}

}  // namespace

FileSizes live_files(engine::DB& db) {
  FileSizes files{{db.GetName() + "/CURRENT", 0}};
  std::vector<engine::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  for (const engine::LiveFileMetaData& table : tables)
    files[db.GetName() + table.name] = table.size;
  std::vector<std::string> names;
  std::uint64_t manifest_size = 0;
  db.GetLiveFiles(names, &manifest_size, /*flush_memtable=*/false).PermitUncheckedError();
  for (const std::string& name : names) {
    if (is_manifest(name)) files[db.GetName() + name] = manifest_size;
  }
  return files;
}

StoreScrub scrub_of(ScrubbedFiles files) {
  return [files = std::move(files)](const Pace& pace) {
    std::string damage = scrub_file(files, files.log, pace);
    for (const auto& [path, size] : files.live) {
      if (damage.empty() && pace(0)) damage = scrub_file(files, path, pace);
    }
    return damage;
  };
}

}  // namespace parley::rocksdb
