// SPDX-License-Identifier: Apache-2.0
//
// A stream: entries in the order of their IDs, and consumer groups with their consumers and
// pending entries. Each kind of item has one flat tree for the whole stream, so a copy takes
// constant time and a change logarithmic time, however many groups and consumers there are.
//
// Groups and consumers have numbers, which tie the trees together. The numbers are private to one
// replica: no reply and no snapshot depends on them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/sequence.h"
#include "plugins/object/kv/stream/id.h"

namespace parley::kv::streams {

inline constexpr std::size_t name_size_max = key_size_max;  ///< Of a group or a consumer.
/// Of all fields and values of one entry, so that a reply can hold any entry.
inline constexpr std::size_t fields_size_max = std::size_t{96} << 20;
/// Two trees hold each pending entry, which has four numbers.
inline constexpr std::uint64_t pending_charge = 2 * element_charge + 32;
inline constexpr std::int64_t unknown_count = -1;
inline constexpr std::int64_t never_active = -1;

// The views in the following structs are valid until the stream changes.

struct Item {
  Id id;
  /// Fields and values in turn, each as Writer::text writes it.
  std::string_view fields;
  std::size_t words_count;

  static Item at(const Sequence::Cursor& cursor);
};

struct Group {
  std::string_view name;
  Id last_delivered{};
  std::int64_t entries_read = unknown_count;
  std::uint64_t number = 0;

  static Group at(const Tree::Cursor& cursor);
};

struct Consumer {
  std::string_view name;
  std::int64_t seen_ms;
  std::int64_t active_ms;  ///< When it last got an entry. Without Moment::like_valkey, `seen_ms`.
  std::uint64_t number;

  static Consumer at(const Tree::Cursor& cursor);
};

/// An entry that was delivered and not acknowledged. The entry itself may have been deleted.
struct Pending {
  Id id;
  std::uint64_t consumer;
  std::int64_t delivered_ms;
  std::uint64_t deliveries;

  static Pending at(const Tree::Cursor& cursor);
};

/// Consecutive items of a tree, for a range-based loop. A change of that tree invalidates it.
template <class Value>
class Run {
  using Items = std::conditional_t<std::is_same_v<Value, Item>, Sequence, Tree>;

 public:
  Run(const Items& tree, std::size_t first, std::size_t end)
      : tree_(&tree), first_(first), size_(end > first ? end - first : 0) {}

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Value operator[](std::size_t index) const { return Value::at(tree_->at(first_ + index)); }
  Value back() const { return (*this)[size_ - 1]; }
  /// At most that many from the start.
  Run first(std::size_t count) const { return {*tree_, first_, first_ + std::min(count, size_)}; }
  Run without_first(std::size_t count) const { return {*tree_, first_ + count, first_ + size_}; }

  struct Iterator {
    typename Items::Cursor cursor;
    std::size_t left;

    Value operator*() const { return Value::at(cursor); }
    void operator++() {
      if (--left > 0) cursor.next();
    }
    bool operator==(std::default_sentinel_t /*end*/) const { return left == 0; }
  };
  Iterator begin() const { return {tree_->at(first_), size_}; }
  std::default_sentinel_t end() const { return {}; }

 private:
  const Items* tree_;
  std::size_t first_;
  std::size_t size_;
};

struct Counters {
  Id last_id{};  ///< Not below the ID of any entry.
  Id max_deleted_id{};
  std::uint64_t entries_added = 0;
};

/// How a group's counts treat entries that were trimmed before it could read them.
enum class Trimmed {
  StayUnread,  ///< They add to the lag forever, as in Redis 7.0 and below cluster version 5.
  AreSkipped,  ///< As in Redis 8.
};

constexpr Trimmed trimmed_under(std::uint32_t cluster_version) {
  return cluster_version >= version_with_newer_options ? Trimmed::AreSkipped : Trimmed::StayUnread;
}

class Stream final : public Collection {
 public:
  static constexpr Type type_id = Type::Stream;

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<Stream>(*this); }
  std::size_t size() const override { return entries_.size(); }
  std::uint64_t charged_bytes() const override;
  std::uint64_t saved_bytes() const override;
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override;
  std::vector<Tree> trees() const override {
    return {entries_.chunks(), groups_, consumers_, names_, pending_, owned_};
  }
  /// As read_collection.
  static std::unique_ptr<Stream> read(PartReader& in, ChargeLimit charge_max);

  const Counters& counters() const { return counters_; }
  void set_counters(const Counters& counters) { counters_ = counters; }

  /// Both bounds are inclusive.
  Run<Item> items(Id from = {}, Id to = id_max) const;
  std::optional<Item> find(Id id) const;
  /// Those of their fields, and 8 for each.
  std::uint64_t entries_bytes() const { return fields_bytes_ + sizeof(Id::sequence) * size(); }
  /// 0-0 if the stream is empty.
  Id first_id() const { return size() == 0 ? Id{} : Item::at(entries_.at(0)).id; }
  /// Precondition: the ID is above the last one, and `fields` is as in Item.
  void append(Id id, std::string_view fields, std::size_t words_count);
  bool erase(Id id);
  void erase_first(std::size_t count) { erase_range(0, count); }

  /// In the order of their names.
  Run<Group> groups() const { return {groups_, 0, groups_.size()}; }
  std::optional<Group> find_group(std::string_view name) const;
  /// Stores a changed group, or a new one if its number is 0. Returns the number.
  std::uint64_t put_group(const Group& group);
  void erase_group(const Group& group);
  /// Advances a copy of a group past an entry that is delivered to it.
  void count_delivery(Group& group, Id id, Trimmed trimmed) const;
  /// How many entries were added up to this ID. Only at the ends of a stream is that known.
  std::int64_t entries_added_up_to(Id id) const;
  /// How many entries the group has yet to read; nullopt if deletions make that unknown.
  std::optional<std::int64_t> lag_of(const Group& group, Trimmed trimmed) const;

  /// In the order of their names.
  Run<Consumer> consumers(std::uint64_t group) const;
  std::optional<Consumer> find_consumer(std::uint64_t group, std::string_view name) const;
  std::string_view consumer_name(std::uint64_t consumer) const;
  /// Creates the consumer if necessary, and returns its number.
  std::uint64_t see_consumer(std::uint64_t group, std::string_view name, std::int64_t seen_ms,
                             std::optional<std::int64_t> active_ms = {});
  /// Whether the two times of a consumer differ, which release 0.3.0 cannot store.
  bool has_active_times() const;
  /// Its pending entries are removed too.
  void erase_consumer(std::uint64_t group, const Consumer& consumer);

  Run<Pending> pending_of_group(std::uint64_t group, Id from = {}, Id to = id_max) const;
  Run<Pending> pending_of_consumer(std::uint64_t consumer, Id from = {}, Id to = id_max) const;
  std::optional<Pending> find_pending(std::uint64_t group, Id id) const;
  /// Takes the entry from any other consumer. Precondition: the consumer is in the group.
  void put_pending(std::uint64_t group, const Pending& pending);
  bool erase_pending(std::uint64_t group, Id id);
  /// Moves the times at which consumers were seen and entries delivered. The charge stays.
  void shift_times(std::int64_t by_ms);

 private:
  std::size_t rank_of(Id id) const;
  void erase_range(std::size_t first, std::size_t count);
  bool has_deletions_from(Id id) const;
  void write_record(Writer& out, const Group& group, std::size_t index) const;
  bool read_group(PartReader& in, ChargeLimit charge_max);

  Counters counters_;
  std::uint64_t last_number_ = 0;
  std::uint64_t fields_bytes_ = 0;
  Sequence entries_;  ///< ms:varint sequence:varint words_count:varint fields

  //                  order            key           value              version
  Tree groups_;     // 0                name          position           group
  Tree consumers_;  // group            name          two times          consumer
  Tree names_;      // consumer         none          name               none
  Tree pending_;    // group            ID            time, deliveries   consumer
  Tree owned_;      // consumer         the entries of pending_
};

}  // namespace parley::kv::streams
