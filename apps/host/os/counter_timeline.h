// SPDX-License-Identifier: Apache-2.0
//
// Remembers when a growing counter reached each of its values, in bounded memory. Old entries are
// merged, so an age may be reported up to 1/32 too high.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "apps/host/os/steady_clock.h"

namespace parley {

class CounterTimeline {
 public:
  using Time = SteadyClock::time_point;
  static constexpr std::size_t spans_max = 4096;

  /// Records the counter's present value. Neither argument may decrease.
  void record(std::uint64_t value, Time now) {
    if (!spans_.empty() && spans_.back().value == value) return;
    if (spans_.size() >= spans_max) merge(now);
    spans_.push_back({value, now, now});
  }

  /// The time since the counter reached `value`, or 0 if it has not.
  Time::duration age(std::uint64_t value, Time now) const {
    const auto span = std::partition_point(spans_.begin(), spans_.end(),
                                           [&](const Span& one) { return one.value < value; });
    return span == spans_.end() ? Time::duration{} : now - span->first;
  }

  std::size_t size() const { return spans_.size(); }

 private:
  /// Between `first` and `last`, the counter grew from the previous span's value to `value`.
  struct Span {
    std::uint64_t value = 0;
    Time first;
    Time last;
  };

  void merge(Time now) {
    std::size_t kept = 0;
    for (std::size_t i = 1; i < spans_.size(); ++i) {
      const Span next = spans_[i];
      if (next.last - spans_[kept].first <= (now - next.last) / 32) {
        spans_[kept].value = next.value;
        spans_[kept].last = next.last;
      } else {
        spans_[++kept] = next;
      }
    }
    spans_.resize(kept + 1);
  }

  std::vector<Span> spans_;
};

}  // namespace parley
