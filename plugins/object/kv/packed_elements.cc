// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/packed_elements.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>
#include <utility>

#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/packing.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv {
namespace packed_records {
namespace {

static_assert(std::endian::native == std::endian::little, "scores are copied as they are stored");
static_assert(packed_elements_max < 0x80 && packed_bytes_max < 0x4000, "these bound the varints");

inline std::uint64_t take_varint(const char*& at) {
  std::uint64_t number = static_cast<std::uint8_t>(*at++);
  if (number < 0x80) return number;
  number -= 0x80;
  for (unsigned shift = 7;; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    number |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return number;
  }
}

inline std::string_view take_text(const char*& at) {
  const std::size_t size = take_varint(at);
  return {std::exchange(at, at + size), size};
}

[[gnu::always_inline]] inline Element take_element(Type type, const char*& at) {
  std::uint64_t number = 0;
  if (type == Type::Hash) {
    number = take_varint(at);
    const std::string_view field = take_text(at);
    return {field, take_text(at), number};
  }
  if (type == Type::SortedSet)
    std::memcpy(&number, std::exchange(at, at + sizeof number), sizeof number);
  return {take_text(at), {}, number};
}

std::size_t varint_size(std::uint64_t number) {
  return (static_cast<std::size_t>(std::bit_width(number | 1)) + 6) / 7;
}

void put_varint(char*& at, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) *at++ = static_cast<char>(number | 0x80);
  *at++ = static_cast<char>(number);
}

void put_text(char*& at, std::string_view text) {
  put_varint(at, text.size());
  at += text.copy(at, text.size());
}

/// What Collection::charged_bytes adds to the keys and values.
std::uint64_t overhead_of(Type type, std::size_t count) {
  return collection_charge +
         count * (type == Type::SortedSet ? SortedSet::member_charge : element_charge);
}

}  // namespace
}  // namespace packed_records

PackedElements::PackedElements(const Entry& entry) : type_(Type{entry.packed_head().type}) {
  const std::string_view content = entry.packed_content();
  const char* at = content.data();
  if (type_ == Type::Hash) next_sequence_ = packed_records::take_varint(at);
  size_ = packed_records::take_varint(at);
  records_ = content.substr(static_cast<std::size_t>(at - content.data()));
}

template <class Stops>
PackedElements::Place PackedElements::first_where(const Stops& stops) const {
  const char* const first = records_.data();
  const char* at = first;
  for (std::size_t index = 0; index < size_; ++index) {
    const auto begin = static_cast<std::size_t>(at - first);
    const Element element = packed_records::take_element(type_, at);
    if (stops(element, begin)) return {element, index, begin, static_cast<std::size_t>(at - first)};
  }
  return {{}, size_, records_.size(), records_.size()};
}

PackedElements::Place PackedElements::place_of(std::string_view key) const {
  return first_where([key](const Element& element, std::size_t /*offset*/) {
    // Names tend to share their length and their beginning, so the last byte saves most calls.
    const std::string_view other = element.key();
    return other.size() == key.size() &&
           (key.empty() || (other.back() == key.back() && other == key));
  });
}

PackedElements::Place PackedElements::place_at(std::size_t index) const {
  return first_where(
      [&index](const Element& /*element*/, std::size_t /*offset*/) { return index-- == 0; });
}

std::size_t PackedElements::offset_for(const Element& element) const {
  if (type_ == Type::SortedSet) {
    const std::pair wanted{SortedSet::score_of(element), element.key()};
    const auto follows = [&](const Element& other, std::size_t /*offset*/) {
      return std::pair{SortedSet::score_of(other), other.key()} > wanted;
    };
    return first_where(follows).begin;
  }
  // The bytes do not hold the hashes that order them, so a binary search computes only a few.
  std::array<std::uint16_t, packed_elements_max> offsets{};
  std::size_t count = 0;
  first_where([&](const Element& /*other*/, std::size_t offset) {
    offsets[count++] = static_cast<std::uint16_t>(offset);
    return false;
  });
  const std::pair wanted{hash_of(element.key()), element.key()};
  const std::span all{offsets.data(), count};
  const auto after = std::ranges::partition_point(all, [&](std::uint16_t offset) {
    const char* at = records_.data() + offset;
    const std::string_view key = packed_records::take_element(type_, at).key();
    return std::pair{hash_of(key), key} < wanted;
  });
  return after == all.end() ? records_.size() : *after;
}

std::optional<Element> PackedElements::find(std::string_view key) const {
  const Place place = place_of(key);
  return place.is_element() ? std::optional{place.element} : std::nullopt;
}

Element PackedElements::at(std::size_t index) const {
  return place_at(index).element;
}

std::size_t PackedElements::index_of(std::string_view key) const {
  return place_of(key).index;
}

std::size_t PackedElements::count_below(double score, bool or_equal) const {
  const auto is_beyond = [&](const Element& member, std::size_t /*offset*/) {
    return or_equal ? SortedSet::score_of(member) > score : SortedSet::score_of(member) >= score;
  };
  return first_where(is_beyond).index;
}

DecodedElements::DecodedElements(const PackedElements& packed) : size_(packed.size()) {
  const char* at = packed.records_.data();
  for (Element& element : std::span{elements_}.first(size_))
    element = packed_records::take_element(packed.type(), at);
}

void PackedDraft::open(const Entry& packed) {
  elements_ = PackedElements{packed};
  bytes_ = packed.packed_head().charged_bytes -
           packed_records::overhead_of(elements_.type(), elements_.size());
}

std::optional<bool> PackedDraft::put(std::string_view key, std::string_view value, double score) {
  const Type type = elements_.type();
  const PackedElements::Place old = elements_.place_of(key);
  const bool is_new = !old.is_element();
  if (!is_new && type == Type::Set) return false;
  const std::uint64_t bytes = bytes_ - old.element.bytes() + key.size() + value.size();
  const bool is_full =
      elements_.size() == packed_elements_max || elements_.next_sequence_ >= INT64_MAX;
  if (bytes > packed_bytes_max || (is_new && is_full)) return std::nullopt;
  bytes_ = bytes;
  if (!is_new && type == Type::Hash) {
    write_record(old.begin, old.end, {key, value, old.element.version()});
    return false;
  }
  if (!is_new) {
    splice(old.begin, old.end, 0);
    --elements_.size_;
  }
  const Element element{
      key, value, type == Type::Hash ? elements_.next_sequence_++ : SortedSet::bits_of(score)};
  const std::size_t offset = elements_.offset_for(element);
  write_record(offset, offset, element);
  ++elements_.size_;
  return is_new;
}

bool PackedDraft::erase(std::string_view key) {
  const PackedElements::Place old = elements_.place_of(key);
  if (!old.is_element()) return false;
  bytes_ -= old.element.bytes();
  splice(old.begin, old.end, 0);
  --elements_.size_;
  return true;
}

void PackedDraft::erase_range(std::size_t first, std::size_t count) {
  PARLEY_ASSERT(first + count <= elements_.size());
  const std::size_t begin = elements_.place_at(first).begin;
  const char* at = elements_.records_.data() + begin;
  for (std::size_t left = count; left > 0; --left)
    bytes_ -= packed_records::take_element(elements_.type(), at).bytes();
  splice(begin, static_cast<std::size_t>(at - elements_.records_.data()), 0);
  elements_.size_ -= count;
}

char* PackedDraft::splice(std::size_t begin, std::size_t end, std::size_t size) {
  const std::string_view old = elements_.records_;
  const std::size_t new_size = old.size() - (end - begin) + size;
  PARLEY_ASSERT(new_size <= records_size_max);
  char* const records = buffer_.data() + head_size_max;
  if (!is_changed()) old.copy(records, begin);
  if (end < old.size()) std::memmove(records + begin + size, old.data() + end, old.size() - end);
  elements_.records_ = {records, new_size};
  return records + begin;
}

void PackedDraft::write_record(std::size_t begin, std::size_t end, const Element& element) {
  using packed_records::varint_size;
  const Type type = elements_.type();
  const std::uint64_t number = element.version();
  std::size_t size = varint_size(element.key().size()) + element.bytes();
  if (type == Type::Hash) size += varint_size(number) + varint_size(element.value().size());
  if (type == Type::SortedSet) size += sizeof number;
  char* at = splice(begin, end, size);
  if (type == Type::Hash) packed_records::put_varint(at, number);
  if (type == Type::SortedSet)
    std::memcpy(std::exchange(at, at + sizeof number), &number, sizeof number);
  packed_records::put_text(at, element.key());
  if (type == Type::Hash) packed_records::put_text(at, element.value());
}

std::size_t PackedDraft::write_counts() {
  if (!is_changed()) splice(0, 0, 0);
  const bool is_hash = elements_.type() == Type::Hash;
  const std::size_t offset =
      head_size_max - 1 - (is_hash ? packed_records::varint_size(elements_.next_sequence_) : 0);
  char* at = buffer_.data() + offset;
  if (is_hash) packed_records::put_varint(at, elements_.next_sequence_);
  packed_records::put_varint(at, elements_.size());
  return offset;
}

std::string_view PackedDraft::buffer_from(std::size_t offset) const {
  return {buffer_.data() + offset, head_size_max - offset + elements_.records_.size()};
}

EntryPointer PackedDraft::make_entry(std::string_view key, std::uint64_t version,
                                     std::int64_t deadline_ms) {
  const Type type = elements_.type();
  const std::size_t count = elements_.size();
  PARLEY_ASSERT(count > 0);
  const std::uint64_t number_size = type == Type::Hash
                                        ? Hash::sequence_charge(elements_.next_sequence_)
                                        : (type == Type::SortedSet ? sizeof(double) : 0);
  const std::uint64_t charged = bytes_ + packed_records::overhead_of(type, count);
  const PackedHead head{
      static_cast<std::uint8_t>(type), static_cast<std::uint8_t>(count),
      static_cast<std::uint16_t>(charged),
      static_cast<std::uint16_t>(charged - packed_charge(count, bytes_, number_size))};
  const std::size_t offset = write_counts() - sizeof head;
  std::memcpy(buffer_.data() + offset, &head, sizeof head);
  return EntryPointer::make_packed(key, buffer_from(offset), version, deadline_ms);
}

std::unique_ptr<Collection> PackedDraft::unpacked() {
  const Type type = elements_.type();
  if (elements_.size() > 0) return read_packed(type, buffer_from(write_counts()));
  if (type == Type::Hash) return std::make_unique<Hash>(elements_.next_sequence_);
  if (type == Type::Set) return std::make_unique<Set>();
  return std::make_unique<SortedSet>();
}

}  // namespace parley::kv
