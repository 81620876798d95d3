// SPDX-License-Identifier: Apache-2.0
//
// A client that increments one key at every port in turn while a scenario injects its faults. A
// lost or repeated increment shows in a later reply, or in the final value.
#pragma once

#include "apps/lab/matrix/scenario_run.h"

namespace parley::matrix {

class CounterLoad {
 public:
  explicit CounterLoad(ScenarioRun& run);
  ~CounterLoad();
  CounterLoad(const CounterLoad&) = delete;
  CounterLoad& operator=(const CounterLoad&) = delete;

  /// Ends the load, and compares the key with the replies.
  void check();

 private:
  void step();
  void check_value(const FlatReply& reply);

  ScenarioRun& run_;
  std::optional<Client> client_;  ///< Set while an increment is in flight.
  Duration due_{};                ///< Of that increment's timeout, or else of the next one.
  std::int64_t least_ = 0;        ///< The bounds of the key's value.
  std::int64_t most_ = 0;
};

}  // namespace parley::matrix
