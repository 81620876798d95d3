// SPDX-License-Identifier: Apache-2.0
//
// Keeps an excluded component out while it cannot reach a former neighbour that is still a member.
// If it joined again it would stall the rounds until its next exclusion, over and over. The delay
// ends when each of these neighbours has answered a probe or has left the Oracle's map.
//
// Neighbours in other domains are not waited for: the component's own Oracle does not know them.
#pragma once

#include "oracle/hierarchy/detours.h"
#include "oracle/hierarchy/oracle_client.h"

namespace parley {

class RejoinDelay {
 public:
  /// The arguments are those of Oracles.
  RejoinDelay(const OracleOptions& options, std::uint32_t domain);

  /// Starts to wait for these hosts. There may be none.
  void begin(const PrincipalSet& unreachable);
  /// Stops waiting for hosts that have answered, and asks the Oracle about the others.
  void beat(const Detours& detours, Effects& effects);
  /// Returns false if the answer is to a request of another part of the machine.
  bool on_answer(const Answered& answered);

  /// Empty if the component may join.
  const PrincipalSet& awaited() const { return awaited_; }
  void encode(StateWriter& out) const;

 private:
  InstanceId instance_;
  std::uint32_t first_;  ///< The first component of the domain, which its Oracle numbers 0.
  std::uint32_t domain_;
  Duration heartbeat_;
  PrincipalSet awaited_{};
  PrincipalSet asked_{};  ///< The hosts in the latest question.
  std::uint64_t beats_ = 0;
};

}  // namespace parley
