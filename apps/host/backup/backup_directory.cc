// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_directory.h"

#include <algorithm>
#include <charconv>

namespace parley {
namespace {

std::vector<std::filesystem::path> backup_entries(const std::filesystem::path& folder,
                                                  std::error_code& error) {
  std::vector<std::filesystem::path> entries;
  for (std::filesystem::directory_iterator at{folder, error}, end; !error && at != end;
       at.increment(error)) {
    entries.push_back(at->path());
  }
  if (error == std::errc::not_a_directory || error == std::errc::no_such_file_or_directory)
    error.clear();
  std::ranges::sort(entries);
  return entries;
}

/// 0 unless the name is that of a base or a tail.
std::uint64_t backup_number_of(const std::filesystem::path& file) {
  const std::string name = file.filename().string();
  std::uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return backup_file_path({}, name.ends_with(".base"), number) == name ? number : 0;
}

void read_backup_series(BackupSeries& series, const std::vector<std::filesystem::path>& files) {
  std::uint64_t next_tail = 0;
  for (const std::filesystem::path& file : files) {
    const std::uint64_t number = backup_number_of(file);
    if (number == 0) continue;
    const bool is_base = file.extension() == ".base";
    if (next_tail != 0 && number > next_tail) {
      series.problems.push_back(backup_file_path(series.path, false, next_tail).string() +
                                ": it is missing");
    }
    next_tail = is_base ? number : number + 1;
    const Result<BackupHead> head = read_backup_head(file);
    if (!head) {
      series.problems.push_back(head.error().message);
      continue;
    }
    series.origin = head->origin;
    series.bytes += head->file_size;
    (is_base ? series.bases : series.tails)[number] = head->span;
  }
}

/// The number of the last base that was taken by `cutoff_ms` and can be restored; 0 if there is
/// none.
std::uint64_t last_base_by(const std::vector<std::filesystem::path>& files,
                           std::uint64_t cutoff_ms) {
  std::uint64_t found = 0;
  std::uint64_t base = 0;  // It still needs a tail that covers a time.
  std::uint64_t taken_ms = 0;
  for (const std::filesystem::path& file : files) {
    const bool is_base = file.extension() == ".base";
    if ((!is_base && base == 0) || backup_number_of(file) == 0) continue;
    const Result<BackupHead> head = read_backup_head(file);
    if (!head) {
      base = 0;
    } else if (is_base && head->span.from_ms <= cutoff_ms) {
      base = backup_number_of(file);
      taken_ms = head->span.from_ms;
    } else if (!is_base && head->span.to_ms >= std::max(taken_ms, head->span.from_ms)) {
      found = std::exchange(base, 0);
    }
  }
  return found;
}

}  // namespace

std::vector<RestorePath> BackupSeries::restore_paths() const {
  std::vector<RestorePath> paths;
  for (const auto& [base, taken] : bases) {
    std::uint64_t number = base;
    for (auto at = tails.find(base); at != tails.end() && at->first == number; ++at, ++number) {
      const BackupSpan span{std::max(at->second.from_ms, taken.from_ms), at->second.to_ms};
      if (span.is_empty()) continue;
      if (!paths.empty() && paths.back().base == base && paths.back().span.from_ms == span.from_ms)
        paths.pop_back();
      paths.push_back({base, span});
    }
  }
  return paths;
}

std::vector<BackupSeries> find_backup_series(const std::filesystem::path& object) {
  std::vector<BackupSeries> all;
  const auto entries_of = [&](const std::filesystem::path& folder) {
    std::error_code error;
    std::vector<std::filesystem::path> entries = backup_entries(folder, error);
    if (error) all.push_back({.problems = {folder.string() + ": " + error.message()}});
    return entries;
  };
  for (const std::filesystem::path& node : entries_of(object)) {
    for (const std::filesystem::path& folder : entries_of(node)) {
      BackupSeries series{folder};
      read_backup_series(series, entries_of(folder));
      if (series.bytes > 0 || !series.problems.empty()) all.push_back(std::move(series));
    }
  }
  return all;
}

std::vector<BackupSpan> covered_times(std::span<const BackupSeries> all) {
  std::vector<BackupSpan> spans;
  for (const BackupSeries& series : all) {
    for (const RestorePath& path : series.restore_paths()) spans.push_back(path.span);
  }
  std::ranges::sort(spans);
  std::vector<BackupSpan> merged;
  for (const BackupSpan& span : spans) {
    if (merged.empty() || span.from_ms > merged.back().to_ms + 1) merged.push_back(span);
    merged.back().to_ms = std::max(merged.back().to_ms, span.to_ms);
  }
  return merged;
}

void prune_backups(const std::filesystem::path& active, const std::string& deployment,
                   std::uint64_t cutoff_ms) {
  std::error_code error;
  std::vector<std::filesystem::path> folders = backup_entries(active.parent_path(), error);
  // The names begin with the time, so this visits the latest series first.
  std::ranges::reverse(folders);
  bool is_superseded = false;
  for (const std::filesystem::path& folder : folders) {
    const std::vector<std::filesystem::path> files = backup_entries(folder, error);
    if (error || !std::filesystem::is_directory(folder, error)) continue;
    if (const auto first = std::ranges::find_if(files, backup_number_of); first != files.end()) {
      const Result<BackupHead> head = read_backup_head(*first);
      if (!head || head->origin.deployment != deployment) continue;
    }
    const bool has_base =
        std::ranges::any_of(files, [](const auto& file) { return file.extension() == ".base"; });
    const bool is_useless = folder != active && (is_superseded || !has_base);
    const std::uint64_t first_kept = is_useless ? UINT64_MAX : last_base_by(files, cutoff_ms);
    is_superseded = is_superseded || (!is_useless && first_kept > 0);
    for (const std::filesystem::path& file : files) {
      const std::uint64_t number = backup_number_of(file);
      const bool is_left_over =
          folder != active && file.extension() == ".tmp" && backup_number_of(file.stem()) > 0;
      if (is_left_over || (number > 0 && number < first_kept)) std::filesystem::remove(file, error);
    }
    if (is_useless) std::filesystem::remove(folder, error);
  }
}

}  // namespace parley
