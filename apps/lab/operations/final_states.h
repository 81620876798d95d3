// SPDX-License-Identifier: Apache-2.0
//
// Writes a new key through a random node every few milliseconds, and checks the end of a run: every
// member has every acknowledged key, the members' states are equal, all hosts have one history id,
// and no node suspects a conflict.
#pragma once

#include "apps/lab/operations/operated_cluster.h"

namespace parley::operations {

class FinalStates {
 public:
  /// `cluster` outlives it.
  explicit FinalStates(const OperatedCluster& cluster) : cluster_(cluster) {}

  /// Writes to each object that has the methods `set KEY VALUE` and `get KEY`.
  void write(Prng& prng);
  /// What keeps the members from being compared; empty if nothing does.
  std::string unsettled() const;
  /// Precondition: nothing is unsettled.
  void check();
  std::vector<CheckTally> tallies() const;

 private:
  PrincipalSet members_of(const InstanceRoute& object) const;
  const Object& initial_state(InstanceId object) const;
  void check_writes(const InstanceRoute& object, PrincipalId member, const Object& replica);

  const OperatedCluster& cluster_;
  std::uint64_t writes_ = 0;
  std::map<InstanceId, std::vector<std::uint64_t>> acknowledged_;
  std::uint64_t writes_checked_ = 0;
  std::uint64_t states_compared_ = 0;
  std::uint64_t ids_compared_ = 0;
};

}  // namespace parley::operations
