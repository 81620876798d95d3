// SPDX-License-Identifier: Apache-2.0
//
// Refinement of every object of a deployment whose backend tells it by its notes;
// other objects are left alone. Who elects and commits is a majority of the members,
// or, where a configuration master decides for the object, what that has decided.
#pragma once

#include <map>
#include <optional>

#include "apps/checkers/refinement/decided_epochs.h"
#include "apps/checkers/refinement/refinement.h"
#include "core/kernel/node.h"
#include "core/kernel/tables.h"

namespace parley {

class RefinementWatch {
 public:
  /// `tables` outlives it.
  explicit RefinementWatch(const Tables& tables) { add(tables); }
  /// Also watches the objects that are new in these tables, which outlive it.
  void add(const Tables& tables);

  /// Whether there is any object to watch.
  bool idle() const { return watched_.empty(); }

  /// Effect: what masters decided is in force. To be called before on_notes of the same
  /// steps: a master may decide, be heard and be obeyed within one output.
  void on_decides(const std::vector<NodeOutput::Decided>& decides);
  /// Effect: the notes have happened. Precondition: their steps are durable, in the
  /// order of the node's steps, and after what caused them elsewhere.
  std::optional<Violation> on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes);
  void on_restart(PrincipalId node);

  /// Effect: the instance has a past that is not known, and now these members. For each
  /// of its nodes, before anything else is heard of that node.
  void joins_late(InstanceId instance, const Membership& now);

  /// Null: not watched.
  const Refinement* of(InstanceId instance) const;

 private:
  DecidedEpochs epochs_{std::vector<MasteredInstance>{}};
  std::map<InstanceId, Refinement> watched_;
};

}  // namespace parley
