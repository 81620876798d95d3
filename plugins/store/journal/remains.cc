// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/remains.h"

#include <algorithm>
#include <map>

#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/journal/file_reader.h"
#include "plugins/store/journal/tail.h"

namespace parley::journal {
namespace {

class RemainsReader {
 public:
  void read_file(FileReader& file, FileNumber number) {
    file.guess_head();
    ends_in_damage_ = true;
    std::uint64_t end = file_head_size;
    std::uint64_t next_frame = number;
    for (std::optional<std::uint64_t> at = file.find_frame(file_head_size); at;) {
      const std::optional<FrameHead> frame = file.frame_at(*at);
      if (!frame || frame->number <= last_frame_) return;
      if (frame->number != last_frame_ + 1) on_gap();
      last_frame_ = frame->number;
      next_frame = last_frame_ + 1;
      end = *at + frame_head_size + frame->size;
      for (std::uint64_t offset = *at + frame_head_size; offset < end;) {
        const std::optional<StoredChange> change = file.change_at(offset, end);
        if (!change || !apply(file, *change)) on_gap();
        offset = change ? change->end : end;
      }
      at = file.find_frame(end);
    }
    ends_in_damage_ =
        next_frame != last_frame_ + 1 || judge_tail(file, end, next_frame) == Tail::Damaged;
  }

  std::vector<LogRemains> finish(const disk::SyncMark& mark, bool has_newest) {
    // A node takes a log with an end for one that lacks at most an append that was never synced.
    if (last_frame_ < mark.synced || mark.has_lost_successor || !has_newest || ends_in_damage_)
      on_gap();
    std::vector<LogRemains> all;
    all.reserve(logs_.size());
    for (auto& [instance, remains] : logs_) all.push_back(std::move(remains));
    return all;
  }

 private:
  void on_gap() {
    for (auto& [instance, remains] : logs_) remains.has_end = false;
  }

  /// Returns false, and changes nothing, if the content cannot be read.
  bool apply(FileReader& file, const StoredChange& change) {
    Bytes record = change.record.size == 0 ? Bytes{} : to_bytes(file.read(change.record));
    if (record.size() != change.record.size) return false;
    std::vector<Bytes> chunks;
    for (const Extent& extent : change.chunks) {
      chunks.push_back(to_bytes(file.read(extent)));
      if (chunks.back().size() != extent.size) return false;
    }
    LogRemains& remains =
        logs_.try_emplace(change.instance, LogRemains{change.instance}).first->second;
    Recovered& log = remains.log;
    const LogIndex index{change.index};
    if (change.kind == ChangeKind::Snapshot) {
      log.snapshot_index = index;
      log.snapshot_chunks = std::move(chunks);
      std::erase_if(log.records, [&](const auto& each) { return each.index <= index; });
    } else if (change.kind != ChangeKind::TrimPrefix) {
      while (!log.records.empty() && log.records.back().index >= index) log.records.pop_back();
      const LogIndex last = log.records.empty() ? log.snapshot_index : log.records.back().index;
      remains.has_end = change.kind == ChangeKind::Append || last.value + 1 == index.value;
      if (change.kind == ChangeKind::Append) log.records.push_back({index, std::move(record)});
    }
    return true;
  }

  std::map<InstanceId, LogRemains> logs_;
  std::uint64_t last_frame_ = 0;
  bool ends_in_damage_ = false;  ///< Of the file that was read last.
};

}  // namespace

std::vector<LogRemains> remains_of(const std::filesystem::path& directory) {
  StoreReport ignored;
  const auto mark = disk::read_sync_mark(directory, current_format, ignored);
  const Result<std::vector<std::filesystem::path>> paths = disk::list_files(directory);
  if (!mark || !*mark || !paths) return {};
  RemainsReader reader;
  bool has_newest = false;
  for (const std::filesystem::path& path : *paths) {
    const FileNumber number = file_number_of(path).value_or(0);
    if (number < (*mark)->oldest_file) continue;
    Result<FileReader> file = FileReader::open(path);
    if (!file) continue;
    reader.read_file(*file, number);
    has_newest = has_newest || (file->head() && file->head()->salt == (*mark)->file_identity &&
                                file->size() >= (*mark)->file_size);
  }
  // A stale mark does not say how many frames were lost with the newest file or its end.
  if (!has_newest && (*mark)->may_be_stale()) return {};
  return reader.finish(**mark, has_newest);
}

}  // namespace parley::journal
