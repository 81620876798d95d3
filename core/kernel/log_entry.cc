// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/log_entry.h"

#include "core/api/recovered_records.h"
#include "core/base/assert.h"

namespace parley {

SharedBytes wrap(const LogHead& head, ByteView record, SharedBytes donor) {
  Bytes out;
  out.reserve(2);
  Writer writer{out};
  writer.varint(head.finished.size());
  for (const PublicationId id : head.finished) writer.varint(id.value);
  encode_publications(writer, head.begun);
  return SharedBytes{out, record, donor};
}

namespace {

/// What the kernel wrote in front of a machine's record.
struct StoredHead {
  std::vector<PublicationId> finished;
  std::vector<std::pair<PublicationKey, Publication>> begun;
};

struct HeadDecoder {
  InstanceId instance;
  PrincipalId self;
  std::uint32_t principals_count;

  /// Leaves the reader at the machine's record.
  StoredHead read(Reader& reader) const {
    StoredHead head;
    for (std::uint64_t left = reader.varint(); left > 0; --left) {
      head.finished.push_back(PublicationId{reader.varint()});
      PARLEY_ASSERT(reader.ok());
    }
    head.begun = decode_publications(reader, instance, self, principals_count);
    PARLEY_ASSERT(reader.ok());
    return head;
  }
};

/// A store's stream of records, without their heads.
class UnwrappedStream final : public RecordStream {
 public:
  UnwrappedStream(std::shared_ptr<const RecordStream> stored, const HeadDecoder& heads)
      : stored_(std::move(stored)), heads_(heads) {}

  std::unique_ptr<Cursor> open() const override {
    return std::make_unique<UnwrappedCursor>(stored_->open(), heads_);
  }
  LogIndex last() const override { return stored_->last(); }

 private:
  class UnwrappedCursor final : public Cursor {
   public:
    UnwrappedCursor(std::unique_ptr<Cursor> stored, const HeadDecoder& heads)
        : stored_(std::move(stored)), heads_(heads) {}

    std::optional<Record> next() override {
      const std::optional<Record> record = stored_->next();
      if (!record) return std::nullopt;
      Reader reader{record->bytes};
      heads_.read(reader);
      return Record{record->index, reader.rest()};
    }

   private:
    std::unique_ptr<Cursor> stored_;
    HeadDecoder heads_;
  };

  std::shared_ptr<const RecordStream> stored_;
  HeadDecoder heads_;
};

}  // namespace

Unwrapped unwrap(const Recovered& stored, InstanceId instance, PrincipalId self,
                 std::uint32_t principals_count) {
  Unwrapped result;
  const HeadDecoder heads{instance, self, principals_count};
  const auto take_head = [&](Reader& reader) {
    StoredHead head = heads.read(reader);
    for (const PublicationId id : head.finished) result.publications.erase({instance, id});
    for (auto& [key, publication] : head.begun) {
      result.publications.insert_or_assign(key, std::move(publication));
    }
  };
  result.recovered.snapshot_index = stored.snapshot_index;
  for (std::size_t i = 0; i < stored.snapshot_chunks.size(); ++i) {
    if (i > 0) {
      result.recovered.snapshot_chunks.push_back(stored.snapshot_chunks[i]);
      continue;
    }
    Reader reader{stored.snapshot_chunks[i]};
    take_head(reader);
    PARLEY_ASSERT(reader.finished());
  }
  RecoveredRecords records{stored};
  while (const std::optional<RecordStream::Record> record = records.next()) {
    Reader reader{record->bytes};
    take_head(reader);
    if (stored.stream != nullptr) continue;
    result.recovered.records.push_back({record->index, to_bytes(reader.rest())});
  }
  if (stored.stream != nullptr) {
    result.recovered.stream = std::make_shared<UnwrappedStream>(stored.stream, heads);
  }
  return result;
}

}  // namespace parley
