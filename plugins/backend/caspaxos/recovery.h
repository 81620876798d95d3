// SPDX-License-Identifier: Apache-2.0
//
// Recovery of a node whose store may have lost data (core/api/recovery.h). The node abstains until
// it has restored both its promises and its votes:
//
// 1. It probes all other members. Each ballot that it promised is on the disk of its proposer, and
//    each ballot in which it proposed is on a quorum, so the highest answer covers them all.
// 2. That ballot becomes the floor of every member. A forgotten vote can then complete a quorum
//    only together with votes that have been cast already.
// 3. It copies the latest vote of each register. A majority must have kept its data.
#pragma once

#include "plugins/backend/caspaxos/member.h"
#include "plugins/backend/caspaxos/sweep.h"

namespace parley::caspaxos {

/// Decides what a recovery asks and when it ends. Sweeps collects the answers.
class Recovery {
 public:
  explicit Recovery(Member& member) : member_(&member) {}
  /// Copies `other` for a copy of its machine.
  Recovery(Recovery other, Member& member) : Recovery(std::move(other)) { member_ = &member; }

  bool is_active() const { return episode_.has_value(); }
  bool handles(const RecoveryRequest& loss) const {
    return episode_ && episode_->loss.episode == loss.episode;
  }
  /// Precondition: the member has no round in progress.
  void begin(RequestId request, const RecoveryRequest& loss, Effects& effects);
  void on_peers_hinted(const Submit& submit);
  /// Returns whether that has ended the recovery.
  bool dismiss_torn_append(Effects& effects);
  PrincipalSet hinted() const { return episode_ ? episode_->hinted : PrincipalSet{}; }
  /// Adds what a recovering node needs to know of this one.
  void describe(Listing& listing) const;
  void encode(StateWriter& out) const;

  // The rest requires an active recovery.
  List next_probe();
  void on_register_statement(const Deliver& deliver, Effects& effects);
  void ping_earlier_release(const Sweep& probe, Effects& effects);
  bool may_recover_from(Sweep& sweep, Effects& effects) const;
  /// Returns what to ask next, or nullopt if the recovery has finished.
  std::optional<List> on_sweep_end(const Sweep& sweep, Effects& effects);

 private:
  struct Episode {
    RequestId request;
    RecoveryRequest loss;
    PrincipalSet hinted{};  ///< Whom peers take for the members.
    /// The episodes of the peers that were recovering during the last probe.
    std::map<PrincipalId, std::uint64_t> others{};
    /// By peer, the answers to ping_earlier_release during the present probe.
    std::map<PrincipalId, std::uint64_t> pings{};
  };

  std::optional<List> on_probed(const Sweep& sweep, Effects& effects);
  void finish(Effects& effects);

  Member* member_;
  std::optional<Episode> episode_;
};

}  // namespace parley::caspaxos
