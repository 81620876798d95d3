// SPDX-License-Identifier: Apache-2.0
//
// In what two sets of integers differ, and how long it takes to say so. For set_record.h.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "core/api/integer_set.h"

namespace parley::detail {

using SetRuns = std::span<const IntegerSet::Range>;

inline constexpr IntegerSet::Range every_number[] = {{1, IntegerSet::everything}};
inline constexpr std::size_t references_kept = 4;

enum class SetShape : std::uint8_t { Runs = 0, Numbers = 1, Bits = 2 };

/// Where a set ends or begins, above `base` and before `last`.
class Borders {
 public:
  static constexpr std::uint64_t none = IntegerSet::everything;

  Borders(SetRuns runs, std::uint64_t base, std::uint64_t last)
      : run_(std::partition_point(runs.begin(), runs.end(),
                                  [&](const auto& run) { return run.last <= base; })),
        end_(runs.end()),
        base_(base),
        last_(last) {
    find();
  }
  /// The last number before the border.
  std::uint64_t at() const { return at_; }
  void pass() {
    if (inside_) ++run_;
    inside_ = !inside_;
    find();
  }

 private:
  void find() {
    if (run_ == end_ || run_->first > last_) {
      at_ = none;
    } else if (inside_) {
      at_ = run_->last < last_ ? run_->last : none;
    } else {
      at_ = std::max(run_->first - 1, base_);
    }
  }

  SetRuns::iterator run_;
  SetRuns::iterator end_;
  std::uint64_t base_;
  std::uint64_t last_;
  std::uint64_t at_ = none;
  bool inside_ = false;
};

/// Effect: visits what a set has above `base` and up to `last`, as long as `visit` says so.
template <class Visit>
void for_each_run(SetRuns runs, std::uint64_t base, std::uint64_t last, Visit&& visit) {
  auto run = std::partition_point(runs.begin(), runs.end(),
                                  [&](const auto& one) { return one.last <= base; });
  for (; run != runs.end() && run->first <= last; ++run) {
    if (!visit(IntegerSet::Range{std::max(run->first, base + 1), std::min(run->last, last)})) {
      return;
    }
  }
}

/// Effect: visits the runs that are in one of both only, as long as `visit` says so.
template <class Visit>
void for_each_difference(SetRuns left, SetRuns right, std::uint64_t base, std::uint64_t last,
                         Visit&& visit) {
  if (left.empty() || right.empty()) {
    return for_each_run(left.empty() ? right : left, base, last, visit);
  }
  Borders a{left, base, last};
  Borders b{right, base, last};
  std::uint64_t first = 0;
  for (std::uint64_t at = 0; (at = std::min(a.at(), b.at())) != Borders::none;) {
    const bool is_both = a.at() == b.at();
    if (is_both || b.at() == at) b.pass();
    if (is_both || a.at() == at) a.pass();
    if (is_both) continue;
    if (first == 0) {
      first = at + 1;
    } else if (!visit(IntegerSet::Range{std::exchange(first, 0), at})) {
      return;
    }
  }
  if (first != 0) visit(IntegerSet::Range{first, last});
}

/// How long runs are in each shape.
class ShapeSizes {
 public:
  explicit ShapeSizes(std::uint64_t base) : base_(base), last_(base) {}

  void add(const IntegerSet::Range& run) {
    const std::size_t gap = size_of(run.first - last_ - 1);
    const std::uint64_t numbers = std::min<std::uint64_t>(run.last - run.first, most) + 1;
    if (runs_ == 0) first_ = run.first;
    ++runs_;
    numbers_ += numbers;
    in_runs_ += gap + size_of(run.last - run.first);
    in_numbers_ += gap + numbers - 1;
    last_ = run.last;
  }
  /// No shape of these runs and more is shorter than this.
  std::size_t least_so_far() const {
    return std::min({in_runs_, in_numbers_, static_cast<std::size_t>((last_ - first_) / 8)});
  }
  std::size_t of(SetShape shape) const {
    if (shape == SetShape::Runs) return size_of(runs_) + in_runs_;
    if (shape == SetShape::Numbers) {
      return numbers_ > most ? SIZE_MAX : size_of(numbers_) + in_numbers_;
    }
    if (runs_ == 0 || last_ - first_ >= most) return SIZE_MAX;
    const std::uint64_t bits = last_ - first_ + 1;
    return size_of(first_ - base_) + size_of(bits) + (bits + 7) / 8;
  }
  SetShape least() const {
    SetShape best = SetShape::Runs;
    for (const SetShape shape : {SetShape::Numbers, SetShape::Bits}) {
      if (of(shape) < of(best)) best = shape;
    }
    return best;
  }
  std::uint64_t runs() const { return runs_; }
  std::uint64_t numbers() const { return numbers_; }

 private:
  static constexpr std::uint64_t most = 1 << 20;  ///< Numbers; more are better told as runs.
  static std::size_t size_of(std::uint64_t number) {
    return (static_cast<std::size_t>(std::bit_width(number | 1)) + 6) / 7;
  }

  std::uint64_t base_;
  std::uint64_t first_ = 0;
  std::uint64_t last_;
  std::uint64_t runs_ = 0;
  std::uint64_t numbers_ = 0;
  std::size_t in_runs_ = 0;
  std::size_t in_numbers_ = 0;
};

/// The sets that the next one may be compared with.
class SetReferences {
 public:
  std::size_t count() const { return 2 + std::min(count_, references_kept); }
  SetRuns of(std::size_t reference) const {
    if (reference == 0) return {};
    if (reference == 1) return every_number;
    return earlier_[(count_ - (reference - 1)) % references_kept].ranges();
  }
  void add(const IntegerSet& set) { earlier_[count_++ % references_kept] = set; }

 private:
  std::array<IntegerSet, references_kept> earlier_{};
  std::size_t count_ = 0;
};

}  // namespace parley::detail
