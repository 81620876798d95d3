// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/snapshot.h"

namespace parley::mvcc {
namespace {

constexpr std::uint8_t snapshot_magic = 'M';
constexpr std::uint8_t snapshot_format = 1;

enum RecordKind : std::uint8_t { end_record, lease_record, version_record };

/// An export skips replaced versions, and a part must end in time even if it skips many.
constexpr std::size_t skipped_version_bytes = 64;

struct RecordCursor {
  bool is_at_versions = false;
  std::int64_t lease = INT64_MIN;
  Moment moment{};

  static RecordCursor decode(ByteView bytes) {
    if (bytes.empty()) return {};
    Reader in{bytes};
    return {in.flag(),
            static_cast<std::int64_t>(in.u64()),
            {static_cast<std::int64_t>(in.u64()), in.u32()}};
  }
  Bytes encode() const {
    Bytes bytes;
    Writer out{bytes};
    out.flag(is_at_versions);
    out.u64(static_cast<std::uint64_t>(lease));
    out.u64(static_cast<std::uint64_t>(moment.revision));
    out.u32(moment.step);
    return bytes;
  }
};

void write_numbers(Writer& out, std::initializer_list<std::int64_t> numbers) {
  for (const std::int64_t number : numbers) out.varint(static_cast<std::uint64_t>(number));
}

std::int64_t read_counter(PartReader& in, std::int64_t most = counter_max) {
  const std::uint64_t number = in.varint();
  if (number > static_cast<std::uint64_t>(most)) in.fail();
  return in.ok() ? static_cast<std::int64_t>(number) : 0;
}

std::uint32_t read_step(PartReader& in) {
  return static_cast<std::uint32_t>(read_counter(in, UINT32_MAX));
}

bool read_version(PartReader& in, History& history) {
  Version::Head head{.revision = read_counter(in)};
  head.step = read_step(in);
  head.created = read_counter(in, head.revision);
  head.number = read_counter(in);
  head.lease = static_cast<std::int64_t>(in.varint());
  const std::string key{text_of(in.bytes(request_size_max))};
  const Text value = text_of(in.bytes(request_size_max - key.size()));
  const bool is_bare = head.created == 0 && head.lease == 0 && value.empty();
  return in.ok() && !key.empty() && head.revision > 0 && (head.number > 0 || is_bare) &&
         history.load({head, key, value});
}

}  // namespace

void write_head(const State& state, Extent extent, Bytes& out) {
  History::Bounds bounds = state.history.bounds();
  if (extent == Extent::CurrentKeys)
    bounds = {bounds.revision, bounds.revision, {bounds.revision + 1}};
  Writer writer{out};
  writer.u8(snapshot_magic);
  writer.u8(snapshot_format);
  write_numbers(writer,
                {bounds.revision, bounds.compacted, bounds.unswept.revision, bounds.unswept.step,
                 state.applied, state.leases.clock().now_ms, state.leases.clock().logged_ms});
  writer.flag(state.awaits_time);
  const std::size_t marks = extent == Extent::History ? state.age_marks.size() : 0;
  writer.varint(marks);
  for (const AgeMark& mark : std::span{state.age_marks}.first(marks))
    write_numbers(writer, {mark.stamp_ms, mark.revision});
}

State read_head(PartReader& in) {
  if (in.u8() != snapshot_magic || in.u8() != snapshot_format) in.fail();
  History::Bounds bounds{read_counter(in)};
  bounds.compacted = read_counter(in, bounds.revision);
  bounds.unswept = {read_counter(in, bounds.compacted + 1), read_step(in)};
  State state{.history = History{bounds}, .applied = read_counter(in)};
  state.leases = Leases{{read_counter(in), read_counter(in)}};
  state.awaits_time = read_counter(in, 1) == 1;
  for (std::int64_t left = read_counter(in, State::age_marks_max); left > 0; --left)
    state.age_marks.push_back({read_counter(in), read_counter(in, bounds.revision)});
  if (bounds.revision == 0) in.fail();
  return state;
}

bool write_records(const State& state, Extent extent, Bytes& cursor, std::size_t size, Bytes& out) {
  const RecordCursor start = RecordCursor::decode(cursor);
  const std::size_t size_before = out.size();
  std::size_t skipped = 0;
  const auto is_full = [&] { return out.size() - size_before + skipped > size; };
  Writer writer{out};
  for (auto at = state.leases.from(start.lease); at && !start.is_at_versions; at.next()) {
    if (is_full()) {
      cursor = RecordCursor{.lease = at->id}.encode();
      return true;
    }
    writer.u8(lease_record);
    write_numbers(writer, {at->id, at->ttl_seconds, at->deadline_ms});
  }
  for (History::Timeline at = state.history.since(start.moment); at; at.next()) {
    if (is_full()) {
      cursor = RecordCursor{.is_at_versions = true, .moment = at->moment()}.encode();
      return true;
    }
    const Version* const kept = extent == Extent::History ? &*at : state.history.find(at->key());
    if (kept == nullptr || kept->moment() != at->moment()) {
      skipped += skipped_version_bytes;
      continue;
    }
    writer.u8(version_record);
    write_numbers(writer,
                  {at->revision(), at->moment().step, at->created(), at->number(), at->lease()});
    writer.text(at->key());
    writer.text(at->value());
  }
  cursor.clear();
  return false;
}

void end_records(Bytes& out) {
  out.push_back(end_record);
}

void discard_records(State& state, Extent extent, ByteView cursor) {
  const RecordCursor next = RecordCursor::decode(cursor);
  if (next.is_at_versions) state.history.discard_before(next.moment, extent == Extent::CurrentKeys);
}

void read_records(PartReader& in, State& state, std::uint64_t quota) {
  while (in.ok() && state.charged_bytes() <= quota) {
    const std::uint8_t kind = in.u8();
    if (kind == end_record) return;
    const bool is_valid = kind == version_record
                              ? read_version(in, state.history)
                              : kind == lease_record && state.history.versions_count() == 0 &&
                                    state.leases.load({static_cast<std::int64_t>(in.varint()),
                                                       read_counter(in), read_counter(in)});
    if (!is_valid) in.fail();
  }
}

}  // namespace parley::mvcc
