// SPDX-License-Identifier: Apache-2.0
//
// Keeps the nodes of other clusters away from this node's revision and logs (cluster_identity.h).
#pragma once

#include "apps/control/node_environment.h"
#include "apps/control/records/record.h"
#include "apps/control/revision/cluster_identity.h"
#include "core/kernel/recovery/lineage.h"

namespace parley::revision {

class IdentityGuard {
 public:
  /// `environment` outlives it.
  explicit IdentityGuard(NodeEnvironment& environment) : environment_(environment) {}

  /// Takes in the node's current histories. True if `own` has changed.
  bool refresh(const Revision& revision);
  const ClusterIdentity& own() const { return own_; }
  /// For hellos: `own`, the generation and the flag. It omits those at the end that are 0.
  Bytes claim(bool keeps_earlier_call_limit) const;
  /// Of the durable objects that the node hosts.
  const HistoryIds& histories() const { return histories_; }
  /// Whether one of the node's objects has no history yet.
  bool has_empty_object() const;
  /// As in Abstention::review.
  bool is_vouched_for() const;
  /// Whether the node has started with the marker that it has lost its vote (revision_file.h).
  bool has_lost_vote() const { return has_lost_vote_; }

  /// From the peer's hello.
  void on_greeted(PrincipalId peer, const std::optional<ClusterIdentity>& claimed,
                  const Generation& generation);
  /// From the peer's hello or report. Nullopt: it runs release 0.3.0.
  void on_claim(PrincipalId peer, const std::optional<ClusterIdentity>& claimed);
  bool has_claimed(PrincipalId peer) const { return claims_.contains(peer); }
  bool is_foreign(PrincipalId peer) const;
  /// The trusted peers in whose generation `parley recover` has replaced this node's data.
  PrincipalSet of_later_generation() const;
  /// The peers that run with the data of another cluster, or of another recovery of this one.
  PrincipalSet other_cluster_peers() const;
  /// Whether the node may store or vote for a revision from this peer. One that deletes a log needs
  /// evidence that it is this cluster's.
  bool accepts(const Revision& offered, const Revision& current, PrincipalId peer);
  /// Empty unless the node has met peers, and could place none of them in its own cluster.
  std::string conflict() const;
  /// Why no statement of the peer may reach the kernel; null if they may. The kernel itself tells
  /// two histories of one instance apart, but would take any other stranger for a node that has
  /// lost its disk, and believe the same of itself.
  const std::string* objection(PrincipalId peer) const {
    const auto found = isolated_.find(peer);
    return found == isolated_.end() ? nullptr : &found->second;
  }

 private:
  const recovery::PeerMemory* memory_of(PrincipalId peer) const;
  Generation generation_of(PrincipalId peer) const;
  bool is_kin(PrincipalId peer) const;
  void judge(PrincipalId peer);

  NodeEnvironment& environment_;
  bool has_lost_vote_ =
      records::Record{environment_.directory(), records::Kind::LostRevision}.exists();
  ClusterIdentity own_;
  Generation generation_;
  HistoryIds histories_;
  std::map<PrincipalId, Generation> generations_;
  std::map<PrincipalId, ClusterIdentity> claims_;
  std::map<PrincipalId, std::string> isolated_;
  PrincipalSet doubted_;  ///< Their last revision was not accepted.
};

}  // namespace parley::revision
