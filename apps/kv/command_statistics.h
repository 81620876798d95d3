// SPDX-License-Identifier: Apache-2.0
//
// How often each command has run on one node, and for how long, for INFO commandstats.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/duration.h"

namespace parley::resp {

class CommandStatistics {
 public:
  struct Totals {
    std::uint64_t calls = 0;
    Duration time{};
    std::uint64_t rejected = 0;  ///< Before they ran.
    std::uint64_t failed = 0;
    /// Calls by the power of two that their microseconds stay below.
    std::array<std::uint64_t, 32> histogram{};

    void add(Duration took) {
      ++calls;
      time += took;
      const auto bucket =
          static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(took / 1us)));
      ++histogram[std::min(bucket, histogram.size() - 1)];
    }
  };

  /// `own` and `index` are as in SessionHost::count_command.
  Totals& of(bool own, std::size_t index) {
    std::vector<Totals>& all = totals_[own ? 1 : 0];
    if (index >= all.size()) all.resize(index + 1);
    return all[index];
  }
  void add(bool own, std::size_t index, Duration took) { of(own, index).add(took); }
  /// By index. Commands beyond its end have not run.
  const std::vector<Totals>& totals(bool own) const { return totals_[own ? 1 : 0]; }

  /// Counts an error reply under its code. A script can invent any number of codes.
  void add_error(std::string_view text) {
    const std::string code{text.substr(0, std::min<std::size_t>(text.find_first_of(" :\r\n"), 32))};
    if (errors.size() < 128 || errors.contains(code)) ++errors[code];
  }

  std::map<std::string, std::uint64_t> errors;
  /// The port's subcommands that have succeeded, by names such as `client|id`.
  std::map<std::string, Totals> subcommands;

 private:
  std::array<std::vector<Totals>, 2> totals_;
};

}  // namespace parley::resp
