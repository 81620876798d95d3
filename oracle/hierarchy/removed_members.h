// SPDX-License-Identifier: Apache-2.0
//
// Deals with a node that an apply has removed, but that the Oracle of a stalling hierarchy retains
// as the last full member. Such a node never returns, so waiting for it does not help.
//
// A domain's Oracle retains its last full member because it cannot know whether other domains have
// the state. Once the Oracle above has excluded the domain, they have it, and a component of the
// domain evicts the node. In any other case the node held the only copy of the state. Evicting it
// may then reverse decisions, so the component reports the stall and leaves that to the operator.
#pragma once

#include <optional>

#include "core/api/input.h"
#include "oracle/hierarchy/neighbours.h"
#include "oracle/hierarchy/oracle_client.h"

namespace parley {

class RemovedMembers {
 public:
  /// The arguments are those of Oracles.
  RemovedMembers(const OracleOptions& options, std::uint32_t domain);

  /// Sets the nodes that the cluster has or had, and that are not components of this hierarchy.
  void set_removed(const PrincipalSet& nodes) { removed_ = nodes; }
  /// Call after Neighbours::beat.
  void beat(const Neighbours& neighbours, Effects& effects);
  /// Returns false if the answer is to a request of another part of the machine.
  bool on_answer(const Answered& answered, const Neighbours& neighbours, Effects& effects);

  /// Whether a removed neighbour has been silent for much longer than an exclusion takes.
  bool is_awaited(const Neighbours& neighbours) const;
  void encode(StateWriter& out) const;

 private:
  /// A removed neighbour in the own domain that has been silent for a lease.
  std::optional<PrincipalId> silent_in_domain(const Neighbours& neighbours) const;
  RequestId call_oracle(PortId port, Bytes method, Effects& effects);

  InstanceId instance_;
  PrincipalId self_;
  std::uint32_t domain_;
  bool stalls_;
  Duration timeout_;
  std::uint32_t lease_beats_;
  PrincipalSet removed_{};
  std::uint64_t beats_ = 0;
  std::uint64_t requests_ = 0;
  RequestId question_{};  ///< The latest request to the Oracle above.
};

}  // namespace parley
