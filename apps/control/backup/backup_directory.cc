// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_directory.h"

#include <algorithm>
#include <charconv>

namespace parley {
namespace {

/// 0 unless the name is that of a base or a tail.
std::uint64_t backup_number_of(const FilePath& file) {
  const std::string name = file.filename();
  std::uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return backup_file_path({}, name.ends_with(".base"), number).string() == name ? number : 0;
}

void read_backup_series(BackupSeries& series, const std::vector<FilePath>& files) {
  std::uint64_t next_tail = 0;
  for (const FilePath& file : files) {
    const std::uint64_t number = backup_number_of(file);
    if (number == 0) continue;
    const bool is_base = file.string().ends_with(".base");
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
std::uint64_t last_base_by(const std::vector<FilePath>& files, std::uint64_t cutoff_ms) {
  std::uint64_t found = 0;
  std::uint64_t base = 0;  // It still needs a tail that covers a time.
  std::uint64_t taken_ms = 0;
  for (const FilePath& file : files) {
    const bool is_base = file.string().ends_with(".base");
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

std::vector<BackupSeries> find_backup_series(const FilePath& object) {
  std::vector<BackupSeries> all;
  const auto entries_of = [&](const FilePath& folder) {
    Result<std::vector<FilePath>> entries = folder.entries();
    if (entries) return std::move(*entries);
    all.push_back({.problems = {folder.string() + ": " + entries.error().message}});
    return std::vector<FilePath>{};
  };
  for (const FilePath& node : entries_of(object)) {
    for (const FilePath& folder : entries_of(node)) {
      BackupSeries series{folder};
      read_backup_series(series, entries_of(folder));
      if (series.bytes > 0 || !series.problems.empty()) all.push_back(std::move(series));
    }
  }
  return all;
}

void select_series(std::vector<BackupSeries>& all, const Deployment& deployment) {
  const auto is_own = [&](const auto& each) { return each.origin.deployment == deployment.name; };
  if (std::ranges::none_of(all, is_own)) return;
  std::erase_if(all, [&](const BackupSeries& each) { return each.bytes > 0 && !is_own(each); });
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

void prune_backups(const FilePath& active, const std::string& deployment, std::uint64_t cutoff_ms) {
  std::vector<FilePath> folders = active.parent_path().readable_entries();
  // The names begin with the time, so this visits the latest series first.
  std::ranges::reverse(folders);
  bool is_superseded = false;
  for (const FilePath& folder : folders) {
    const Result<std::vector<FilePath>> listed = folder.entries();
    if (!listed || !folder.is_directory()) continue;
    const std::vector<FilePath>& files = *listed;
    if (const auto first = std::ranges::find_if(files, backup_number_of); first != files.end()) {
      const Result<BackupHead> head = read_backup_head(*first);
      if (!head || head->origin.deployment != deployment) continue;
    }
    const bool has_base = std::ranges::any_of(
        files, [](const auto& file) { return file.string().ends_with(".base"); });
    const bool is_useless = folder != active && (is_superseded || !has_base);
    const std::uint64_t first_kept = is_useless ? UINT64_MAX : last_base_by(files, cutoff_ms);
    is_superseded = is_superseded || (!is_useless && first_kept > 0);
    for (const FilePath& file : files) {
      const std::uint64_t number = backup_number_of(file);
      const bool is_left_over = folder != active && file.string().ends_with(".tmp") &&
                                backup_number_of(folder / file_stem(file.string())) > 0;
      if (is_left_over || (number > 0 && number < first_kept)) file.discard();
    }
    if (is_useless) folder.discard();
  }
}

}  // namespace parley
