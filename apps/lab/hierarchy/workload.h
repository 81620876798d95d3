// SPDX-License-Identifier: Apache-2.0
//
// Plays the application of one protocol as the WORKLOAD lines of its checks describe it: it gives
// the components the numbers 1, 2, 3, ..., and it answers their outputs. A component that restarts
// is given again what was meant for all components, and what other components sent to it.
#pragma once

#include <functional>
#include <map>

#include "apps/lang/properties/checks/monitor.h"
#include "core/api/integer_set.h"
#include "core/base/duration.h"
#include "core/base/prng.h"

namespace parley {

class ProtocolWorkload {
 public:
  struct Input {
    std::uint32_t component = 0;
    std::uint32_t method = 0;
    bool each = false;  ///< The arguments are a set of numbers.
    Bytes arguments{};
    Duration after{};
    bool is_answer = false;  ///< To an output.
  };
  using Inputs = std::vector<Input>;

  ProtocolWorkload(std::shared_ptr<const checks::Checks> checks, std::vector<PrincipalId> members,
                   Duration period)
      : checks_(std::move(checks)), members_(std::move(members)), period_(period) {}

  /// Whether a WORKLOAD line gives the callback.
  static bool gives(const checks::Checks& checks, std::uint32_t method);

  /// The component `slow`, if any, gets the number much later than the others.
  Inputs next_number(Prng& prng, std::optional<PrincipalId> slow);
  Inputs on_started(std::uint32_t component, Prng& prng);
  /// Makes the next number follow those of these inputs, wherever they came from.
  void on_inputs(std::span<const checks::Call> inputs);
  Inputs on_output(const checks::Call& output, const checks::Monitor& monitor,
                   const checks::Standing& standing, Prng& prng);
  std::uint64_t numbers() const { return numbers_; }

 private:
  /// What other components sent to one component, by one method.
  struct Sent {
    IntegerSet numbers{};
    std::vector<Bytes> others{};
  };
  Input fed(const checks::Feed& feed, std::uint32_t component, const IntegerSet& numbers,
            Prng& prng) const;

  std::shared_ptr<const checks::Checks> checks_;
  std::vector<PrincipalId> members_;
  Duration period_;
  std::uint64_t numbers_ = 0;
  std::map<std::uint32_t, std::map<std::uint32_t, Sent>> sent_{};
};

}  // namespace parley
