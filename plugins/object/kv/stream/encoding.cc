// SPDX-License-Identifier: Apache-2.0
//
// A stream in a snapshot. All numbers are varints, and an ID is two of them.
//
//   stream   = last_id max_deleted_id entries_added entries groups entry* group*
//   entry    = id fields:bytes                                        by ID
//   group    = name last_delivered entries_read+1 consumers pendings consumer* pending*   by name
//   consumer = name seen_ms | name seen_ms+2^63 active_ms+1           by name
//   pending  = id index_of_consumer delivered_ms deliveries           by ID
#include <string>

#include "plugins/object/kv/stream/stream.h"

namespace parley::kv::streams {
namespace {

/// A position has a section in its high bits and the index of a record below them. Section 0 holds
/// the header and the entries, and each further section one group.
constexpr unsigned record_bits = 34;
constexpr std::uint64_t record_mask = (std::uint64_t{1} << record_bits) - 1;
constexpr std::uint64_t has_active_time = std::uint64_t{1} << 63;

void write_id(Writer& out, Id id) {
  out.varint(id.ms);
  out.varint(id.sequence);
}

Id read_id(PartReader& in) {
  const std::uint64_t ms = in.varint();
  return {ms, in.varint()};
}

std::int64_t read_time(PartReader& in) {
  const std::uint64_t time = in.varint();
  if (time > INT64_MAX) in.fail();
  return static_cast<std::int64_t>(time);
}

/// 0 unless the bytes are pairs of a field and a value.
std::size_t count_words(ByteView fields) {
  std::size_t count = 0;
  Reader reader{fields};
  for (; reader.ok() && reader.remaining() > 0; ++count) reader.bytes();
  return reader.ok() && count % 2 == 0 ? count : 0;
}

}  // namespace

/// Record 0 is the header of the group.
void Stream::write_record(Writer& out, const Group& group, std::size_t index) const {
  const Run<Consumer> members = consumers(group.number);
  if (index == 0) {
    out.text(group.name);
    write_id(out, group.last_delivered);
    out.varint(static_cast<std::uint64_t>(group.entries_read) + 1);
    out.varint(members.size());
    out.varint(pending_of_group(group.number).size());
    return;
  }
  const Consumer consumer = members[index - 1];
  out.text(consumer.name);
  const bool differ = consumer.active_ms != consumer.seen_ms;
  out.varint(static_cast<std::uint64_t>(consumer.seen_ms) | (differ ? has_active_time : 0));
  if (differ) out.varint(static_cast<std::uint64_t>(consumer.active_ms) + 1);
}

std::uint64_t Stream::write(Writer& out, std::uint64_t position, std::size_t size) const {
  const std::size_t begin = out.size();
  // Every part has at least one record.
  const auto is_full = [&] { return out.size() > begin && out.size() - begin >= size; };
  if (position == 0) {
    write_id(out, counters_.last_id);
    write_id(out, counters_.max_deleted_id);
    out.varint(counters_.entries_added);
    out.varint(entries_.size());
    out.varint(groups_.size());
    ++position;
  }
  if (position <= record_mask) {
    for (const Item item : items().without_first(position - 1)) {
      if (is_full()) return position;
      write_id(out, item.id);
      out.text(item.fields);
      ++position;
    }
    position = record_mask + 1;
  }
  for (const Group group : groups().without_first((position >> record_bits) - 1)) {
    const std::size_t before_pending = 1 + consumers(group.number).size();
    for (; (position & record_mask) < before_pending; ++position) {
      if (is_full()) return position;
      write_record(out, group, position & record_mask);
    }
    const std::size_t first_consumer = consumers_.lower_bound(group.number).rank();
    const std::size_t done = (position & record_mask) - before_pending;
    for (const Pending pending : pending_of_group(group.number).without_first(done)) {
      if (is_full()) return position;
      write_id(out, pending.id);
      out.varint(consumers_.lower_bound(group.number, consumer_name(pending.consumer)).rank() -
                 first_consumer);
      out.varint(static_cast<std::uint64_t>(pending.delivered_ms));
      out.varint(pending.deliveries);
      ++position;
    }
    position = (position | record_mask) + 1;
  }
  return 0;
}

/// False after a failure, and when the stream is charged too much.
bool Stream::read_group(PartReader& in, ChargeLimit charge_max) {
  const auto goes_on = [&] { return in.ok() && !charge_max.is_exceeded_by(*this); };
  std::string name{text_of(in.bytes(name_size_max))};
  if (!groups_.empty() && groups().back().name >= name) in.fail();
  const Id last_delivered = read_id(in);
  const std::uint64_t group =
      put_group({name, last_delivered, static_cast<std::int64_t>(in.varint() - 1)});
  const std::uint64_t consumers_count = in.varint();
  const std::uint64_t pending_count = in.varint();
  for (std::uint64_t i = 0; i < consumers_count && goes_on(); ++i) {
    const std::string_view next = text_of(in.bytes(name_size_max));
    if (i > 0 && name >= next) in.fail();
    name = next;
    const std::uint64_t first = in.varint();
    const auto seen_ms = static_cast<std::int64_t>(first & ~has_active_time);
    const bool differ = first >= has_active_time;
    const std::int64_t active_ms = differ ? static_cast<std::int64_t>(in.varint() - 1) : seen_ms;
    if (active_ms < never_active || (differ && active_ms == seen_ms)) in.fail();
    see_consumer(group, name, seen_ms, active_ms);
  }
  Id previous;
  for (std::uint64_t i = 0; i < pending_count && goes_on(); ++i) {
    const Id id = read_id(in);
    const std::uint64_t index = in.varint();
    const std::int64_t delivered_ms = read_time(in);
    if ((i > 0 && id <= previous) || index >= consumers_count) in.fail();
    // The consumers were numbered right after their group.
    put_pending(group, {id, group + 1 + index, delivered_ms, in.varint()});
    previous = id;
  }
  return goes_on();
}

std::unique_ptr<Stream> Stream::read(PartReader& in, ChargeLimit charge_max) {
  auto stream = std::make_unique<Stream>();
  Counters counters;
  counters.last_id = read_id(in);
  counters.max_deleted_id = read_id(in);
  counters.entries_added = in.varint();
  const std::uint64_t entries_count = in.varint();
  const std::uint64_t groups_count = in.varint();
  for (std::uint64_t left = entries_count; left > 0; --left) {
    const Id id = read_id(in);
    const ByteView fields = in.bytes(fields_size_max);
    const std::size_t words_count = count_words(fields);
    if (words_count == 0 || id <= stream->counters_.last_id || id > counters.last_id) in.fail();
    if (!in.ok()) return nullptr;
    stream->append(id, text_of(fields), words_count);
    if (charge_max.is_exceeded_by(*stream)) return nullptr;
  }
  stream->counters_ = counters;
  for (std::uint64_t left = groups_count; left > 0; --left) {
    if (!stream->read_group(in, charge_max)) return nullptr;
  }
  if (!in.ok() || charge_max.is_exceeded_by(*stream)) return nullptr;
  return stream;
}

}  // namespace parley::kv::streams
