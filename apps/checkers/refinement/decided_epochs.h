// SPDX-License-Identifier: Apache-2.0
//
// The epochs that configuration masters decide, learned from what their nodes
// decide, as the rules by which the instances that they decide for elect and commit.
// So refinement is checked against what is agreed on, not against what those
// instances say of themselves.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "apps/checkers/refinement/decided_state.h"
#include "apps/checkers/refinement/quorum_rule.h"
#include "core/api/object.h"
#include "core/kernel/tables.h"

namespace parley {

/// An instance whose members a configuration master decides.
struct MasteredInstance {
  InstanceId instance;
  InstanceId master;
  /// The master's object before any method, as its backend has it; outlives its users.
  const Object* initial;
  SharedMembership first;                       ///< Of the epoch that nobody proposed.
  std::size_t (*commits)(std::size_t members);  ///< How many of an epoch's members commit.
};

/// All of a deployment. How many members commit is told by the key `write_quorum` of
/// the backend (`all`, `majority`, `one`); without one it takes all. `tables` outlives
/// the result.
std::vector<MasteredInstance> mastered_instances(const Tables& tables);

class DecidedEpochs {
 public:
  explicit DecidedEpochs(const std::vector<MasteredInstance>& mastered) { add(mastered); }
  /// Ignores the instances that it knows already.
  void add(const std::vector<MasteredInstance>& mastered);

  /// Effect: learns what a master's node decided, once it is known what came before.
  /// Returns whether there is a new epoch of any instance.
  bool on_decide(const NodeOutput::Decided& decided);

  /// With all epochs decided so far; a new one whenever there is a new epoch. Null: no
  /// master decides for the instance.
  std::shared_ptr<const QuorumRule> rule_of(InstanceId instance) const;

  /// Canonical: equal epochs, equal bytes.
  void encode(Bytes& out) const;

 private:
  struct Mastered {
    MasteredInstance facts;
    std::shared_ptr<const TimedRule> rule;
    std::uint64_t latest;  ///< Epoch.
  };

  bool learn(Mastered& mastered, const Object& state) const;

  std::map<InstanceId, DecidedState> masters_;
  std::vector<Mastered> mastered_;
};

}  // namespace parley
