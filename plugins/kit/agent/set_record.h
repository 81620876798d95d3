// SPDX-License-Identifier: Apache-2.0
//
// The sets of one record. Sets that a protocol keeps of the same numbers are seldom unrelated:
// what was not committed was aborted, and what is decided was voted on. So a set is written as
// what differs, up to its own last number, from nothing, from everything, or from one of the sets
// before it, whichever is least or nearly so. What differs is written as runs, number by number, or
// as one bit a number where runs are short.
//
// A set has several forms, and who reads takes each of them: to refuse all but the shortest would
// cost more than to find it.
//
//   set       = form:varint last-base:varint [covered-last:varint] [different]
//   form      = reference * 8 + shape * 2 + (is anything unknown)
//   reference = 0 nothing, 1 everything, 2 + i the set that was written i + 1 before this one
//   different = 0: count:varint (gap:varint length-1:varint)*
//             | 1: count:varint gap:varint*
//             | 2: gap:varint count:varint bits             nothing, if the set is empty
#pragma once

#include "plugins/kit/agent/set_difference.h"

namespace parley {

/// The most ranges in all sets of a record that a member contributes or a leader announces.
inline constexpr std::size_t set_record_runs_max = 65'536;
/// A reader takes more, because a fold combines the records of several members. It fails beyond
/// this limit, so that a short record cannot fill the memory.
inline constexpr std::size_t folded_record_runs_max = 16 * set_record_runs_max;

class SetWriter {
 public:
  /// Precondition: what is up to `base` is the same for both ends; it is not written. All sets
  /// together take no more than `bytes_max`, and 64 for each: what is left out is unknown to who
  /// reads them, the greatest numbers first. Together they also keep at most `runs_max` ranges.
  explicit SetWriter(Writer& out, std::uint64_t base = 0, std::size_t bytes_max = SIZE_MAX,
                     std::size_t runs_max = set_record_runs_max)
      : out_(out), base_(base), room_(bytes_max), runs_left_(runs_max) {}

  void write(const IntegerSet& set) {
    if (set.ranges().size() > runs_left_) {
      IntegerSet shorter = set;
      shorter.cut(runs_left_);
      return write(shorter);
    }
    const std::size_t before = out_.size();
    if (const std::optional<std::size_t> reference = alike(set)) {
      put_head(set, *reference, Shape::Runs);
      if (last_of(set) > base_) out_.u8(0);
      remember(set);
    } else {
      put_what_fits(set);
    }
    room_ -= std::min(room_, out_.size() - before);
  }

 private:
  using Shape = detail::SetShape;
  struct Choice {
    std::size_t reference = 0;
    Shape shape = Shape::Runs;
    std::size_t size = SIZE_MAX;
    detail::ShapeSizes sizes{0};
  };
  static constexpr std::size_t head_size_max = 21;
  static constexpr std::size_t set_size_min = 64;
  static constexpr std::size_t short_runs_max = 8;
  static constexpr std::size_t size_good_enough = 4;  ///< No search is worth the bytes it can save.

  std::uint64_t last_of(const IntegerSet& set) const {
    return set.empty() ? base_ : std::max(base_, set.ranges().back().last);
  }

  /// A reference from which the set differs in nothing, where that is seen at a glance. It is so
  /// with most: they are empty, a prefix, or said twice.
  std::optional<std::size_t> alike(const IntegerSet& set) const {
    if (last_of(set) == base_) return 0;
    if (set.ranges().back().first - 1 <= base_) return 1;
    for (std::size_t reference = 2; reference < references_.count(); ++reference) {
      if (std::ranges::equal(set.ranges(), references_.of(reference))) return reference;
    }
    return std::nullopt;
  }

  Choice choose(const IntegerSet& set) const {
    Choice best;
    const std::uint64_t last = last_of(set);
    const auto consider = [&](std::size_t reference) {
      detail::ShapeSizes sizes{base_};
      detail::for_each_difference(set.ranges(), references_.of(reference), base_, last,
                                  [&](const IntegerSet::Range& run) {
                                    sizes.add(run);
                                    return sizes.least_so_far() < best.size;
                                  });
      const Shape shape = sizes.least();
      if (sizes.of(shape) < best.size) best = {reference, shape, sizes.of(shape), sizes};
    };
    // Nothing and everything are alike, but for who has to name the fewer numbers.
    const std::size_t plain = set.size() > (last - base_) / 2 ? 1 : 0;
    const bool is_short = set.ranges().size() <= short_runs_max;
    if (is_short) consider(plain);
    // The latest first: what is much like it is soon found to be so.
    for (std::size_t reference = 2; reference < references_.count(); ++reference) {
      if (best.size > size_good_enough && !references_.of(reference).empty()) consider(reference);
    }
    if (!is_short) consider(plain);
    return best;
  }

  /// The last number up to which the set fits into `room`, written as chosen.
  std::uint64_t reach(const IntegerSet& set, const Choice& choice, std::size_t room) const {
    const std::uint64_t last = last_of(set);
    if (choice.size <= room) return last;
    std::uint64_t fits = last;
    detail::ShapeSizes sizes{base_};
    detail::for_each_difference(set.ranges(), references_.of(choice.reference), base_, last,
                                [&](const IntegerSet::Range& run) {
                                  sizes.add(run);
                                  if (sizes.of(choice.shape) <= room) return true;
                                  fits = run.first - 1;
                                  return false;
                                });
    return fits;
  }

  void put_what_fits(const IntegerSet& set) {
    // The first is the longest, and of use to the others only if they get as far.
    const std::size_t room = std::max(room_ / 4 * 3, set_size_min) - head_size_max;
    const Choice best = choose(set);
    const std::uint64_t fits = reach(set, best, room);
    if (fits >= last_of(set)) return put(set, best);
    IntegerSet shorter = set;
    shorter.limit(fits);
    put(shorter, choose(shorter));
  }

  void put(const IntegerSet& set, const Choice& choice) {
    put_head(set, choice.reference, choice.shape);
    if (last_of(set) > base_) put_differences(set, choice, last_of(set));
    remember(set);
  }

  void put_head(const IntegerSet& set, std::size_t reference, Shape shape) {
    const std::uint64_t last = last_of(set);
    const bool is_partial = !set.is_whole();
    out_.varint(reference * 8 + static_cast<std::uint64_t>(shape) * 2 + (is_partial ? 1 : 0));
    out_.varint(last - base_);
    if (is_partial) out_.varint(std::max(set.covered(), last) - last);
  }

  void remember(const IntegerSet& set) {
    runs_left_ -= set.ranges().size();
    references_.add(set);
  }

  void put_differences(const IntegerSet& set, const Choice& choice, std::uint64_t last) {
    const bool in_runs = choice.shape == Shape::Runs;
    if (choice.shape != Shape::Bits) {
      out_.varint(in_runs ? choice.sizes.runs() : choice.sizes.numbers());
    }
    std::uint64_t before = base_;
    std::uint64_t first = 0;
    bits_.clear();
    const auto put_run = [&](const IntegerSet::Range& run) {
      if (choice.shape == Shape::Bits) {
        if (first == 0) first = run.first;
        bits_.resize((run.last - first) / 8 + 1);
        for (std::uint64_t i = run.first - first; i <= run.last - first; ++i) {
          bits_[i / 8] = static_cast<std::uint8_t>(bits_[i / 8] | (1U << (i % 8)));
        }
      } else {
        out_.varint(run.first - before - 1);
        if (in_runs) out_.varint(run.last - run.first);
        for (std::uint64_t i = run.first; !in_runs && i < run.last; ++i) out_.varint(0);
      }
      before = run.last;
      return true;
    };
    detail::for_each_difference(set.ranges(), references_.of(choice.reference), base_, last,
                                put_run);
    if (choice.shape != Shape::Bits) return;
    out_.varint(first - base_ - 1);
    out_.varint(before - first + 1);
    out_.raw(bits_);
  }

  Writer& out_;
  std::uint64_t base_;
  std::size_t room_;
  std::size_t runs_left_;
  detail::SetReferences references_{};
  Bytes bits_{};
};

class SetReader {
 public:
  explicit SetReader(Reader& in, std::uint64_t base = 0, std::size_t runs_max = set_record_runs_max)
      : in_(in), base_(base), runs_left_(runs_max) {}

  /// The next set: its numbers above `base`. Total: empty, and the reader has failed, where it is
  /// malformed.
  IntegerSet read() {
    IntegerSet set;
    read(set);
    return set;
  }
  /// The same into memory that is there already.
  void read(IntegerSet& set) {
    const std::uint64_t form = in_.varint();
    const std::uint64_t length = in_.varint();
    const bool is_known = form / 8 < references_.count() && form / 2 % 4 <= 2;
    if (!is_known || length > IntegerSet::everything - base_) in_.fail();
    const std::uint64_t last = base_ + length;
    const std::uint64_t beyond = form % 2 == 1 ? in_.varint() : IntegerSet::everything - last;
    if (beyond > IntegerSet::everything - last) in_.fail();
    set.clear();
    if (last > base_) read_numbers(form, last, set);
    if (!in_.ok()) return set.clear();
    runs_left_ -= set.ranges().size();
    if (form % 2 == 1) set.limit(last + beyond);
    references_.add(set);
  }

 private:
  void read_numbers(std::uint64_t form, std::uint64_t last, IntegerSet& set) {
    different_.clear();
    read_differences(static_cast<detail::SetShape>(form / 2 % 4), last);
    if (!in_.ok()) return;
    detail::for_each_difference(different_, references_.of(form / 8), base_, last,
                                [&](const IntegerSet::Range& run) {
                                  set.insert(run);
                                  return set.ranges().size() <= runs_left_;
                                });
    if (set.ranges().size() > runs_left_) in_.fail();
  }

  void read_differences(detail::SetShape shape, std::uint64_t last) {
    if (shape == detail::SetShape::Bits) return read_bits(last);
    const std::uint64_t count = in_.varint();
    if (count > in_.remaining()) in_.fail();
    std::uint64_t before = base_;
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) {
      const std::uint64_t gap = in_.varint();
      const std::uint64_t more = shape == detail::SetShape::Runs ? in_.varint() : 0;
      if (gap >= last - before || more >= last - before - gap) {
        in_.fail();
      } else {
        add(before + gap + 1, before + gap + 1 + more);
        before += gap + 1 + more;
      }
    }
  }

  void read_bits(std::uint64_t last) {
    const std::uint64_t gap = in_.varint();
    const std::uint64_t count = in_.varint();
    if (gap > last - base_ || count > last - base_ - gap || count / 8 > in_.remaining()) in_.fail();
    const ByteView bits = in_.raw((count + 7) / 8);
    for (std::uint64_t i = 0; i < bits.size(); ++i) {
      std::uint32_t byte = bits[i];
      if (i == count / 8) byte &= (1U << (count % 8)) - 1;
      while (byte != 0) {
        const auto first = static_cast<std::uint32_t>(std::countr_zero(byte));
        const auto length = static_cast<std::uint32_t>(std::countr_one(byte >> first));
        add(base_ + gap + 1 + i * 8 + first, base_ + gap + i * 8 + first + length);
        byte &= ~(((1U << length) - 1) << first);
      }
    }
  }

  void add(std::uint64_t first, std::uint64_t last) {
    if (!different_.empty() && different_.back().last + 1 == first) {
      different_.back().last = last;
    } else {
      different_.push_back({first, last});
    }
  }

  Reader& in_;
  std::uint64_t base_;
  std::size_t runs_left_;
  detail::SetReferences references_{};
  SmallVector<IntegerSet::Range, 4> different_{};
};

}  // namespace parley
