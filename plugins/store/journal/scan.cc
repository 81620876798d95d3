// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/scan.h"

#include "core/api/store_damage.h"
#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/journal/tail.h"

namespace parley::journal {
namespace {

using Condition = StoreReport::Condition;

class Scanner {
 public:
  Scanner(std::filesystem::path directory, bool from_disk)
      : directory_(std::move(directory)), from_disk_(from_disk) {}

  Result<JournalScan> run() {
    const Result<std::vector<std::filesystem::path>> paths = disk::list_files(directory_);
    if (!paths) return paths.error();
    scan_.report = disk::intact_report(*paths);
    const auto mark = disk::read_sync_mark(directory_, current_format, scan_.report);
    if (!mark) return mark.error();
    mark_ = *mark;
    std::vector<FileNumber> numbers;
    for (const std::filesystem::path& path : *paths) {
      const std::optional<FileNumber> number = file_number_of(path);
      if (number) scan_.highest_number = *number;
      if (number && (!mark_ || *number >= mark_->oldest_file)) {
        numbers.push_back(*number);
      } else if (number || path.extension() == ".new") {
        scan_.leftovers.push_back(path);
      }
    }
    if (mark_) check_files_of_mark(numbers);
    for (const FileNumber number : numbers) {
      if (Status read = read_file(number, number == numbers.back()); !read) return read.error();
    }
    end_stretch();
    check_end();
    return std::move(scan_);
  }

 private:
  void found(Condition condition, std::string detail) {
    disk::add_finding(scan_.report, condition, std::move(detail));
  }
  std::string damage_at(FileNumber file, std::uint64_t offset, const std::string& what) const {
    return path_of(directory_, file).string() +
           ": expected an intact journal, found damage at byte " + std::to_string(offset) + ": " +
           what;
  }
  void damaged(FileNumber file, std::uint64_t offset, const std::string& what) {
    found(Condition::Damaged, damage_at(file, offset, what));
  }

  void check_files_of_mark(const std::vector<FileNumber>& numbers) {
    scan_.highest_number = std::max({scan_.highest_number, mark_->synced, mark_->newest_file});
    for (const FileNumber number : {mark_->oldest_file, mark_->newest_file}) {
      if (std::binary_search(numbers.begin(), numbers.end(), number)) continue;
      found(Condition::Damaged, path_of(directory_, number).string() + ": the file is missing");
      if (number == mark_->oldest_file) after_gap_ = true;
    }
  }

  Status read_file(FileNumber number, bool newest) {
    const std::filesystem::path path = path_of(directory_, number);
    if (from_disk_) {
      const Result<disk::File> cached = disk::File::open(path, disk::File::Mode::Read);
      if (cached) cached->drop_cached_pages();
    }
    Result<FileReader> file = FileReader::open(path);
    if (!file) return file.error();
    if (!scan_.files.empty() && number != next_frame_) {
      damaged(number, 0,
              "entries " + std::to_string(next_frame_) + " to " + std::to_string(number - 1) +
                  " are missing before it");
      end_stretch();
    }
    const bool recorded = mark_ && number <= mark_->newest_file;
    if (newest && !recorded && file->only_zeros_from(0)) {
      // 0.1.0 created a file under its final name, so a crash could leave it blank.
      if (!mark_) found(Condition::TornTail, path.string() + ": the newest file is blank");
      scan_.leftovers.push_back(path);
      return {};
    }
    check_head(*file, number);
    FileState& state = scan_.files[number];
    state = {.number = number, .head = file->head().value_or(FileHead{}), .size = file->size()};
    next_frame_ = number;
    read_frames(*file, state);
    check_rest(*file, state, newest);
    if (state.torn) read_after_damage(*file, state);
    return file->failure() ? Status{*file->failure()} : Status{};
  }

  void check_head(FileReader& file, FileNumber number) {
    const std::optional<FileHead> named = file.head();
    file.guess_head();
    const bool recorded = mark_ && number == mark_->newest_file;
    if (!named || named->format_2 != file.head()->format_2 ||
        (recorded && (named->format_2 || named->salt != mark_->file_identity))) {
      damaged(number, 0, "the file's header is damaged or cut off");
    }
  }

  /// Takes consecutive intact frames from `state.end` on.
  void read_frames(FileReader& file, FileState& state) {
    for (std::optional<FrameHead> frame;
         (frame = file.frame_at(state.end)) && frame->number == next_frame_; ++next_frame_) {
      const std::uint64_t frame_end = state.end + frame_head_size + frame->size;
      for (std::uint64_t at = state.end + frame_head_size; at < frame_end;) {
        const std::optional<StoredChange> change = file.change_at(at, frame_end);
        if (!change) {
          damaged(state.number, at, "an entry of an unknown kind");
          break;
        }
        stretch_[change->instance].add(change->kind, change->index, {state.number, state.end, at},
                                       change->end - at);
        at = change->end;
      }
      if (frame->synced + 1 == frame->number) state.synced_end = state.end;
      if (mark_ && frame->number <= mark_->synced) state.synced_end = frame_end;
      state.end = frame_end;
      scan_.highest_number = std::max(scan_.highest_number, frame->number);
    }
    state.next_frame = next_frame_;
  }

  /// Checks what follows the intact frames.
  void check_rest(FileReader& file, FileState& state, bool newest) {
    const Tail tail = judge_tail(file, state.end, state.next_frame);
    state.torn = tail != Tail::Clean;
    if (!state.torn) return;
    if (synced_after_damage(file, state) >= state.next_frame) {
      damaged(state.number, state.end, "later data was synced");
    } else if (!newest || (!mark_ && !state.head.format_2)) {
      damaged(state.number, state.end, "the whole file was synced");
    } else if (mark_ && mark_->has_lost_successor) {
      damaged(state.number, state.end, "the record of the last sync is damaged too");
    } else if (tail == Tail::Damaged && (!mark_ || mark_->synced < state.next_frame)) {
      damaged(state.number, state.end, "the last append was complete, and may have been synced");
    } else {
      // If the mark covers the tail, check_end makes this finding a damage.
      disk::add_torn_tail(scan_.report, path_of(directory_, state.number), state.end);
    }
  }

  /// The highest frame that a frame after the intact ones reports as synced.
  static std::uint64_t synced_after_damage(FileReader& file, const FileState& state) {
    std::uint64_t synced = 0;
    // With a damaged salt no frame verifies, but their heads still follow each other.
    const auto first = decode_frame_head(file.read({state.end, frame_head_size}));
    if (first && first->number == state.next_frame && first->size < file.size()) {
      const std::uint64_t after = state.end + frame_head_size + first->size;
      const auto second = decode_frame_head(file.read({after, frame_head_size}));
      if (second && second->number == first->number + 1 && second->synced == first->number) {
        synced = second->synced;
      }
    }
    for (auto at = file.find_frame(state.end); at; at = file.find_frame(*at + 1)) {
      synced = std::max(synced, file.frame_at(*at).value_or(FrameHead{}).synced);
    }
    return synced;
  }

  /// Continues at the next intact frame, since a later snapshot may replace what was lost.
  void read_after_damage(FileReader& file, FileState rest) {
    if (scan_.report.condition != Condition::Damaged) return;
    while (const std::optional<std::uint64_t> at = file.find_frame(rest.end)) {
      const std::optional<FrameHead> frame = file.frame_at(*at);
      if (!frame) return;
      end_stretch();
      next_frame_ = frame->number;
      rest.end = *at;
      read_frames(file, rest);
      if (rest.end == *at) return;
    }
  }

  /// Ends a sequence of consecutive frames, and keeps the logs that it holds completely.
  void end_stretch() {
    for (auto& [instance, places] : stretch_) {
      if (!places.complete()) {
        found(Condition::Damaged, directory_.string() + ": instance " +
                                      std::to_string(instance.value) + ": record " +
                                      std::to_string(places.trimmed() + 1) + " is missing");
      } else if (!after_gap_ ||
                 (!places.runs().empty() && (places.snapshot() || places.trimmed() == 0))) {
        scan_.logs[instance] = std::move(places);
      }
    }
    stretch_.clear();
    after_gap_ = true;
  }

  void check_end() {
    if (!mark_) return check_without_mark();
    const auto newest = scan_.files.find(mark_->newest_file);
    if (newest == scan_.files.end()) return;
    const FileState& state = newest->second;
    const std::uint64_t last = state.next_frame - 1;
    const bool shortened = state.size < mark_->file_size;
    if (last >= mark_->synced && !shortened) return;
    const std::string what =
        shortened ? "the file was shortened from " + std::to_string(mark_->file_size) + " to " +
                        std::to_string(state.size) + " bytes"
                  : "the log ends at entry " + std::to_string(last) + ", but was synced up to " +
                        std::to_string(mark_->synced);
    const bool only_last = last >= mark_->synced_before && mark_->is_exact();
    damaged(state.number, std::min(state.end, state.size),
            what + std::string{only_last ? last_append_remark : ""});
  }

  /// The mark is created after the first file of this format, and before its first frame.
  void check_without_mark() {
    for (const auto& [number, state] : scan_.files) {
      if (state.head.format_2) continue;
      if (state.next_frame == number && number == scan_.files.rbegin()->first) continue;
      found(Condition::Damaged,
            (directory_ / disk::sync_mark_name).string() + ": the file is missing");
    }
  }

  std::filesystem::path directory_;
  bool from_disk_;
  JournalScan scan_;
  std::optional<disk::SyncMark> mark_;
  std::uint64_t next_frame_ = 0;
  std::map<InstanceId, Places> stretch_;  ///< What the frames since the last gap hold.
  bool after_gap_ = false;
};

}  // namespace

Result<JournalScan> scan_journal(const std::filesystem::path& directory, bool from_disk) {
  return Scanner{directory, from_disk}.run();
}

}  // namespace parley::journal
