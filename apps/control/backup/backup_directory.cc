// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_directory.h"

#include <fmt/format.h>

#include <algorithm>

namespace parley {
namespace {

/// A base that has not grown for this long was left behind by a node that has stopped.
constexpr Duration unfinished_base_age_max = 60s;

/// Reads the heads of one series. A node may add files while their folder is listed, so a file
/// counts as missing only after a second look.
class SeriesReader {
 public:
  explicit SeriesReader(SeriesFolder folder) : folder_(std::move(folder)) {
    series_.origin.identity.writer = writer_of_series(folder_.path);
    series_.archives = folder_.archives;
  }

  BackupSeries read() && {
    if (const std::vector<FilePath> files = folder_.files(); !files.empty())
      series_.first_file = files.front();
    read_tails();
    read_bases();
    for (const std::string& name : archives_) {
      if (!(folder_.path / name).is_file()) add_missing(folder_.path / name);
    }
    series_.is_writing_base = std::ranges::any_of(folder_.unfinished, [](const FilePath& file) {
      return file.string().ends_with(".base.tmp") &&
             file.system().inspect(file.string()).age < unfinished_base_age_max;
    });
    return std::move(series_);
  }

 private:
  FilePath tail(std::uint64_t number) const {
    return backup_file_path(folder_.path, false, number);
  }

  void read_tails() {
    std::uint64_t next = folder_.bases.empty() ? UINT64_MAX : *folder_.bases.begin();
    const auto read_below = [&](std::uint64_t end) {
      for (; next < end && tail(next).is_file(); ++next) read_file(false, next);
      if (next < end) add_missing(tail(next), end - next - 1);
    };
    for (const std::uint64_t number : folder_.tails) {
      read_below(number);
      series_.has_unknown_end = !read_file(false, number);
      next = number + 1;
    }
    const EndMarker marker = folder_.marker.value_or(EndMarker{});
    if (folder_.marker && marker.tail + 1 >= next) series_.has_unknown_end = false;
    if (next == UINT64_MAX && folder_.marker) next = marker.tail;
    read_below(std::max(marker.tail + 1, folder_.bases.empty() ? 0 : *folder_.bases.rbegin()));
    reach(marker.position, marker.to_ms);
  }

  void read_bases() {
    bases_.insert(folder_.bases.begin(), folder_.bases.end());
    if (!bases_.empty() && !folder_.tails.empty()) {
      // The bases of a series are completed in order, and retention always keeps one in front.
      const std::uint64_t first = std::min(
          *folder_.tails.begin(), folder_.bases.empty() ? UINT64_MAX : *folder_.bases.begin());
      bases_.erase(bases_.begin(), bases_.lower_bound(first));
      bases_.insert(first);
    }
    for (const std::uint64_t number : bases_) {
      const FilePath file = backup_file_path(folder_.path, true, number);
      if (file.is_missing()) {
        add_missing(file);
      } else {
        read_file(true, number);
      }
    }
  }

  bool read_file(bool is_base, std::uint64_t number) {
    const Result<BackupHead> head =
        read_backup_head(backup_file_path(folder_.path, is_base, number));
    if (!head) {
      series_.problems.push_back(head.error().message);
      return false;
    }
    series_.origin = head->origin;
    series_.bytes += head->file_size;
    (is_base ? series_.bases : series_.tails)[number] = head->entry;
    reach(head->entry.position, is_base ? 0 : head->entry.span.to_ms);
    if (is_base) return true;
    if (head->earlier.last_base > 0) bases_.insert(head->earlier.last_base);
    if (!head->earlier.archive.empty()) archives_.insert(head->earlier.archive);
    return true;
  }

  void reach(const LogPosition& position, std::uint64_t time_ms) {
    series_.reached = std::max(series_.reached, position);
    series_.reached_ms = std::max(series_.reached_ms, time_ms);
  }

  void add_missing(const FilePath& file, std::uint64_t following = 0) {
    series_.problems.push_back(
        file.string() + ": it is missing" +
        (following == 0 ? "" : fmt::format(", and so are the next {}", following)));
  }

  SeriesFolder folder_;
  BackupSeries series_{folder_.path};
  // The files that the tails refer to.
  std::set<std::uint64_t> bases_;
  std::set<std::string> archives_;
};

}  // namespace

std::vector<RestorePath> BackupSeries::restore_paths() const {
  std::vector<RestorePath> paths;
  for (const auto& [base, taken] : bases) {
    std::uint64_t number = base;
    for (auto at = tails.find(base); at != tails.end() && at->first == number; ++at, ++number) {
      const BackupSpan span{std::max(at->second.span.from_ms, taken.span.from_ms),
                            at->second.span.to_ms};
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
    all.emplace_back().problems.push_back(folder.string() + ": " + entries.error().message);
    return std::vector<FilePath>{};
  };
  for (const FilePath& node : entries_of(object)) {
    for (const FilePath& path : entries_of(node)) {
      Result<SeriesFolder> folder = SeriesFolder::list(path);
      BackupSeries series;
      if (folder) {
        series = SeriesReader{std::move(*folder)}.read();
      } else {
        series.path = path;
        series.problems.push_back(folder.error().message);
        series.has_unknown_end = true;
      }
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

std::vector<BackupSpan> uncovered_times(std::span<const BackupSeries> all) {
  BackupSpan shown{UINT64_MAX, 0};
  for (const BackupSeries& series : all) {
    shown.to_ms = std::max(shown.to_ms, series.reached_ms);
    // Tails that precede all bases have lost theirs.
    if (series.tails.empty() || series.tails.begin()->second.span.is_empty()) continue;
    const auto& [number, first] = *series.tails.begin();
    if (series.bases.empty() || number < series.bases.begin()->first)
      shown.from_ms = std::min(shown.from_ms, first.span.from_ms);
  }
  std::vector<BackupSpan> gaps;
  for (const BackupSpan& span : covered_times(all)) {
    if (shown.from_ms < span.from_ms) gaps.push_back({shown.from_ms, span.from_ms - 1});
    shown.from_ms = span.to_ms + 1;
  }
  if (!shown.is_empty()) gaps.push_back(shown);
  return gaps;
}

}  // namespace parley
