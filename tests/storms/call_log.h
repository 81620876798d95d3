// SPDX-License-Identifier: Apache-2.0
//
// The numbers that the components of a HierarchyWorld were called with, for tests that expect
// particular outputs. It records the first argument of each upcall that starts with an int.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/agent_ports.h"

namespace parley {

class CallLog {
 public:
  void on_started(std::uint32_t component) { since_start_.erase(component); }
  void on_output(std::uint32_t component, const MethodPort& port, ByteView arguments) {
    const auto& parameters = port.declared->parameters;
    if (parameters.empty() || parameters[0] != std::string_view{"int"}) return;
    Reader in{arguments};
    IntegerSet numbers;
    if (port.each) {
      numbers = IntegerSet::read(in);
    } else {
      numbers.insert(in.varint());
    }
    since_start_[component][port.declared->name].insert(numbers);
    ever_[port.declared->name].insert(numbers);
  }

  /// Since the component last started.
  const IntegerSet& had(std::uint32_t component, std::string_view upcall) const {
    return since_start_[component][std::string{upcall}];
  }
  /// At any component, in the whole run.
  const IntegerSet& ever(std::string_view upcall) const { return ever_[std::string{upcall}]; }
  /// How far the slowest component is behind the fastest, summed over the upcalls.
  std::uint64_t lag(const std::vector<std::uint32_t>& components) const {
    const auto highest = [](const IntegerSet& set) {
      return set.empty() ? std::uint64_t{0} : set.ranges().back().last;
    };
    std::uint64_t sum = 0;
    for (const auto& [upcall, numbers] : ever_) {
      std::uint64_t least = highest(numbers);
      for (const std::uint32_t one : components) least = std::min(least, highest(had(one, upcall)));
      sum += highest(numbers) - least;
    }
    return sum;
  }

 private:
  using ByUpcall = std::map<std::string, IntegerSet>;
  mutable std::map<std::uint32_t, ByUpcall> since_start_{};
  mutable ByUpcall ever_{};
};

}  // namespace parley
