// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/stepped_snapshot.h"

#include "core/api/recovered_records.h"
#include "core/pool/notes.h"

namespace parley {
namespace {

/// No item of a role's log or of a StoredLog has this kind.
constexpr std::uint8_t snapshot_part_kind = 0x7F;
constexpr Duration checkpoint_part_interval = 4ms;
/// The replica cannot catch up meanwhile.
constexpr Duration fetched_part_interval = 1ms;

bool is_snapshot_part(ByteView record) {
  return !record.empty() && record.front() == snapshot_part_kind;
}

/// Nothing for a record that is no part of the log's snapshot.
ByteView part_of_snapshot(ByteView record, const Recovered& log) {
  Reader in{record};
  const bool is_part = in.u8() == snapshot_part_kind && in.varint() == log.snapshot_index.value;
  return is_part ? in.rest() : ByteView{};
}

struct SnapshotSizes {
  std::uint64_t component_offset = 0;
  std::uint64_t consensus = 0;
  std::uint64_t whole = 0;

  static SnapshotSizes of(ByteView snapshot) {
    constexpr std::size_t size = 3 * sizeof(std::uint64_t);
    PARLEY_ASSERT(snapshot.size() >= size);
    Reader in{snapshot.last(size)};
    return {in.u64(), in.u64(), in.u64()};
  }
};

/// A log in which each part of a snapshot is an empty record.
class LogWithoutParts final : public RecordStream {
 public:
  LogWithoutParts(const Recovered& log, std::function<void()> before_record)
      : log_(log), before_record_(std::move(before_record)) {}

  std::unique_ptr<Cursor> open() const override { return std::make_unique<OwnCursor>(*this); }
  LogIndex last() const override {
    if (log_.stream != nullptr) return log_.stream->last();
    return log_.records.empty() ? log_.snapshot_index : log_.records.back().index;
  }

 private:
  class OwnCursor final : public Cursor {
   public:
    explicit OwnCursor(const LogWithoutParts& of) : of_(of), records_(of.log_) {}
    std::optional<Record> next() override {
      of_.before_record_();
      std::optional<Record> record = records_.next();
      if (record && is_snapshot_part(record->bytes)) record->bytes = {};
      return record;
    }

   private:
    const LogWithoutParts& of_;
    RecoveredRecords records_;
  };

  const Recovered& log_;
  std::function<void()> before_record_;
};

Bytes image_of_parts(ByteView snapshot, const std::vector<ByteView>& parts) {
  const auto [offset, role_size, size] = SnapshotSizes::of(snapshot);
  Bytes image;
  image.reserve(size + snapshot.size());
  Writer out{image};
  const auto copy = [&](std::uint64_t from, std::uint64_t to) {
    for (const ByteView part : parts) {
      const std::size_t skipped = std::min<std::uint64_t>(from, part.size());
      const std::size_t end = std::min<std::uint64_t>(to, part.size());
      out.raw(part.first(end).subspan(skipped));
      from -= skipped;
      to -= end;
    }
    PARLEY_ASSERT(to == 0 && "the log lacks a part of its snapshot");
  };
  copy(0, offset);
  out.varint(size - role_size);
  copy(role_size, size);
  copy(offset + 1, role_size);
  return image;
}

}  // namespace

std::optional<Recovered> SteppedSnapshot::assemble(const Recovered& log) {
  if (std::ranges::none_of(log.records, is_snapshot_part, &Recovered::Record::bytes))
    return std::nullopt;
  Recovered whole{.snapshot_index = log.snapshot_index};
  std::vector<ByteView> parts;
  for (const Recovered::Record& record : log.records) {
    whole.records.push_back(
        {record.index, is_snapshot_part(record.bytes) ? Bytes{} : record.bytes});
    if (const ByteView part = part_of_snapshot(record.bytes, log); !part.empty())
      parts.push_back(part);
  }
  if (parts.empty()) {
    whole.snapshot_chunks = log.snapshot_chunks;
  } else {
    whole.snapshot_chunks.push_back(image_of_parts(log.snapshot_chunks.at(0), parts));
  }
  return whole;
}

SteppedSnapshot::Resumed SteppedSnapshot::resume(
    const Recovered& log, const std::function<void(PartReader&)>& restore_component,
    std::function<void()> before_record) {
  Resumed resumed{{.snapshot_index = log.snapshot_index,
                   .stream = std::make_shared<LogWithoutParts>(log, std::move(before_record))}};
  if (log.snapshot_chunks.empty()) return resumed;
  RecoveredRecords records{log};
  bool has_parts = false;
  const NextPart next = [&]() -> ByteView {
    while (const std::optional<RecordStream::Record> record = records.next()) {
      const ByteView part = part_of_snapshot(record->bytes, log);
      has_parts = has_parts || !part.empty();
      if (!part.empty()) return part;
    }
    return {};
  };
  PartReader in{next};
  static_cast<void>(in.peek());
  if (!has_parts) {
    resumed.log.snapshot_chunks = log.snapshot_chunks;
    return resumed;
  }
  const SnapshotSizes sizes = SnapshotSizes::of(log.snapshot_chunks.front());
  resumed.log.snapshot_chunks.push_back(to_bytes(in.raw(sizes.consensus)));
  resumed.image_bytes = sizes.whole;
  restore_component(in);
  return resumed;
}

void SteppedSnapshot::take_over(Consensus& consensus, bool writes_in_background) {
  PARLEY_ASSERT(!is_in_charge());
  due_after_ = consensus.hand_over_snapshots();
  mode_ = writes_in_background ? WriteMode::Background : WriteMode::Blocking;
}

/// A snapshot advances twice as fast as the log grows, so that it ends before the next is due.
bool SteppedSnapshot::is_behind(const Consensus& consensus) const {
  const Consensus::Stored stored = consensus.stored();
  if (!image_) {
    return is_ordered_ ||
           stored.log_bytes >= std::max(due_after_.value_or(UINT64_MAX), stored.image_bytes);
  }
  return image_->written <
         std::max(2 * (stored.log_bytes - image_->replaced_bytes), image_->ordered);
}

void SteppedSnapshot::review(const Consensus& consensus, Effects& effects) {
  if (is_timer_set_ || (!is_awaited() && !is_behind(consensus))) return;
  const Duration interval = stores_state_ ? fetched_part_interval : checkpoint_part_interval;
  const Duration pause = is_behind(consensus) ? Duration{} : interval;
  is_timer_set_ = true;
  effects.push_back(SetTimer{timer, pause, pause});
}

/// It ignores CompactionOrder::holds, because only a snapshot shows how much the role has
/// discarded.
void SteppedSnapshot::on_order(const Submit& submit, const Consensus& consensus, Effects& effects) {
  const CompactionOrder order = decode<CompactionOrder>(submit.value).value_or(CompactionOrder{});
  CompactionStatus status{.snapshot = consensus.stored().image_bytes,
                          .log = consensus.stored().log_bytes};
  if (image_) {
    status.written = image_->written;
    image_->ordered = std::max(image_->ordered, image_->written + order.bytes);
  }
  is_ordered_ = !image_ && (is_ordered_ || order.begins);
  effects.push_back(Reply{submit.request, parley::encode(status)});
}

void SteppedSnapshot::on_checkpoint(RequestId request) {
  checkpoints_.push_back(request);
  abandon();
}

void SteppedSnapshot::store_state() {
  stores_state_ = true;
  abandon();
}

SharedBytes SteppedSnapshot::Image::next_part() {
  if (written >= role.size()) {
    role = Bytes{};
    return object.next();
  }
  const ByteView rest = ByteView{role}.subspan(written);
  return SharedBytes{rest.first(std::min(rest.size(), ImageParts::part_size))};
}

void SteppedSnapshot::on_timer(Consensus& consensus, ByteView head, const Object& state,
                               std::pair<std::uint64_t, std::uint64_t> entries, Effects& effects) {
  // A hurried call comes from no timer.
  const bool is_hurried = std::exchange(is_hurried_, false);
  is_timer_set_ = is_timer_set_ && is_hurried;
  if (!is_awaited() && !is_behind(consensus)) return;
  if (!image_) {
    image_ = begin(consensus, head, state, effects);
    image_->applied_entries = entries.first;
    is_ordered_ = false;
  }
  Image& image = *image_;
  for (bool is_due = true; is_due && !image.is_complete();
       is_due = is_hurried || is_behind(consensus)) {
    const SharedBytes part = image.next_part();
    image.written += part.size();
    append(consensus, image.index, part, effects);
  }
  if (!image.is_complete()) return;
  finish(consensus, image, effects);
  const CheckpointResult result{true, entries.second - image.applied_entries};
  for (const RequestId request : std::exchange(checkpoints_, {}))
    effects.push_back(result.reply_to(request));
  image_.reset();
  stores_state_ = false;
}

/// The consensus goes on logging as if there were no snapshot, because a crash may interrupt it.
SteppedSnapshot::Image SteppedSnapshot::begin(Consensus& consensus, ByteView head,
                                              const Object& state, Effects& effects) const {
  Image image{.object = {{}, state},
              .index = LogIndex{consensus.stored().last_record.value + 1},
              .replaced_bytes = consensus.stored().log_bytes};
  // A snapshot must stand for more records than the previous one.
  append(consensus, image.index, {}, effects);
  const SharedBytes unused_place = written([](Writer& out) { write_image_place(out, {}); });
  static_cast<void>(image.object.next_bytes(unused_place.size()));
  Consensus::Image own = consensus.image();
  image.role = std::move(own.bytes);
  image.component_offset = own.component_offset;
  image.role_size = image.role.size();
  Writer{image.role}.raw(head);
  return image;
}

void SteppedSnapshot::append(Consensus& consensus, LogIndex index, ByteView part,
                             Effects& effects) const {
  const SharedBytes head = written([&](Writer& out) {
    out.u8(snapshot_part_kind);
    out.varint(index.value);
  });
  Consensus::Stored stored = consensus.stored();
  ++stored.last_record.value;
  consensus.set_stored(stored);
  effects.push_back(Persist{Append{SharedBytes{head, part}}, mode_});
}

void SteppedSnapshot::finish(Consensus& consensus, const Image& image, Effects& effects) const {
  const SharedBytes sizes = written([&](Writer& out) {
    for (const std::uint64_t size : {image.component_offset, image.role_size, image.written})
      out.u64(size);
  });
  const Consensus::Stored stored = consensus.stored();
  consensus.set_stored(
      {stored.last_record, stored.log_bytes - image.replaced_bytes, image.written});
  const WriteMode mode = is_awaited() ? WriteMode::Blocking : mode_;
  effects.push_back(Note{&program_notes::compacted, {image.index.value, image.written}});
  effects.push_back(Persist{Snapshot{image.index, {SharedBytes{consensus.tag(), sizes}}}, mode});
  effects.push_back(Persist{TrimPrefix{image.index}, mode});
}

void SteppedSnapshot::encode(StateWriter& out) const {
  out.flag(is_ordered_);
  out.flag(is_timer_set_);
  if (stores_state_) out.flag(true);
  out.varint(checkpoints_.size());
  for (const RequestId request : checkpoints_) out.varint(request.value);
  out.flag(image_.has_value());
  if (!image_) return;
  for (const std::uint64_t number : {image_->index.value, image_->written, image_->ordered})
    out.varint(number);
}

}  // namespace parley
