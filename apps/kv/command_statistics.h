// SPDX-License-Identifier: Apache-2.0
//
// How often each command has run on one node, and for how long, for INFO commandstats.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "core/base/duration.h"

namespace parley::resp {

class CommandStatistics {
 public:
  struct Totals {
    std::uint64_t calls = 0;
    Duration time{};
  };

  /// `own` and `index` are as in SessionHost::count_command.
  void add(bool own, std::size_t index, Duration took) {
    std::vector<Totals>& all = totals_[own ? 1 : 0];
    if (index >= all.size()) all.resize(index + 1);
    ++all[index].calls;
    all[index].time += took;
  }
  /// By index. Commands beyond its end have not run.
  const std::vector<Totals>& totals(bool own) const { return totals_[own ? 1 : 0]; }

 private:
  std::array<std::vector<Totals>, 2> totals_;
};

}  // namespace parley::resp
