// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/stream/stream.h"

#include <array>

namespace parley::kv::streams {
namespace {

/// The stream itself with its counters and the roots of its trees.
constexpr std::uint64_t stream_charge = 3 * collection_charge;

/// Numbers in big-endian form, whose bytes sort as the numbers do.
template <std::size_t count>
class Numbers {
 public:
  explicit Numbers(const std::array<std::uint64_t, count>& numbers) {
    for (std::size_t i = 0; i < bytes_.size(); ++i) {
      bytes_[i] = static_cast<char>(numbers[i / 8] >> (56 - 8 * (i % 8)));
    }
  }
  std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::array<char, 8 * count> bytes_{};
};

template <class... Number>
Numbers<sizeof...(Number)> packed(Number... numbers) {
  return Numbers<sizeof...(Number)>{{static_cast<std::uint64_t>(numbers)...}};
}

std::uint64_t unpacked(std::string_view bytes, std::size_t index) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < 8; ++i) {
    number = number << 8 | static_cast<std::uint8_t>(bytes[8 * index + i]);
  }
  return number;
}

Numbers<2> key_of(Id id) {
  return packed(id.ms, id.sequence);
}

Run<Pending> pending_between(const Tree& tree, std::uint64_t number, Id from, Id to) {
  const std::optional<Id> after = successor(to);
  const Tree::Cursor end =
      after ? tree.lower_bound(number, key_of(*after).view()) : tree.lower_bound(number + 1);
  return {tree, tree.lower_bound(number, key_of(from).view()).rank(), end.rank()};
}

void erase_order(Tree& tree, std::uint64_t order) {
  const std::size_t first = tree.lower_bound(order).rank();
  tree.erase_range(first, tree.lower_bound(order + 1).rank() - first);
}

template <class Value>
std::optional<Value> find_value(const Tree& tree, std::uint64_t order, std::string_view key) {
  const Tree::Cursor at = tree.lower_bound(order, key);
  if (!at.is(order, key)) return std::nullopt;
  return Value::at(at);
}

}  // namespace

Item Item::at(const Sequence::Cursor& cursor) {
  Reader in{view_of(cursor->key())};
  const Id id{in.varint(), in.varint()};
  const std::size_t words_count = in.varint();
  return {id, text_of(in.rest()), words_count};
}

Group Group::at(const Tree::Cursor& cursor) {
  const std::string_view value = cursor->value();
  return {cursor->key(), Id{unpacked(value, 0), unpacked(value, 1)},
          static_cast<std::int64_t>(unpacked(value, 2)), cursor->version()};
}

Consumer Consumer::at(const Tree::Cursor& cursor) {
  return {cursor->key(), static_cast<std::int64_t>(unpacked(cursor->value(), 0)),
          static_cast<std::int64_t>(unpacked(cursor->value(), 1)), cursor->version()};
}

Pending Pending::at(const Tree::Cursor& cursor) {
  return {Id{unpacked(cursor->key(), 0), unpacked(cursor->key(), 1)}, cursor->version(),
          static_cast<std::int64_t>(unpacked(cursor->value(), 0)), unpacked(cursor->value(), 1)};
}

std::uint64_t Stream::charged_bytes() const {
  // The charge is part of the cluster version, and predates the second time of a consumer.
  return stream_charge + entries_bytes() + element_charge * size() + charge_of(groups_) +
         charge_of(consumers_) + charge_of(names_) + pending_charge * pending_.size() -
         sizeof(Consumer::active_ms) * consumers_.size();
}

std::uint64_t Stream::saved_bytes() const {
  const std::uint64_t unpacked_size = entries_bytes() + element_charge * size();
  return unpacked_size - std::min(unpacked_size, entries_.charge());
}

/// The number of entries with a lower ID.
std::size_t Stream::rank_of(Id id) const {
  if (id == Id{}) return 0;
  return entries_.partition_point([id](Record entry) {
    Reader in{view_of(entry.key())};
    return Id{in.varint(), in.varint()} < id;
  });
}

Run<Item> Stream::items(Id from, Id to) const {
  const std::optional<Id> after = successor(to);
  return {entries_, rank_of(from), after ? rank_of(*after) : size()};
}

std::optional<Item> Stream::find(Id id) const {
  const Sequence::Cursor at = entries_.at(rank_of(id));
  return at && Item::at(at).id == id ? std::optional{Item::at(at)} : std::nullopt;
}

void Stream::erase_range(std::size_t first, std::size_t count) {
  for (const Item item : Run<Item>{entries_, first, first + count})
    fields_bytes_ -= item.fields.size();
  entries_.erase(first, count);
}

void Stream::append(Id id, std::string_view fields, std::size_t words_count) {
  std::string head;
  for (const std::uint64_t number : {id.ms, id.sequence, words_count}) head += varint_text(number);
  entries_.insert(size(), head, fields);
  fields_bytes_ += fields.size();
  counters_.last_id = id;
  ++counters_.entries_added;
}

bool Stream::erase(Id id) {
  const std::size_t rank = rank_of(id);
  if (rank == size() || items()[rank].id != id) return false;
  erase_range(rank, 1);
  counters_.max_deleted_id = std::max(counters_.max_deleted_id, id);
  return true;
}

std::optional<Group> Stream::find_group(std::string_view name) const {
  return find_value<Group>(groups_, 0, name);
}

std::uint64_t Stream::put_group(const Group& group) {
  const std::uint64_t number = group.number == 0 ? ++last_number_ : group.number;
  const Id last = group.last_delivered;
  groups_.put(
      0, EntryPointer::make(group.name, packed(last.ms, last.sequence, group.entries_read).view(),
                            number));
  return number;
}

void Stream::erase_group(const Group& group) {
  for (const Consumer consumer : consumers(group.number)) {
    erase_order(owned_, consumer.number);
    names_.erase(consumer.number, {});
  }
  erase_order(consumers_, group.number);
  erase_order(pending_, group.number);
  groups_.erase(groups_.lower_bound(0, group.name));
}

/// Whether an entry from this ID on may have been deleted out of the middle of the stream.
bool Stream::has_deletions_from(Id id) const {
  const Id deleted = counters_.max_deleted_id;
  return deleted != Id{} && id <= deleted && size() > 0 && first_id() <= deleted;
}

std::int64_t Stream::entries_added_up_to(Id id) const {
  const auto added = static_cast<std::int64_t>(counters_.entries_added);
  if (added == 0) return 0;
  if (id > counters_.last_id) return unknown_count;
  if (id == counters_.last_id || size() == 0) return added;
  if (id > first_id() || has_deletions_from({})) return unknown_count;
  return static_cast<std::int64_t>(counters_.entries_added - size() + (id == first_id() ? 1 : 0));
}

void Stream::count_delivery(Group& group, Id id, Trimmed trimmed) const {
  const bool may_have_gap =
      trimmed == Trimmed::AreSkipped
          ? group.last_delivered < first_id() || has_deletions_from(group.last_delivered)
          : has_deletions_from(id);
  if (group.entries_read != unknown_count && !may_have_gap) {
    group.entries_read =
        static_cast<std::int64_t>(static_cast<std::uint64_t>(group.entries_read) + 1);
  } else if (counters_.entries_added > 0) {
    group.entries_read = entries_added_up_to(id);
  }
  group.last_delivered = id;
}

std::optional<std::int64_t> Stream::lag_of(const Group& group, Trimmed trimmed) const {
  if (counters_.entries_added == 0) return 0;
  const bool has_all_ahead =
      size() == 0 || (group.last_delivered < first_id() && !has_deletions_from({}));
  if (trimmed == Trimmed::AreSkipped && has_all_ahead) return static_cast<std::int64_t>(size());
  const bool counted =
      group.entries_read != unknown_count && !has_deletions_from(group.last_delivered);
  const std::int64_t seen =
      counted ? group.entries_read : entries_added_up_to(group.last_delivered);
  if (seen == unknown_count) return std::nullopt;
  return static_cast<std::int64_t>(counters_.entries_added - static_cast<std::uint64_t>(seen));
}

Run<Consumer> Stream::consumers(std::uint64_t group) const {
  return {consumers_, consumers_.lower_bound(group).rank(),
          consumers_.lower_bound(group + 1).rank()};
}

std::optional<Consumer> Stream::find_consumer(std::uint64_t group, std::string_view name) const {
  return find_value<Consumer>(consumers_, group, name);
}

std::string_view Stream::consumer_name(std::uint64_t consumer) const {
  return names_.lower_bound(consumer)->value();
}

std::uint64_t Stream::see_consumer(std::uint64_t group, std::string_view name, std::int64_t seen_ms,
                                   std::optional<std::int64_t> active_ms) {
  const std::int64_t active = active_ms.value_or(seen_ms);
  const std::optional<Consumer> known = find_consumer(group, name);
  if (known && known->seen_ms == seen_ms && known->active_ms == active) return known->number;
  const std::uint64_t number = known ? known->number : ++last_number_;
  if (!known) names_.put(number, EntryPointer::make({}, name));
  consumers_.put(group, EntryPointer::make(name, packed(seen_ms, active).view(), number));
  return number;
}

bool Stream::has_active_times() const {
  for (const Consumer consumer : Run<Consumer>{consumers_, 0, consumers_.size()}) {
    if (consumer.active_ms != consumer.seen_ms) return true;
  }
  return false;
}

void Stream::erase_consumer(std::uint64_t group, const Consumer& consumer) {
  for (const Pending pending : pending_of_consumer(consumer.number)) {
    pending_.erase(group, key_of(pending.id).view());
  }
  erase_order(owned_, consumer.number);
  names_.erase(consumer.number, {});
  consumers_.erase(consumers_.lower_bound(group, consumer.name));
}

Run<Pending> Stream::pending_of_group(std::uint64_t group, Id from, Id to) const {
  return pending_between(pending_, group, from, to);
}

Run<Pending> Stream::pending_of_consumer(std::uint64_t consumer, Id from, Id to) const {
  return pending_between(owned_, consumer, from, to);
}

std::optional<Pending> Stream::find_pending(std::uint64_t group, Id id) const {
  return find_value<Pending>(pending_, group, key_of(id).view());
}

void Stream::put_pending(std::uint64_t group, const Pending& pending) {
  const Numbers<2> key = key_of(pending.id);
  const Entry* const before = pending_.find(group, key.view());
  if (before != nullptr && before->version() != pending.consumer) {
    owned_.erase(before->version(), key.view());
  }
  EntryPointer entry = EntryPointer::make(
      key.view(), packed(pending.delivered_ms, pending.deliveries).view(), pending.consumer);
  owned_.put(pending.consumer, entry);
  pending_.put(group, std::move(entry));
}

bool Stream::defragment(Defragmentation& run) {
  const auto twin = [this](const Entry& entry) {
    return owned_.lower_bound(entry.version(), entry.key());
  };
  return entries_.defragment(run) && run.visit(1, groups_) && run.visit(2, consumers_) &&
         run.visit(3, names_) && run.visit(4, pending_, twin) && run.visit(5, owned_);
}

void Stream::shift_times(std::int64_t by_ms) {
  const auto shifted = [by_ms](std::int64_t time) {
    return std::clamp<std::int64_t>(std::min(time, stamp_ms_max) + by_ms, 0, stamp_ms_max);
  };
  const Stream before = *this;
  for (const Group group : before.groups()) {
    for (const Consumer consumer : before.consumers(group.number)) {
      see_consumer(group.number, consumer.name, shifted(consumer.seen_ms),
                   consumer.active_ms == never_active ? never_active : shifted(consumer.active_ms));
    }
    for (Pending pending : before.pending_of_group(group.number)) {
      pending.delivered_ms = shifted(pending.delivered_ms);
      put_pending(group.number, pending);
    }
  }
}

bool Stream::erase_pending(std::uint64_t group, Id id) {
  const Numbers<2> key = key_of(id);
  const Tree::Cursor at = pending_.lower_bound(group, key.view());
  if (!at.is(group, key.view())) return false;
  owned_.erase(at->version(), key.view());
  pending_.erase(at);
  return true;
}

}  // namespace parley::kv::streams
