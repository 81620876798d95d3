// SPDX-License-Identifier: Apache-2.0
//
// One node's share of checking new invariants during a change (README.md). It holds the calls to
// DApps, reads the states that the change carries over, and has the loader evaluate the invariants.
// It stores nothing, and starts again with each version.
#pragma once

#include <set>

#include "apps/control/node_environment.h"
#include "apps/control/revision/peer_table.h"

namespace parley {
class StateCapture;
}  // namespace parley

namespace parley::revision {

class InvariantCheck {
 public:
  /// `environment` outlives it.
  explicit InvariantCheck(NodeEnvironment& environment) : environment_(environment) {}

  /// Holds the calls that this version holds. Call it before the node serves, and for each version.
  void follow(const Revision& revision);
  /// Begins or continues the check that the current step needs, which has lasted for `waited`.
  /// Precondition: the step is a Hold, a Review, this node's Upgrade, or a Handover whose source is
  /// sealed.
  PeerTable::Verdict advance(const Revision& revision, Duration waited);

 private:
  struct Attempt {
    std::set<std::string> names{};
    std::set<InstanceId> unread{};
    std::map<InstanceId, std::shared_ptr<StateCapture>> captures{};
    std::map<InstanceId, Bytes> states{};
    bool is_waiting = false;  ///< For a sealed state, or for the loader.
    PeerTable::Verdict verdict{.detail = "is checking invariants"};
  };

  void begin(const Revision& revision);
  /// False while the state is still to come. A node that cannot have it does without.
  bool read_current(InstanceId instance);
  void read_sealed(InstanceId successor, InstanceId source);
  void evaluate(const Revision& revision);

  NodeEnvironment& environment_;
  std::set<InstanceId> held_;
  std::shared_ptr<Attempt> attempt_;  ///< Null until the stored version needs one.
};

}  // namespace parley::revision
