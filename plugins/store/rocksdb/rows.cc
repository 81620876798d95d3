// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/rows.h"

#include "plugins/store/disk/file.h"

namespace parley::rocksdb {
namespace {

std::unique_ptr<engine::Iterator> row_at(engine::DB& db, const std::string& key) {
  engine::ReadOptions options;
  options.fill_cache = false;
  std::unique_ptr<engine::Iterator> row{db.NewIterator(options)};
  row->Seek(key);
  return row;
}

std::string_view key_at(const engine::Iterator& row) {
  return {row.key().data(), row.key().size()};
}

/// Follows the rows of one instance, which come in the order of their keys: head, chunks, records.
class LogSurvey {
 public:
  /// Returns what is wrong with the row; empty: nothing.
  std::string add(std::string_view key, ByteView value) {
    const std::optional<ByteView> content = open_value(key, value);
    if (!content) {
      return "expected an intact entry, found a damaged one at key " +
             engine::Slice{key.data(), key.size()}.ToString(/*hex=*/true);
    }
    const std::uint64_t number = number_of(key);
    const auto part = static_cast<Part>(key[2]);
    if (part == Part::Head) {
      const std::optional<Head> head = decode_head(*content);
      if (!head) return "the log's header is malformed";
      log_ = {*head, head->trimmed};
    } else if (part == Part::Chunk && number == chunks_ && number < log_.head.chunks_count) {
      ++chunks_;
    } else if (part == Part::Record && number == log_.last + 1) {
      log_.last = number;
    } else {
      return "expected record " + std::to_string(log_.last + 1) + ", found " +
             std::to_string(number);
    }
    return {};
  }

  const Log& log() const { return log_; }
  bool has_whole_snapshot() const { return chunks_ == log_.head.chunks_count; }

 private:
  Log log_;
  std::uint64_t chunks_ = 0;
};

/// Reads consecutive rows of one part of an instance's log.
class RowReader {
 public:
  RowReader(engine::DB& db, InstanceId instance, Part part, std::uint64_t first)
      : db_(db), instance_(instance), part_(part), next_(first) {}

  std::uint64_t next_number() const { return next_; }
  /// The content is valid until the next call.
  Result<ByteView> next() {
    const std::string key = key_of(instance_, part_, next_++);
    if (row_) {
      row_->Next();
    } else {
      row_ = row_at(db_, key);
    }
    if (row_->Valid() && key_at(*row_) == key) {
      if (const auto content = open_value(key, view(row_->value()))) return *content;
    }
    return Error{ErrorCode::Io, db_.GetName() + ": instance " + std::to_string(instance_.value) +
                                    ": entry " + std::to_string(next_ - 1) +
                                    " was damaged while in use (status of the read: " +
                                    row_->status().ToString() + ")"};
  }

 private:
  engine::DB& db_;
  InstanceId instance_;
  Part part_;
  std::uint64_t next_;
  std::unique_ptr<engine::Iterator> row_;
};

class RowCursor final : public RecordStream::Cursor {
 public:
  RowCursor(engine::DB& db, InstanceId instance, const Log& log)
      : rows_(db, instance, Part::Record, log.head.trimmed + 1), last_(log.last) {}
  std::optional<RecordStream::Record> next() override {
    const LogIndex index{rows_.next_number()};
    if (index.value > last_) return std::nullopt;
    const Result<ByteView> content = rows_.next();
    if (!content) disk::exit_on_failed_read(content.error());
    return RecordStream::Record{index, *content};
  }

 private:
  RowReader rows_;
  std::uint64_t last_;
};

class RowStream final : public RecordStream {
 public:
  RowStream(engine::DB& db, InstanceId instance, const Log& log)
      : db_(db), instance_(instance), log_(log) {}
  std::unique_ptr<Cursor> open() const override {
    return std::make_unique<RowCursor>(db_, instance_, log_);
  }
  LogIndex last() const override {
    return LogIndex{log_.last > log_.head.trimmed ? log_.last : log_.head.snapshot_index};
  }

 private:
  engine::DB& db_;
  InstanceId instance_;
  Log log_;
};

}  // namespace

Survey survey_rows(engine::DB& db) {
  Survey survey;
  const auto found = [&](const std::string& damage) {
    if (survey.damage.empty()) survey.damage = damage;
  };
  for (std::uint32_t from = 0; from <= UINT16_MAX;) {
    const auto row =
        row_at(db, key_of(InstanceId{static_cast<std::uint16_t>(from)}, Part::Head, 0));
    if (!row->status().ok()) found(row->status().ToString());
    if (!row->Valid()) break;
    if (row->key().size() != key_size) {
      found("expected the key of an entry, found " + row->key().ToString(/*hex=*/true));
      break;
    }
    const InstanceId instance = instance_of(key_at(*row));
    const std::string name = "instance " + std::to_string(instance.value) + ": ";
    LogSurvey log;
    for (; row->Valid() && row->key().size() == key_size && instance_of(key_at(*row)) == instance;
         row->Next()) {
      const std::string damage = log.add(key_at(*row), view(row->value()));
      if (!damage.empty()) found(name + damage);
    }
    if (!row->status().ok()) found(row->status().ToString());
    survey.instances.insert(instance);
    if (log.has_whole_snapshot()) {
      survey.logs[instance] = log.log();
      survey.digest += digest_of(instance, log.log());
    } else {
      found(name + "a chunk of the snapshot is missing");
    }
    from = instance.value + 1u;
  }
  return survey;
}

Result<Recovered> read_rows(engine::DB& db, InstanceId instance, const Log& log, bool as_stream) {
  Recovered recovered{LogIndex{log.head.snapshot_index}};
  for (RowReader chunks{db, instance, Part::Chunk, 0};
       chunks.next_number() < log.head.chunks_count;) {
    const Result<ByteView> chunk = chunks.next();
    if (!chunk) return chunk.error();
    recovered.snapshot_chunks.push_back(to_bytes(*chunk));
  }
  if (as_stream) {
    recovered.stream = std::make_shared<RowStream>(db, instance, log);
    return recovered;
  }
  for (RowReader records{db, instance, Part::Record, log.head.trimmed + 1};
       records.next_number() <= log.last;) {
    const LogIndex index{records.next_number()};
    const Result<ByteView> record = records.next();
    if (!record) return record.error();
    recovered.records.push_back({index, to_bytes(*record)});
  }
  return recovered;
}

}  // namespace parley::rocksdb
