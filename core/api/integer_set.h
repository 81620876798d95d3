// SPDX-License-Identifier: Apache-2.0
//
// A set of integers from 1 that is known up to some number: what is above `covered` is not
// absent but unknown. A set that was cut to fit into a token is therefore never read as smaller
// than it is. Kept as ascending, disjoint, non-adjacent ranges. All operations are one pass, and
// allocate only where a set outgrows what it ever was.
#pragma once

#include <algorithm>
#include <bit>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>

#include "core/base/codec.h"
#include "core/base/small_vector.h"

namespace parley {

class IntegerSet {
 public:
  struct Range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    friend auto operator<=>(const Range&, const Range&) = default;
  };
  static constexpr std::uint64_t everything = std::numeric_limits<std::uint64_t>::max();

  IntegerSet() = default;  ///< Empty, and known to be.
  /// All numbers: neutral to intersection.
  static IntegerSet full() { return of(1, everything); }
  /// Empty if last < first.
  static IntegerSet of(std::uint64_t first, std::uint64_t last) {
    IntegerSet set;
    set.insert(Range{first, last});
    return set;
  }

  bool empty() const { return ranges_.empty(); }
  /// Numbers that are known to be in it.
  std::uint64_t size() const {
    std::uint64_t size = 0;
    for (const Range& range : ranges_) size += range.last - range.first + 1;
    return size;
  }
  std::uint64_t covered() const { return covered_; }
  bool is_whole() const { return covered_ == everything; }
  /// Borrowed until the set is changed or moved.
  std::span<const Range> ranges() const { return {ranges_.begin(), ranges_.size()}; }
  bool contains(std::uint64_t number) const {
    const auto at = reaching(number);
    return at != ranges_.end() && at->first <= number;
  }

  /// Effect: empty, and known to be. Keeps its memory.
  void clear() {
    ranges_.clear();
    covered_ = everything;
  }
  /// What is beyond `covered` stays unknown; 0 is no number.
  void insert(std::uint64_t number) { insert(Range{number, number}); }
  void insert(Range range);
  void erase(std::uint64_t number) { *this -= of(number, number); }
  /// Effect: has what the other is known to have too, and is known as far as before. For sets
  /// that accumulate what comes in parts.
  void insert(const IntegerSet& other);
  /// Effect: has none of what the other is known to have, and is known as far as before.
  void erase(const IntegerSet& other);

  // Each is known as far as both are.
  IntegerSet& operator|=(const IntegerSet& other);
  IntegerSet& operator&=(const IntegerSet& other);
  IntegerSet& operator-=(const IntegerSet& other);
  friend IntegerSet operator|(IntegerSet a, const IntegerSet& b) { return std::move(a |= b); }
  friend IntegerSet operator&(IntegerSet a, const IntegerSet& b) { return std::move(a &= b); }
  friend IntegerSet operator-(IntegerSet a, const IntegerSet& b) { return std::move(a -= b); }

  /// Whether it holds as far as both are known.
  bool subset_of(const IntegerSet& other) const;
  /// The greatest n with from+1..n all in it; `from` if from+1 is not.
  std::uint64_t contiguous_from(std::uint64_t from) const {
    if (from == everything) return from;
    const auto at = reaching(from + 1);
    return at != ranges_.end() && at->first <= from + 1 ? at->last : from;
  }
  /// Forgets what is beyond the first `ranges` ranges.
  void cut(std::size_t ranges) {
    if (ranges < ranges_.size()) limit(ranges_[ranges].first - 1);
  }
  /// Forgets what is above `covered`.
  void limit(std::uint64_t covered);
  /// Same numbers, same coverage.
  friend bool operator==(const IntegerSet&, const IntegerSet&) = default;
  /// A total order, for keys: by the ranges.
  friend auto operator<=>(const IntegerSet&, const IntegerSet&) = default;

  /// Gaps and lengths above `base`, as varints. Precondition: what is up to `base` is the same
  /// for both ends. What does not fit into `bytes_max`, from 16 on, is cut off as by `cut`.
  void write(Writer& out, std::uint64_t base = 0, std::size_t bytes_max = SIZE_MAX) const;
  /// What was written: numbers above `base`. Fails the reader where it is malformed, or has more
  /// ranges than `ranges_max`.
  static IntegerSet read(Reader& in, std::uint64_t base = 0, std::size_t ranges_max = 65'536) {
    IntegerSet set;
    set.assign(in, base, ranges_max);
    return set;
  }
  /// The same into memory that is there already. Empty where the reader fails.
  void assign(Reader& in, std::uint64_t base = 0, std::size_t ranges_max = 65'536);

 private:
  using Iterator = const Range*;
  /// The first range that ends at `number` or after it.
  Iterator reaching(std::uint64_t number) const {
    return std::lower_bound(
        ranges_.begin(), ranges_.end(), number,
        [](const Range& range, std::uint64_t value) { return range.last < value; });
  }
  Iterator fitting(Iterator begin, std::uint64_t base, std::size_t bytes_max) const;
  /// Effect: this set's ranges stand behind `room` free places, for results to be written from
  /// the front while they are read: each step reads a range of either operand to its end and
  /// writes one at most.
  void make_room(std::size_t room) {
    const std::size_t own = ranges_.size();
    ranges_.resize_for_overwrite(own + room);
    std::move_backward(ranges_.begin(), ranges_.begin() + static_cast<std::ptrdiff_t>(own),
                       ranges_.end());
  }

  SmallVector<Range, 3> ranges_{};  ///< Most sets are a prefix, and little more.
  std::uint64_t covered_ = everything;
};

inline void IntegerSet::insert(Range range) {
  range.first = std::max<std::uint64_t>(range.first, 1);
  range.last = std::min(range.last, covered_);
  if (range.last < range.first) return;
  if (ranges_.empty() || ranges_.back().last < range.first - 1) return ranges_.push_back(range);
  // Those that touch it become one with it.
  auto from = ranges_.begin() + (reaching(range.first - 1) - ranges_.begin());
  auto to = from;
  for (; to != ranges_.end() && to->first - 1 <= range.last; ++to) {
    range = {std::min(range.first, to->first), std::max(range.last, to->last)};
  }
  if (from == to) {
    ranges_.insert(from, range);
  } else {
    *from = range;
    ranges_.erase(from + 1, to);
  }
}

inline void IntegerSet::insert(const IntegerSet& other) {
  if (this == &other || other.ranges_.empty()) return;
  make_room(other.ranges_.size());
  auto left = ranges_.begin() + static_cast<std::ptrdiff_t>(other.ranges_.size());
  auto right = other.ranges_.begin();
  auto out = ranges_.begin();
  while (left != ranges_.end() || right != other.ranges_.end()) {
    const bool is_left =
        right == other.ranges_.end() || (left != ranges_.end() && left->first <= right->first);
    const Range next = is_left ? *left++ : *right++;
    if (out != ranges_.begin() && next.first - 1 <= (out - 1)->last) {
      (out - 1)->last = std::max((out - 1)->last, next.last);
    } else {
      *out++ = next;
    }
  }
  ranges_.erase(out, ranges_.end());
  limit(covered_);
}

inline void IntegerSet::limit(std::uint64_t covered) {
  covered_ = std::min(covered, covered_);
  while (!ranges_.empty() && ranges_.back().first > covered_) ranges_.pop_back();
  if (!ranges_.empty()) ranges_.back().last = std::min(ranges_.back().last, covered_);
}

inline IntegerSet& IntegerSet::operator|=(const IntegerSet& other) {
  insert(other);
  limit(other.covered_);
  return *this;
}

inline IntegerSet& IntegerSet::operator&=(const IntegerSet& other) {
  if (other.empty()) ranges_.clear();
  limit(other.covered_);
  if (this == &other || empty()) return *this;
  make_room(other.ranges_.size());
  auto left = ranges_.begin() + static_cast<std::ptrdiff_t>(other.ranges_.size());
  auto out = ranges_.begin();
  for (auto right = other.ranges_.begin(); left != ranges_.end() && right != other.ranges_.end();) {
    const Range both{std::max(left->first, right->first), std::min(left->last, right->last)};
    const bool left_ends = left->last <= right->last;
    if (both.first <= both.last) *out++ = both;
    left_ends ? ++left : left;
    left_ends ? right : ++right;
  }
  ranges_.erase(out, ranges_.end());
  return *this;
}

inline void IntegerSet::erase(const IntegerSet& other) {
  if (this == &other) return ranges_.clear();
  if (ranges_.empty() || other.ranges_.empty()) return;
  make_room(other.ranges_.size());
  auto right = other.ranges_.begin();
  auto out = ranges_.begin();
  for (auto left = ranges_.begin() + static_cast<std::ptrdiff_t>(other.ranges_.size());
       left != ranges_.end(); ++left) {
    Range rest = *left;
    bool is_left = true;
    while (is_left && right != other.ranges_.end() && right->first <= rest.last) {
      if (right->last >= rest.first) {
        if (right->first > rest.first) *out++ = {rest.first, right->first - 1};
        is_left = right->last < rest.last;
        if (is_left) rest.first = right->last + 1;
      }
      if (is_left) ++right;
    }
    if (is_left) *out++ = rest;
  }
  ranges_.erase(out, ranges_.end());
}

inline IntegerSet& IntegerSet::operator-=(const IntegerSet& other) {
  erase(other);
  limit(other.covered_);
  return *this;
}

inline bool IntegerSet::subset_of(const IntegerSet& other) const {
  if (empty()) return true;
  Iterator at = other.reaching(ranges_[0].first);
  for (const Range& range : ranges_) {
    if (range.first > other.covered_) break;
    while (at != other.ranges_.end() && at->last < range.first) ++at;
    if (at == other.ranges_.end() || at->first > range.first) return false;
    if (at->last < std::min(range.last, other.covered_)) return false;
  }
  return true;
}

// set = count * 2 + (is anything unknown):varint (gap:varint length-1:varint)* [covered:varint]
// Gaps count from the least number that a range can begin with; covered, from the last one.
inline void IntegerSet::write(Writer& out, std::uint64_t base, std::size_t bytes_max) const {
  const auto begin = base == everything ? ranges_.end() : reaching(base + 1);
  const auto end = fitting(begin, base, bytes_max);
  const std::uint64_t covered = end == ranges_.end() ? covered_ : end->first - 1;
  const bool is_cut = covered != everything;
  out.varint(static_cast<std::uint64_t>(end - begin) * 2 + (is_cut ? 1 : 0));
  std::uint64_t last = base;
  for (auto range = begin; range != end; ++range) {
    const std::uint64_t first = std::max(range->first, base + 1);
    out.varint(first - last - (range == begin ? 1 : 2));
    out.varint(range->last - first);
    last = range->last;
  }
  if (is_cut) out.varint(std::max(covered, last) - last);
}

/// The end of those that fit, with room for the head and for how far they are known.
inline IntegerSet::Iterator IntegerSet::fitting(Iterator begin, std::uint64_t base,
                                                std::size_t bytes_max) const {
  constexpr std::size_t room = 14;
  // No range takes more than this.
  if (static_cast<std::size_t>(ranges_.end() - begin) < (bytes_max - room) / 20) {
    return ranges_.end();
  }
  const auto size_of = [](std::uint64_t number) {
    return (static_cast<std::size_t>(std::bit_width(number | 1)) + 6) / 7;
  };
  std::size_t used = room;
  std::uint64_t last = base;
  for (; begin != ranges_.end(); ++begin) {
    used +=
        size_of(begin->first - std::min(begin->first, last)) + size_of(begin->last - begin->first);
    if (used > bytes_max) break;
    last = begin->last;
  }
  return begin;
}

inline void IntegerSet::assign(Reader& in, std::uint64_t base, std::size_t ranges_max) {
  clear();
  const std::uint64_t head = in.varint();
  if (head / 2 > ranges_max || head / 2 > in.remaining()) in.fail();
  std::uint64_t last = base;
  for (std::uint64_t i = 0; i < head / 2 && in.ok(); ++i) {
    const std::uint64_t skipped = i == 0 ? 1 : 2;
    const std::uint64_t gap = in.varint();
    const std::uint64_t length = in.varint();
    const std::uint64_t left = everything - last;
    if (left < skipped || gap > left - skipped || length > left - skipped - gap) in.fail();
    const std::uint64_t first = last + skipped + gap;
    last = first + length;
    ranges_.push_back({first, last});
  }
  if (head % 2 == 1) {
    const std::uint64_t beyond = in.varint();
    if (beyond >= everything - last) in.fail();
    covered_ = last + beyond;
  }
  if (!in.ok()) clear();
}

}  // namespace parley
