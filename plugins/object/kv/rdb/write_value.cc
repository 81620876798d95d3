// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <bit>
#include <vector>

#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/list/list.h"
#include "plugins/object/kv/packing.h"
#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv::rdb {
namespace {

/// Writes a count, and then the key of each entry with what else its type keeps.
class ElementsWriter final : public ValueWriter {
 public:
  ElementsWriter(const EntryPointer& owner, const Tree& elements, Encoding encoding,
                 std::vector<const Entry*> in_order = {})
      : owner_(owner),
        type_(type_of(*owner)),
        appends_deadlines_(encoding == Encoding::EarlyHashWithDeadlines),
        earliest_ms_(encoding != Encoding::HashWithDeadlines
                         ? 0
                         : owner->collection()->by_deadline()->begin()->deadline_ms()),
        count_(elements.size()),
        at_(elements.begin()),
        in_order_(std::move(in_order)) {}

  bool write(Output& out, std::size_t size) override {
    const std::size_t begin = out.size();
    if (written_ == 0 && earliest_ms_ > 0)
      out.little_endian(static_cast<std::uint64_t>(earliest_ms_), 8);
    if (written_ == 0) out.length(count_);
    while (written_ < count_) {
      const Entry& element = in_order_.empty() ? *at_ : *in_order_[written_];
      const auto later_ms = static_cast<std::uint64_t>(element.deadline_ms() - earliest_ms_);
      if (earliest_ms_ > 0) out.length(element.expires() ? later_ms + 1 : 0);
      out.string(element.key());
      if (type_ == Type::Hash) out.string(element.value());
      if (appends_deadlines_)
        out.little_endian(
            element.expires() ? static_cast<std::uint64_t>(element.deadline_ms()) : UINT64_MAX, 8);
      if (type_ == Type::SortedSet) {
        out.little_endian(std::bit_cast<std::uint64_t>(SortedSet::score_of(element)), 8);
      }
      at_.next();
      ++written_;
      if (out.size() - begin >= size) break;
    }
    return written_ < count_;
  }

 private:
  EntryPointer owner_;
  Type type_;
  bool appends_deadlines_;    ///< As Valkey does.
  std::int64_t earliest_ms_;  ///< Of the deadlines of fields in Redis's form; otherwise 0.
  std::size_t count_;
  std::size_t written_ = 0;
  Tree::Cursor at_;
  std::vector<const Entry*> in_order_;  ///< If it is not empty, it replaces the tree's order.
};

class ListWriter final : public ValueWriter {
 public:
  explicit ListWriter(const List& list) : count_(list.size()), at_(list.elements().at(0)) {}

  bool write(Output& out, std::size_t size) override {
    const std::size_t begin = out.size();
    if (!std::exchange(has_begun_, true)) out.length(count_);
    while (at_) {
      out.string(at_->key());
      at_.next();
      if (out.size() - begin >= size) break;
    }
    return static_cast<bool>(at_);
  }

 private:
  std::size_t count_;
  Sequence::Cursor at_;
  bool has_begun_ = false;
};

}  // namespace

Encoding encoding_of(const Entry& entry, bool for_valkey) {
  constexpr std::array by_type{Encoding::String,    Encoding::List, Encoding::Set,
                               Encoding::SortedSet, Encoding::Hash, Encoding::Stream2};
  if (entry.collection() != nullptr && entry.collection()->by_deadline() != nullptr)
    return for_valkey ? Encoding::EarlyHashWithDeadlines : Encoding::HashWithDeadlines;
  if (for_valkey && type_of(entry) == Type::Stream) return Encoding::Stream3;
  return by_type[static_cast<std::size_t>(type_of(entry))];
}

unsigned version_with(Encoding encoding) {
  if (encoding == Encoding::EarlyHashWithDeadlines) return version_of_valkey_9;
  if (encoding == Encoding::HashWithDeadlines) return version_of_redis_7_4;
  return encoding == Encoding::Stream3 ? version_of_redis_7_2 : version_written;
}

std::unique_ptr<ValueWriter> collection_writer(const Entry& entry, Encoding encoding) {
  const EntryPointer owner = unpacked_twin(entry);
  const Collection& value = *owner->collection();
  const Type type = value.type();
  if (type == Type::Stream) return stream_writer(value, encoding);
  if (type == Type::List) return std::make_unique<ListWriter>(static_cast<const List&>(value));
  if (type == Type::Hash) {
    // Applications see the fields of a small hash in the order of their insertion.
    Meter unlimited;
    const auto& hash = static_cast<const Hash&>(value);
    return std::make_unique<ElementsWriter>(
        owner, hash.tree(), encoding,
        hash.is_small() ? hash.in_order(unlimited) : std::vector<const Entry*>{});
  }
  const Tree& elements = type == Type::Set ? static_cast<const Set&>(value).tree()
                                           : static_cast<const SortedSet&>(value).tree();
  return std::make_unique<ElementsWriter>(owner, elements, encoding);
}

}  // namespace parley::kv::rdb
