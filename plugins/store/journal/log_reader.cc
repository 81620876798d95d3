// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/log_reader.h"

namespace parley::journal {
namespace {

class JournalCursor final : public RecordStream::Cursor {
 public:
  explicit JournalCursor(RecordReader reader) : reader_(std::move(reader)) {}
  std::optional<RecordStream::Record> next() override {
    if (reader_.at_end()) return std::nullopt;
    const Result<RecordStream::Record> record = reader_.next();
    if (!record) disk::exit_on_failed_read(record.error());
    return *record;
  }

 private:
  RecordReader reader_;
};

class JournalStream final : public RecordStream {
 public:
  JournalStream(std::filesystem::path directory, InstanceId instance, Places places, LogIndex last)
      : directory_(std::move(directory)),
        instance_(instance),
        places_(std::move(places)),
        last_(last) {}
  std::unique_ptr<Cursor> open() const override {
    return std::make_unique<JournalCursor>(RecordReader{directory_, instance_, places_});
  }
  LogIndex last() const override { return last_; }

 private:
  std::filesystem::path directory_;
  InstanceId instance_;
  Places places_;
  LogIndex last_;
};

Status read_snapshot(const std::filesystem::path& directory, const Place& place, Recovered& log) {
  Result<ChangeReader> changes = ChangeReader::open(directory, place);
  if (!changes) return changes.error();
  const Result<StoredChange> snapshot = changes->next();
  if (!snapshot) return snapshot.error();
  log.snapshot_index = LogIndex{snapshot->index};
  for (const Extent& extent : snapshot->chunks) {
    const Result<ByteView> chunk = changes->read(extent);
    if (!chunk) return chunk.error();
    log.snapshot_chunks.push_back(to_bytes(*chunk));
  }
  return {};
}

}  // namespace

Result<ChangeReader> ChangeReader::open(const std::filesystem::path& directory,
                                        const Place& start) {
  Result<FileReader> file = FileReader::open(path_of(directory, start.file));
  if (!file) return file.error();
  file->guess_head();
  ChangeReader reader{std::move(*file)};
  if (Status entered = reader.enter_frame(start.frame); !entered) return entered.error();
  reader.offset_ = start.offset;
  return reader;
}

Status ChangeReader::enter_frame(std::uint64_t offset) {
  const std::optional<FrameHead> frame = file_.frame_at(offset);
  if (!frame) return changed(offset);
  offset_ = offset + frame_head_size;
  frame_end_ = offset_ + frame->size;
  return {};
}

Result<StoredChange> ChangeReader::next() {
  while (offset_ == frame_end_) {
    if (Status entered = enter_frame(frame_end_); !entered) return entered.error();
  }
  std::optional<StoredChange> change = file_.change_at(offset_, frame_end_);
  if (!change) return changed(offset_);
  offset_ = change->end;
  return *std::move(change);
}

Result<ByteView> ChangeReader::read(const Extent& extent) {
  const ByteView bytes = file_.read(extent);
  if (bytes.size() != extent.size) return changed(extent.offset);
  return bytes;
}

Error ChangeReader::changed(std::uint64_t offset) const {
  if (file_.failure()) return *file_.failure();
  return {ErrorCode::Io, file_.file().path().string() +
                             ": expected an intact journal, found damage at byte " +
                             std::to_string(offset) + ": it changed while in use"};
}

Result<RecordStream::Record> RecordReader::next() {
  if (!runs_.empty() && runs_.begin()->first <= next_) {
    changes_.reset();
    Result<ChangeReader> changes = ChangeReader::open(directory_, runs_.begin()->second.start);
    if (!changes) return changes.error();
    changes_.emplace(std::move(*changes));
    runs_.erase(runs_.begin());
  }
  PARLEY_ASSERT(changes_.has_value() && !at_end());
  while (true) {
    const Result<StoredChange> change = changes_->next();
    if (!change) return change.error();
    if (change->instance != instance_ || change->kind != ChangeKind::Append) continue;
    if (change->index != next_) continue;  // The run begins with records that were trimmed.
    const Result<ByteView> bytes = changes_->read(change->record);
    if (!bytes) return bytes.error();
    return RecordStream::Record{LogIndex{next_++}, *bytes};
  }
}

Result<Recovered> read_log(const std::filesystem::path& directory, InstanceId instance,
                           const Places& places, bool as_stream) {
  Recovered log;
  if (places.snapshot()) {
    if (Status read = read_snapshot(directory, *places.snapshot(), log); !read) return read.error();
  }
  RecordReader records{directory, instance, places};
  if (as_stream) {
    const LogIndex last = records.at_end() ? log.snapshot_index : LogIndex{places.next() - 1};
    log.stream = std::make_shared<JournalStream>(directory, instance, places, last);
    return log;
  }
  while (!records.at_end()) {
    const Result<RecordStream::Record> record = records.next();
    if (!record) return record.error();
    log.records.push_back({record->index, to_bytes(record->bytes)});
  }
  return log;
}

}  // namespace parley::journal
