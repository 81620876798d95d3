// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace parley {
namespace {

/// A base that has not grown for this long was left behind by a node that has stopped.
constexpr Duration unfinished_base_age_max = 60s;
/// A rule of the bucket may have archived many thousands.
constexpr std::uint64_t named_unreadable_files_max = 5;
/// Fewer tails are read faster in parallel than by bisection.
constexpr std::uint64_t inferred_tails_min = 64;

void add_missing_file(BackupSeries& series, const FilePath& file, std::uint64_t following = 0) {
  series.problems.push_back(
      file.string() + ": it is missing" +
      (following == 0 ? "" : fmt::format(", and so are the next {}", following)));
}

void expect_file(BackupSeries& series, const FilePath& file) {
  if (series.expected.insert(file.filename()).second && file.is_missing())
    add_missing_file(series, file);
}

bool is_inside_summary(const BackupEntry& entry) {
  return !entry.is_read && entry.span.to_ms == 0;
}

/// Replaces what a summary says about a file. False: the summary was wrong.
bool take_head(BackupSeries& series, bool is_base, std::uint64_t number, const BackupHead& head) {
  const FilePath last_base = backup_file_path(series.path, true, head.earlier.last_base);
  if (head.earlier.last_base > 0 && last_base.string() >= series.first_file.string())
    expect_file(series, last_base);
  if (!is_base && !head.earlier.archive.empty())
    expect_file(series, series.path / head.earlier.archive);
  const BackupEntry& found = head.entry;
  const BackupEntry said = std::exchange((is_base ? series.bases : series.tails).at(number), found);
  if (said.is_inferred) series.bytes += head.file_size;
  if (said.span.from_ms == found.span.from_ms &&
      (said.is_inferred || said.has_actions == found.has_actions) &&
      (is_inside_summary(said) || (said.span == found.span && said.position == found.position)))
    return true;
  series.problems.push_back(backup_file_path(series.path, is_base, number).string() +
                            ": it differs from its summary");
  return false;
}

/// The tail before a lost one ends a path, so its entry must be complete.
void drop_file(BackupSeries& series, bool is_base, std::uint64_t number, const Error& why) {
  series.add_problem(why);
  (is_base ? series.bases : series.tails).erase(number);
  if (is_base) return;
  for (--number; series.tails.contains(number) && is_inside_summary(series.tails.at(number));
       --number) {
    const Result<BackupHead> head = read_backup_head(backup_file_path(series.path, false, number));
    if (head) {
      take_head(series, false, number, *head);
      return;
    }
    series.add_problem(head.error());
    series.tails.erase(number);
  }
}

std::optional<BackupHead> read_summarized_head(BackupSeries& series, bool is_base,
                                               std::uint64_t number) {
  const Result<BackupHead> head = read_backup_head(backup_file_path(series.path, is_base, number));
  if (!head) {
    drop_file(series, is_base, number, head.error());
    return std::nullopt;
  }
  take_head(series, is_base, number, *head);
  return *head;
}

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
    for (const auto& [number, file] : folder_.archives) series_.expected.insert(file.filename());
    for (const FileSummary& summary : folder_.summaries) take_summary(summary);
    infer_tails();
    read_tails();
    read_bases();
    read_origin();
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

  void take_summary(const FileSummary& summary) {
    const std::set<std::uint64_t>& listed = summary.is_base ? folder_.bases : folder_.tails;
    std::map<std::uint64_t, BackupEntry>& entries = summary.is_base ? series_.bases : series_.tails;
    if (summary.is_base) bases_.insert(summary.last);
    if (summary.first > summary.last) return;
    for (std::uint64_t number = summary.first; number <= summary.last; ++number) {
      if (!listed.contains(number) || entries.contains(number)) return;
    }
    BackupEntry inside = summary.entry;
    inside.span.to_ms = 0;
    inside.position = {};
    for (std::uint64_t number = summary.first; number <= summary.last; ++number)
      entries.emplace(number, number == summary.last ? summary.entry : inside);
    summarized_bytes_ += summary.bytes;
    reach(summary.entry.position, summary.is_base ? 0 : summary.entry.span.to_ms);
  }

  /// For each unbroken run of tails without a summary, as earlier releases have written them.
  void infer_tails() {
    const auto is_open = [&](std::uint64_t number) {
      return folder_.tails.contains(number) && !series_.tails.contains(number);
    };
    for (std::uint64_t last = 0; const std::uint64_t first : folder_.tails) {
      if (first <= last || !is_open(first)) continue;
      for (last = first; is_open(last + 1);) ++last;
      infer_between(first, last);
    }
  }

  /// `from_ms` never falls within a series, so two tails that agree on it have no gap between them.
  void infer_between(std::uint64_t first, std::uint64_t last) {
    if (last - first <= inferred_tails_min) return;
    const Result<BackupHead> begin = read_backup_head(tail(first));
    const Result<BackupHead> end = read_backup_head(tail(last));
    if (!begin || !end || begin->entry.span.from_ms != end->entry.span.from_ms) {
      infer_between(first, std::midpoint(first, last));
      return infer_between(std::midpoint(first, last), last);
    }
    const BackupEntry inside{.span = {end->entry.span.from_ms, 0},
                             .cut_ms = end->entry.cut_ms,
                             .is_read = false,
                             .has_actions = true,
                             .is_inferred = true};
    for (std::uint64_t number = first + 1; number < last; ++number)
      series_.tails.emplace(number, inside);
  }

  /// Only a head has the origin. The last tail also names the last base and archive.
  void read_origin() {
    bool is_known = series_.bytes > 0;
    const auto ask = [&](bool is_base, std::uint64_t number) {
      const std::optional<BackupHead> head = read_summarized_head(series_, is_base, number);
      if (head) series_.origin = head->origin;
      is_known = is_known || head;
    };
    if (!series_.tails.empty() && !series_.tails.rbegin()->second.is_read)
      ask(false, series_.tails.rbegin()->first);
    while (!is_known && !series_.bases.empty()) ask(true, series_.bases.rbegin()->first);
    if (is_known) series_.bytes += summarized_bytes_;
    if (!is_known) series_.tails.clear();
  }

  void read_tails() {
    std::uint64_t next = folder_.bases.empty() ? UINT64_MAX : *folder_.bases.begin();
    const auto read_below = [&](std::uint64_t end) {
      for (; next < end && tail(next).is_file(); ++next) read_file(false, next);
      if (next < end) add_missing_file(series_, tail(next), end - next - 1);
    };
    for (const std::uint64_t number : folder_.tails) {
      read_below(number);
      series_.has_unknown_end = !series_.tails.contains(number) && !read_file(false, number);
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
      series_.expected.insert(file.filename());
      if (!folder_.bases.contains(number) && file.is_missing()) {
        add_missing_file(series_, file);
      } else if (!series_.bases.contains(number)) {
        read_file(true, number);
      }
    }
  }

  bool read_file(bool is_base, std::uint64_t number) {
    const Result<BackupHead> head =
        read_backup_head(backup_file_path(folder_.path, is_base, number));
    if (!head) {
      series_.add_problem(head.error());
      return false;
    }
    series_.origin = head->origin;
    series_.bytes += head->file_size;
    (is_base ? series_.bases : series_.tails)[number] = head->entry;
    reach(head->entry.position, is_base ? 0 : head->entry.span.to_ms);
    if (is_base) return true;
    if (head->earlier.last_base > 0) bases_.insert(head->earlier.last_base);
    if (!head->earlier.archive.empty()) expect_file(series_, folder_.path / head->earlier.archive);
    return true;
  }

  void reach(const LogPosition& position, std::uint64_t time_ms) {
    series_.reached = std::max(series_.reached, position);
    series_.reached_ms = std::max(series_.reached_ms, time_ms);
  }

  SeriesFolder folder_;
  BackupSeries series_{folder_.path};
  std::set<std::uint64_t> bases_;  ///< Those that tails and summaries refer to.
  std::uint64_t summarized_bytes_ = 0;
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

bool BackupSeries::read_file(bool is_base, std::uint64_t number,
                             const std::function<bool(const NextPart&)>& use) {
  const FilePath file = backup_file_path(path, is_base, number);
  bool is_understood = false;
  const Result<BackupHead> head =
      read_backup_content(file, [&](const NextPart& next) { is_understood = use(next); });
  if (head && is_understood) return take_head(*this, is_base, number, *head);
  const Error rejection{ErrorCode::BadSource, file.string() + ": the object rejects its content"};
  drop_file(*this, is_base, number, head ? rejection : head.error());
  return false;
}

void BackupSeries::read_actions(std::uint64_t from_ms, std::optional<std::uint64_t> wanted) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, tail] : tails) {
    if (tail.has_actions && tail.cut_ms >= from_ms) numbers.push_back(number);
  }
  const auto can_read = [&](std::uint64_t number) {
    return tails.contains(number) &&
           (tails.at(number).is_read || read_summarized_head(*this, false, number));
  };
  // An unread tail has only an upper bound for its time.
  const auto first = std::ranges::partition_point(numbers, [&](std::uint64_t number) {
    return from_ms > 0 && can_read(number) && tails.at(number).cut_ms < from_ms;
  });
  for (const std::uint64_t number : std::span{first, numbers.end()}) {
    if (!can_read(number)) continue;
    if (wanted && std::ranges::contains(tails.at(number).actions.listed, *wanted, &AdminAction::id))
      return;
  }
}

void BackupSeries::add_problem(const Error& error) {
  if (error.code != ErrorCode::Unavailable || ++unreadable <= named_unreadable_files_max)
    problems.push_back(error.message);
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
    if (series.tails.empty()) continue;
    const auto& [number, first] = *series.tails.begin();
    if (first.span.is_empty() && !is_inside_summary(first)) continue;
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
