// SPDX-License-Identifier: Apache-2.0
//
// Writes to every object under a request id, and repeats each call later at another node, where it
// must get the same result. This also gives a state to the objects that the history checker does
// not know, and to those that a change adds.
#pragma once

#include "apps/lab/check_tally.h"
#include "apps/lab/run/run_context.h"
#include "core/api/call.h"

namespace parley::changes {

class RepeatedCalls {
 public:
  /// `run` outlives it.
  RepeatedCalls(RunContext& run, std::uint64_t seed) : run_(run), prng_(seed ^ 0x72657065) {}

  /// Begins one call on each object that a random node serves.
  void write();
  const std::optional<Violation>& violation() const { return violation_; }
  CheckTally tally() const;

 private:
  void send(PrincipalId node, const ObjectEntry& object, const Call& call,
            const std::optional<Bytes>& earlier);

  RunContext& run_;
  Prng prng_;
  std::size_t calls_ = 0;
  std::uint64_t repeated_ = 0;
  std::optional<Violation> violation_;
};

}  // namespace parley::changes
