// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/stepped_snapshot.h"

#include "core/pool/notes.h"

namespace parley {
namespace {

/// No item of a role's log has this kind.
constexpr std::uint8_t snapshot_part_kind = 0x7F;
constexpr Duration checkpoint_part_interval = 4ms;

bool is_snapshot_part(const Recovered::Record& record) {
  return !record.bytes.empty() && record.bytes.front() == snapshot_part_kind;
}

/// Stands in for a role's component, and notes where its snapshot belongs.
class ComponentPlaceholder final : public Component {
 public:
  ComponentPlaceholder(const Bytes& image, std::uint64_t& offset)
      : image_(image), offset_(offset) {}
  Bytes call(std::string_view /*function*/, ByteView /*arguments*/) override { return {}; }
  void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*in*/) override {}
  Bytes snapshot() const override {
    offset_ = image_.size();
    return {};
  }
  bool restore(ByteView /*snapshot*/) override { return false; }

 private:
  const Bytes& image_;
  std::uint64_t& offset_;
};

Bytes image_of_parts(ByteView snapshot, const std::vector<ByteView>& parts) {
  constexpr std::size_t sizes_size = 3 * sizeof(std::uint64_t);
  PARLEY_ASSERT(snapshot.size() >= sizes_size);
  Reader sizes{snapshot.last(sizes_size)};
  const std::uint64_t offset = sizes.u64();
  const std::uint64_t role_size = sizes.u64();
  const std::uint64_t size = sizes.u64();
  Bytes image;
  image.reserve(size + sizes_size);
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
  if (std::ranges::none_of(log.records, is_snapshot_part)) return std::nullopt;
  Recovered whole{.snapshot_index = log.snapshot_index};
  std::vector<ByteView> parts;
  for (const Recovered::Record& record : log.records) {
    whole.records.push_back({record.index, is_snapshot_part(record) ? Bytes{} : record.bytes});
    Reader in{record.bytes};
    if (in.u8() == snapshot_part_kind && in.varint() == log.snapshot_index.value)
      parts.push_back(in.rest());
  }
  if (parts.empty()) {
    whole.snapshot_chunks = log.snapshot_chunks;
  } else {
    whole.snapshot_chunks.push_back(image_of_parts(log.snapshot_chunks.at(0), parts));
  }
  return whole;
}

void SteppedSnapshot::take_over(RoleMachine& machine, bool writes_in_background) {
  PARLEY_ASSERT(!is_in_charge());
  due_after_ = std::exchange(machine.snapshot_after_, UINT64_MAX);
  mode_ = writes_in_background ? WriteMode::Background : WriteMode::Blocking;
}

/// A snapshot advances twice as fast as the log grows, so that it ends before the next is due.
bool SteppedSnapshot::is_behind(const RoleMachine& machine) const {
  if (!image_) {
    return is_ordered_ ||
           machine.log_bytes_ >= std::max(due_after_.value_or(UINT64_MAX), machine.image_bytes_);
  }
  return image_->written <
         std::max(2 * (machine.log_bytes_ - image_->replaced_bytes), image_->ordered);
}

void SteppedSnapshot::review(const RoleMachine& machine, Effects& effects) {
  if (is_timer_set_ || (checkpoints_.empty() && !is_behind(machine))) return;
  const Duration pause = is_behind(machine) ? Duration{} : checkpoint_part_interval;
  is_timer_set_ = true;
  effects.push_back(SetTimer{timer, pause, pause});
}

/// It ignores CompactionOrder::holds, because only a snapshot shows how much the role has
/// discarded.
void SteppedSnapshot::on_order(const Submit& submit, const RoleMachine& machine, Effects& effects) {
  const CompactionOrder order = decode<CompactionOrder>(submit.value).value_or(CompactionOrder{});
  CompactionStatus status{.snapshot = machine.image_bytes_, .log = machine.log_bytes_};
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

SharedBytes SteppedSnapshot::Image::next_part() {
  if (written >= role.size()) {
    role = Bytes{};
    return object.next();
  }
  const ByteView rest = ByteView{role}.subspan(written);
  return SharedBytes{rest.first(std::min(rest.size(), ImageParts::part_size))};
}

void SteppedSnapshot::on_timer(RoleMachine& machine, ByteView head, const Object& state,
                               std::pair<std::uint64_t, std::uint64_t> entries, Effects& effects) {
  is_timer_set_ = false;
  if (checkpoints_.empty() && !is_behind(machine)) return;
  if (!image_) {
    image_ = begin(machine, head, state, effects);
    image_->applied_entries = entries.first;
    is_ordered_ = false;
  }
  Image& image = *image_;
  for (bool is_due = true; is_due && !image.is_complete(); is_due = is_behind(machine)) {
    const SharedBytes part = image.next_part();
    image.written += part.size();
    append(machine, image.index, part, effects);
  }
  if (!image.is_complete()) return;
  finish(machine, image, effects);
  const CheckpointResult result{true, entries.second - image.applied_entries};
  for (const RequestId request : std::exchange(checkpoints_, {}))
    effects.push_back(result.reply_to(request));
  image_.reset();
}

/// The machine goes on logging as if there were no snapshot, because a crash may interrupt it.
SteppedSnapshot::Image SteppedSnapshot::begin(RoleMachine& machine, ByteView head,
                                              const Object& state, Effects& effects) const {
  PARLEY_ASSERT(!machine.drawing_ && machine.record_.empty());
  Image image{.object = {{}, state},
              .index = LogIndex{machine.last_record_.value + 1},
              .replaced_bytes = machine.log_bytes_};
  // A snapshot must stand for more records than the previous one.
  append(machine, image.index, {}, effects);
  const SharedBytes unused_place = written([](Writer& out) { write_image_place(out, {}); });
  static_cast<void>(image.object.next_bytes(unused_place.size()));
  machine.endorsements_.collect(*machine.role_, machine.known_, *machine.tables_);
  ComponentPlaceholder placeholder{image.role, image.component_offset};
  Component* const component = std::exchange(machine.component_, &placeholder);
  StateWriter out{image.role};
  machine.encode_lasting(out);
  machine.attach(component);
  image.role_size = image.role.size();
  out.raw(head);
  return image;
}

void SteppedSnapshot::append(RoleMachine& machine, LogIndex index, ByteView part,
                             Effects& effects) const {
  const SharedBytes head = written([&](Writer& out) {
    out.u8(snapshot_part_kind);
    out.varint(index.value);
  });
  ++machine.last_record_.value;
  effects.push_back(Persist{Append{SharedBytes{head, part}}, mode_});
}

void SteppedSnapshot::finish(RoleMachine& machine, const Image& image, Effects& effects) const {
  const SharedBytes sizes = written([&](Writer& out) {
    for (const std::uint64_t size : {image.component_offset, image.role_size, image.written})
      out.u64(size);
  });
  machine.log_bytes_ -= image.replaced_bytes;
  machine.image_bytes_ = image.written;
  const WriteMode mode = checkpoints_.empty() ? mode_ : WriteMode::Blocking;
  effects.push_back(Note{&program_notes::compacted, {image.index.value, image.written}});
  effects.push_back(Persist{Snapshot{image.index, {SharedBytes{machine.tag_, sizes}}}, mode});
  effects.push_back(Persist{TrimPrefix{image.index}, mode});
}

void SteppedSnapshot::encode(StateWriter& out) const {
  out.flag(is_ordered_);
  out.flag(is_timer_set_);
  out.varint(checkpoints_.size());
  for (const RequestId request : checkpoints_) out.varint(request.value);
  out.flag(image_.has_value());
  if (!image_) return;
  for (const std::uint64_t number : {image_->index.value, image_->written, image_->ordered})
    out.varint(number);
}

}  // namespace parley
