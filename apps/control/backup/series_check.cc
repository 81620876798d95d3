// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/series_check.h"

#include <algorithm>

namespace parley {
namespace {

/// With the default interval, both are ten minutes.
constexpr std::uint64_t tails_per_check = 60;
constexpr std::uint64_t check_pause_max_ms = 600'000;
/// In a long series, the pause grows so that the pages of the listing stay few beside the writes.
constexpr std::uint64_t listed_files_per_tail = 500;
/// Of a larger file, a sample has only the head.
constexpr std::uint64_t sampled_file_size_max = std::uint64_t{1} << 20;
/// After each tail, the cursor reads at most this much, and twice the tail's size. It is therefore
/// faster than the writer, and does not hold up the next tail for long.
constexpr std::uint64_t cursor_files_per_tail = 8;
constexpr std::uint64_t cursor_bytes_per_tail = std::uint64_t{8} << 20;
/// A provider bills requests and downloads, so reading files again costs this much on average.
constexpr std::uint64_t reread_files_per_tail = 4;
constexpr std::uint64_t reread_bytes_per_tail = std::uint64_t{128} << 10;

Error missing_from_series(const FilePath& file) {
  return {ErrorCode::Io, file.string() + ": it is missing"};
}

/// A policy may allow the listing of a series, but not of the folders through which it is found.
Status list_folders_above(const FilePath& series) {
  for (const FilePath& child : {series.parent_path(), series}) {
    const FilePath folder = child.parent_path();
    const Result<std::vector<FilePath>> entries = folder.entries();
    if (!entries) return Error{ErrorCode::Io, folder.string() + ": " + entries.error().message};
    if (!std::ranges::contains(*entries, child.filename(), &FilePath::filename))
      return missing_from_series(child);
  }
  return {};
}

}  // namespace

SeriesCheck::SeriesCheck(FilePath series, Duration retention, MissingBackupFile inherited)
    : series_(std::move(series)), retention_(retention), inherited_(std::move(inherited)) {
  if (!inherited_.path.empty()) problem_ = missing_from_series(inherited_.path).message;
}

void SeriesCheck::on_base(std::uint64_t number, std::uint64_t size) {
  bases_.insert(number);
  cursor_ = {true, number};
  reading_.reset();
  is_refused_ = false;
  needed_bytes_ = size;
  round_began_ = number;
}

void SeriesCheck::on_missing(const FilePath& file, std::uint64_t now_ms) {
  if (file != missing_.path)
    missing_ = {file, now_ms + static_cast<std::uint64_t>(retention_ / 1ms)};
}

void SeriesCheck::on_tail(const BackupChunk& tail, std::uint64_t size, const std::string& archive,
                          const BackupRetention& retention) {
  needed_bytes_ += size;
  bases_.erase(bases_.begin(), bases_.lower_bound(retention.kept_from()));
  if (bases_.empty() || *bases_.begin() > tail.number) return;
  const std::uint64_t first = *bases_.begin();
  damaged_.erase(damaged_.begin(), damaged_.lower_bound({true, first}));
  const bool is_due = tail.number >= due_tail_ || tail.cut_ms >= due_ms_;
  Status status = is_due ? check(tail, archive, retention) : Status{};
  if (series_.system().read_status() && (is_due || !is_refused_)) {
    const Status read = advance_cursor(tail.number, cursor_bytes_per_tail + 2 * size);
    if (status) status = read;
  }
  if (!damaged_.empty()) {
    lost_ = std::max(lost_, damaged_.rbegin()->first.number);
    if (status) status = damaged_.rbegin()->second;
  }
  if (!is_due && (status || !problem_.empty())) return;
  // A failure may pass, so the next checks come sooner.
  const std::uint64_t usual =
      std::max(tails_per_check, (tail.number - first) / listed_files_per_tail);
  pause_ = status ? usual : std::clamp<std::uint64_t>(problem_.empty() ? 1 : 2 * pause_, 1, usual);
  problem_ = status ? "" : status.error().message;
  due_tail_ = tail.number + pause_;
  due_ms_ = tail.cut_ms + check_pause_max_ms;
}

Status SeriesCheck::check(const BackupChunk& tail, const std::string& archive,
                          const BackupRetention& retention) {
  const std::uint64_t first = *bases_.begin();
  lost_ = 0;
  start_over_if_due(tail.number);
  Status status = find_missing(first, tail, archive);
  // An old loss must not hide that the newest files are damaged.
  if (series_.system().read_status()) {
    const Status read = read_samples(first, tail.number, retention);
    if (status) status = read;
  }
  if (status) status = list_folders_above(series_);
  if (inherited_.path.empty()) return status;
  if (tail.cut_ms >= inherited_.expires_ms || inherited_.path.is_file()) {
    inherited_ = {};
    return status;
  }
  return status ? Status{missing_from_series(inherited_.path)} : status;
}

Status SeriesCheck::find_missing(std::uint64_t first, const BackupChunk& tail,
                                 const std::string& archive) {
  const Result<SeriesFolder> folder = SeriesFolder::list(series_);
  if (!folder) return folder.error();
  for (std::uint64_t number = tail.number; number >= first; --number) {
    const bool lacks_base = bases_.contains(number) && !folder->bases.contains(number);
    if (!lacks_base && folder->tails.contains(number)) continue;
    lost_ = number;
    on_missing(backup_file_path(series_, lacks_base, number), tail.cut_ms);
    return missing_from_series(missing_.path);
  }
  missing_ = {};
  const auto is_wanted = [&](const auto& each) { return each.second.filename() == archive; };
  if (archive.empty() || std::ranges::any_of(folder->archives, is_wanted)) return {};
  return missing_from_series(series_ / archive);
}

/// A rule that archives old objects reaches the first base first. The bases precede the tails,
/// because a bucket's reader downloads more than a head once it has been asked for any content.
Status SeriesCheck::read_samples(std::uint64_t first, std::uint64_t last,
                                 const BackupRetention& retention) {
  sampled_ = sampled_ < first || sampled_ >= last ? first : sampled_ + 1;
  std::vector<File> files{{true, *bases_.rbegin()}};
  if (suspect_ && suspect_->number >= first) files.push_back(*suspect_);
  if (bases_.size() > 1) files.push_back({true, first});
  files.push_back({false, sampled_});
  for (const File& file : files) {
    if (Status read = read_sample(file); !read) return read;
  }
  suspect_.reset();
  for (const std::uint64_t base : bases_) {
    const FilePath file = backup_file_path(series_, true, base);
    if (!retention.has_found_damaged(file)) continue;
    lost_ = std::max(lost_, base);
    return Error{ErrorCode::BadSource, file.string() + ": it is damaged"};
  }
  return {};
}

Status SeriesCheck::read_sample(File file) {
  const FilePath path = backup_file_path(series_, file.is_base, file.number);
  Result<BackupHead> head = read_backup_head(path);
  if (head && head->file_size <= sampled_file_size_max)
    head = read_backup_content(path, [](const NextPart& /*next*/) {});
  if (head) return {};
  note_failure(file, head.error());
  return head.error();
}

void SeriesCheck::note_failure(File file, const Error& error) {
  if (error.code != ErrorCode::Unavailable) lost_ = std::max(lost_, file.number);
  // The failure of a request says nothing about the file, so an earlier suspect stays.
  if (!suspect_ || suspect_->number < *bases_.begin() || lost_ == file.number) suspect_ = file;
}

void SeriesCheck::start_over_if_due(std::uint64_t last) {
  if (cursor_ < File{false, last} || last < round_began_) return;
  const std::uint64_t tails = last - round_began_;
  if (tails * reread_files_per_tail < last + 1 - *bases_.rbegin() ||
      tails * reread_bytes_per_tail < needed_bytes_)
    return;
  cursor_ = successor({});
  reading_.reset();
  round_began_ = last;
}

/// An older file that was damaged is read too, because an operator may have restored it.
SeriesCheck::File SeriesCheck::successor(File file) const {
  const File base{true, *bases_.rbegin()};
  if (!(file < base)) return {false, file.is_base ? file.number : file.number + 1};
  const auto next = damaged_.upper_bound(file);
  return next == damaged_.end() ? base : std::min(next->first, base);
}

Status SeriesCheck::advance_cursor(std::uint64_t last, std::uint64_t budget) {
  Status status;
  is_refused_ = false;
  for (std::uint64_t files = 0; files < cursor_files_per_tail && budget > 0; ++files) {
    if (File{false, last} < cursor_) break;
    // Retention may have deleted an older file since the cursor came to it.
    const Result<bool> is_done = cursor_.number < *bases_.begin() ? true : read_at_cursor(budget);
    if (is_done && !*is_done) break;
    if (is_done) {
      if (damaged_.erase(cursor_) > 0) due_tail_ = 0;
    } else {
      note_failure(cursor_, is_done.error());
      status = is_done.error();
      is_refused_ = is_done.error().code == ErrorCode::Unavailable;
      if (is_refused_) break;
      if (reading_ && is_large_) damaged_.insert_or_assign(cursor_, is_done.error());
    }
    reading_.reset();
    cursor_ = successor(cursor_);
  }
  return status;
}

Result<bool> SeriesCheck::read_at_cursor(std::uint64_t& budget) {
  if (!reading_) {
    const FilePath path = backup_file_path(series_, cursor_.is_base, cursor_.number);
    const Result<BackupHead> head = read_backup_head(path);
    if (!head) return head.error();
    is_large_ = head->file_size > sampled_file_size_max;
    reading_.emplace(path);
  }
  Result<bool> is_done = reading_->advance(budget);
  // A read that has failed halfway has added some of its bytes to the checksum.
  if (!is_done && is_done.error().code == ErrorCode::Unavailable) reading_.reset();
  return is_done;
}

}  // namespace parley
