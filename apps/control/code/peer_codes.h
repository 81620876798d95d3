// SPDX-License-Identifier: Apache-2.0
//
// Compares the code of this node's objects with what its peers announce in their handshakes. Nodes
// with incompatible code for one object stay linked for all others. A node of release 0.2.0
// announces nothing, and is accepted.
//
//   extensions = objects:varint { instance:u16 is_built_in:flag [code] }
//
// An entry whose number has the highest bit set has the pin of a user's plugin as its version, its
// digests of examples and of machine code, joined by a slash, as its compatible version, and the
// remembered builds of other nodes as its settings. A node that can check the object's results adds
// its machine code there, under the name "*". Greeter::set_logs describes what follows.
#pragma once

#include <set>
#include <vector>

#include "apps/control/code/object_code.h"
#include "apps/control/node_environment.h"

namespace parley {

/// The rest of a hello's extensions. Accepts any bytes.
ByteView after_codes(ByteView extensions);

class PeerCodes {
 public:
  /// `environment` outlives it.
  explicit PeerCodes(NodeEnvironment& environment);

  /// Takes in the objects that a reload has put into the tables. Returns whether one of the new
  /// ones has code that peers cannot assume.
  bool follow_tables();
  /// This build has taken over an existing log, so peers may have other machine
  /// code.
  void accept_other_machine_code(InstanceId object);
  bool is_inherited(InstanceId object) const { return inherited_.contains(object); }
  /// It marks the builds of these objects as those that have used their logs.
  Bytes announcement(const std::set<InstanceId>& established) const;
  /// Updates what is known of the peer, and logs each difference. Accepts any bytes.
  void on_announcement(PrincipalId peer, ByteView extensions);
  /// Where hosts have builds of their own, it records the peer's in the file `peers.builds`. After
  /// a loss, that peer then learns whether its file is still the one that it ran. Returns whether
  /// the announcement has changed.
  bool remember_build(PrincipalId peer, InstanceId object, bool is_founding);

  /// How the peer's code differs; null if it does not, or is unknown.
  const std::string* difference(PrincipalId peer, InstanceId object) const;
  /// Whether a host replicates the object with other machine code than this node, so that a
  /// majority must confirm each result.
  bool must_check_results(InstanceId object) const;
  /// Whether the peer runs other bytes of the object's plugin under the same version, and nothing
  /// shows that each host has a build of its own.
  bool has_other_build(PrincipalId peer, InstanceId object) const;
  /// Whether the peer's last hello named a build that had not used the object's log.
  bool is_unconfirmed(PrincipalId peer, InstanceId object) const {
    return new_pins_.contains({peer, object});
  }
  /// The objects that a peer replicates with another build of the same version and platform.
  std::vector<std::string> objects_with_other_builds() const;
  /// Peers that have announced their code, and peers that have greeted without doing so.
  const PrincipalSet& announced() const { return announced_; }
  const PrincipalSet& outdated() const { return outdated_; }

 private:
  struct Behaviour {
    std::string pin{};
    std::string examples{};      ///< As digest_of_examples; empty if it is unknown.
    std::string machine_code{};  ///< Likewise, as NodeEnvironment::machine_code_of.
    /// The same, if the node can check results. It is also known for a build that is trusted.
    std::string checked_code{};
  };
  struct Difference {
    std::string reason{};
    bool is_checkable = false;  ///< Only the machine code differs, and no result is known to.
  };

  std::optional<Difference> difference_of_builds(PrincipalId peer, const ObjectEntry& object) const;
  bool can_all_check(InstanceId object) const;
  void compare(PrincipalId peer, const ObjectEntry& object);

  NodeEnvironment& environment_;
  const Tables& tables_ = environment_.tables();
  PrincipalId self_ = environment_.self();
  std::map<InstanceId, ObjectCode> own_;
  /// nullopt: the built-in plugin. A peer may announce an object before this node has it.
  std::map<std::pair<PrincipalId, InstanceId>, std::optional<ObjectCode>> theirs_;
  std::map<InstanceId, std::string> own_pins_;
  std::map<std::pair<PrincipalId, InstanceId>, std::string> their_pins_;
  decltype(their_pins_) new_pins_;  ///< Of builds that have not used their logs yet.
  /// The pins of peers, by object and by the peer's name.
  std::map<InstanceId, std::map<std::string, std::string>> remembered_;
  decltype(their_pins_) remembered_by_;  ///< What each peer remembers of this node.
  /// From the latest hello of each peer, and of this node.
  std::map<std::pair<PrincipalId, InstanceId>, Behaviour> behaviours_;
  std::map<PrincipalId, std::optional<std::uint64_t>> last_announcements_;  ///< Their digests.
  std::set<InstanceId> inherited_;
  PrincipalSet announced_;
  PrincipalSet outdated_;
  std::map<std::pair<PrincipalId, InstanceId>, Difference> differences_;
};

}  // namespace parley
