// SPDX-License-Identifier: Apache-2.0
//
// Carries a DApp's requests to its objects, and their answers back. Only an object's leader has
// branches, so a pull, invoke or push may go through the DApp's instance on another node. This
// class is both ends of that exchange. Its messages may be lost, repeated or reordered.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/machine.h"
#include "core/api/object.h"
#include "core/kernel/deployment.h"

namespace parley::dapp {

/// Names a request and its answer. It is below 2^46.
using Ticket = std::uint64_t;

struct PartRequest {
  Ticket ticket = 0;
  InstanceId object{};
  PortId port{};
  Branch branch = 0;         ///< Of an invoke, a push or an abandon.
  std::uint64_t number = 0;  ///< Counts the invokes and the push of that branch, from 1.
  Bytes value{};
};

struct PartAnswer {
  Ticket ticket = 0;
  PrincipalId node{};
  Bytes value{};
};

class PartAccess {
 public:
  static constexpr TimerId timer_flush{0};
  static constexpr TimerId timer_sweep{1};
  static constexpr StatementType type_request{0};
  static constexpr StatementType type_answer{1};
  /// A peer's branch is freed after it has been unused for one to two periods.
  static constexpr Duration sweep_period = 10s;
  /// Bounds both the branches and the unanswered requests of all peers.
  static constexpr std::size_t relayed_max = 8'192;

  /// `burst`: how many Local effects may follow from one input of the node. The kernel limits
  /// them, so further ones wait for a timer.
  PartAccess(PrincipalId self, std::vector<Wire> wires, std::uint32_t burst)
      : self_(self), wires_(std::move(wires)), burst_(burst) {}

  /// `life` tells this run of the node from earlier ones.
  void start(std::uint64_t life) { life_ = life; }
  /// The node has a new input, which is not the answer to a Local effect.
  void begin_burst() { emitted_ = 0; }

  /// A request names an object by the instance that this node's code was bound to. Nodes that
  /// started before and after a handover differ in that, so messages use its first instance.
  void set_origin(InstanceId bound, InstanceId origin) { origins_[bound] = origin; }
  void set_serving(InstanceId origin, InstanceId serving) { serving_[origin] = serving; }
  InstanceId origin_of(InstanceId object) const;

  void ask(PrincipalId node, const PartRequest& request, Effects& effects);
  void abandon(PrincipalId node, InstanceId object, Branch branch, Effects& effects);

  /// Both return nullopt unless the input answers one of this node's requests.
  std::optional<PartAnswer> on_answered(const Answered& answered, Effects& effects);
  std::optional<PartAnswer> on_deliver(const Deliver& deliver, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);

  void encode(StateWriter& out) const;

 private:
  /// A peer's request that the object has not answered yet.
  struct Relayed {
    PrincipalId peer{};
    std::uint64_t life = 0;
    PartRequest request{};  ///< Without its value.
  };
  /// A branch that a peer has pulled here.
  struct PeerBranch {
    PrincipalId peer{};
    std::uint64_t number = 0;  ///< Of the last request that was taken.
    bool aged = false;
  };
  using PeerBranches = std::map<std::pair<InstanceId, Branch>, PeerBranch>;

  PortId port_of(const PartRequest& request) const;
  void submit(Local local, Effects& effects);
  void on_request(const Deliver& deliver, Effects& effects);
  bool admit(const Relayed& relayed, Effects& effects);
  void relay_answer(const Relayed& relayed, ByteView value, Effects& effects);
  PeerBranches::iterator free_branch(PeerBranches::iterator branch, Effects& effects);
  void keep_sweeping(Effects& effects);

  PrincipalId self_;
  std::vector<Wire> wires_;
  std::map<InstanceId, InstanceId> origins_;
  std::map<InstanceId, InstanceId> serving_;
  std::uint32_t burst_;
  std::uint64_t life_ = 0;
  std::uint32_t emitted_ = 0;
  std::deque<Local> deferred_;
  std::uint64_t relayed_count_ = 0;
  std::map<std::uint64_t, Relayed> relayed_;
  PeerBranches peer_branches_;
  bool sweeping_ = false;
};

}  // namespace parley::dapp
