// SPDX-License-Identifier: Apache-2.0
//
// Performs one node's share of the current step of a change. Every step is idempotent and runs on
// all nodes that can perform it, so no node stores its progress.
#pragma once

#include "apps/control/revision/peer_table.h"
#include "apps/service/cancelled_handovers.h"
#include "apps/service/member_changer.h"

namespace parley {
class ObjectService;
}  // namespace parley

namespace parley::revision {

class StepRunner {
 public:
  /// What a node that has run new code for so long still waits for; empty if nothing.
  using UpgradeCheck = std::function<std::string(Duration since_adoption)>;

  /// Performs the step Restore, and says how far it is.
  using Restore = std::function<PeerTable::Verdict(const Revision& revision)>;

  /// As InvariantCheck::advance.
  using CheckInvariants = std::function<PeerTable::Verdict(const Revision&, Duration waited)>;

  /// Whether a new instance works on this node, so that counting it would raise no condition.
  using HasStarted = std::function<bool(InstanceId instance)>;

  /// The parts of steps that the node's host performs.
  struct Host {
    UpgradeCheck upgrade_check;
    Restore restore;
    CheckInvariants check_invariants;
    HasStarted has_started;
  };

  StepRunner(ObjectService& service, MemberChanger::Progress progress, Duration retire_after,
             Host host);

  /// Precondition: the node runs this version. Unless the version `is_confirmed` as the latest,
  /// the runner changes no members, because a later revision may want others.
  void run(const Revision& revision, bool is_confirmed);
  PeerTable::Verdict verdict(std::uint64_t version) const {
    return version == version_ ? verdict_ : PeerTable::Verdict{};
  }

 private:
  void await_new_instances(const Revision& revision);
  void hand_over(const Revision& revision, InstanceId successor);
  void observe_upgrade(const Revision& revision);
  void retire(const Revision& revision, InstanceId source);
  void change_members(const PlanStep& step);
  Duration waited() const;

  ObjectService& service_;
  MemberChanger changer_;
  CancelledHandovers cancelled_;
  Duration retire_after_;
  Host host_;
  std::uint64_t version_ = 0;
  Duration began_{};
  Duration retry_at_{};
  PeerTable::Verdict verdict_;
};

}  // namespace parley::revision
