// SPDX-License-Identifier: Apache-2.0
//
// Ensures that one node applies each log entry only with the code that it was written for, and
// carries out the node's part of an upgrade (docs/plugins/changing.md):
//
// 1. A logged method freezes the object. Every replica then skips writes and takes a checkpoint.
// 2. Other code may start only from a frozen snapshot. It replicates only with its like.
// 3. Once it has a quorum, it logs the method that unfreezes the object.
//
// Both methods name their code. A node with other code that reaches one of them stops, without any
// effect of that step. Belongs to the node's thread.
#pragma once

#include <list>

#include "apps/control/code/code_record.h"
#include "apps/control/code/peer_codes.h"
#include "apps/control/code/peer_filter.h"
#include "apps/service/object_service.h"

namespace parley {

class ObjectCodes final : public PeerFilter {
 public:
  /// `environment` outlives it.
  explicit ObjectCodes(NodeEnvironment& environment);

  /// Fails if this node's code must not read what the stores have recovered.
  Status open(const Boot& boot);
  /// Precondition: the node has booted.
  void start();
  /// Like `open`, for the objects that a reload is about to start. Returns whether peers must hear
  /// the new announcement.
  Result<bool> follow_tables(const Reload& next);
  Bytes announcement() const;

  const PeerCodes& peers() const { return peers_; }

  /// Why the object cannot be frozen; empty if it can. Precondition of both: the node hosts it.
  std::string freeze_obstacle(InstanceId id);
  /// Logs a freeze or its end. `done` learns whether a quorum has confirmed it.
  void propose(InstanceId object, bool frozen, std::function<void(bool)> done);
  /// As dashboard::InstanceView::upgrade.
  const char* upgrade_of(InstanceId object) const;

  void on_peer_greeted(PrincipalId peer, ByteView extensions) override;
  bool admit(const Arrived& arrived) override;
  const std::string* objection(PrincipalId peer, InstanceId instance) const override;
  /// Takes PluginEvent::Apply, and the events that begin no call, from inside the node's steps.
  void on_state(InstanceId object, PluginEvent event, ByteView detail);

 private:
  enum class Claim : std::uint8_t {
    Settled,     ///< The record has this node's code, or the node stores no replica.
    Unrecorded,  ///< The code is recorded on its first use, so that a wrong one can be replaced.
    Unverified,  ///< The record has other code, and the frozen snapshot is yet to be restored.
    TakingOver,  ///< The record has other code, and the object is frozen.
  };
  struct Replica {
    InstanceId id;
    ObjectCode code;
    Claim claim = Claim::Settled;
    bool is_new = false;     ///< No build has used its log yet.
    bool unfreezes = false;  ///< This node has started with new code.
    bool is_frozen = false;
    bool has_checkpoint = false;  ///< Of the frozen state.
    bool is_busy = false;         ///< A checkpoint or an unfreeze is in progress.
    std::uint64_t changes = 0;    ///< Counts the events that outdate a checkpoint in progress.
    std::uint64_t rejections = 0;
    std::string other_build{};  ///< Why it does not recover from its peers.
  };

  Status claim(Replica& replica, bool has_data);
  void establish(Replica& replica);
  bool would_replay_other_build(Replica& replica, PrincipalId peer);
  void record(Replica& replica);
  void refuse(const Replica& replica, const ObjectCode& written);
  void on_rejected(Replica& replica);
  void on_change(Replica& replica, bool is_frozen);
  void on_timer();
  bool review(Replica& replica);
  void take_checkpoint(Replica& replica);
  void drop_checkpoint(Replica& replica);
  Replica* find(InstanceId object);
  const ObjectEntry& entry_of(const Replica& replica) const;

  NodeEnvironment& environment_;
  const Tables& tables_ = environment_.tables();
  PrincipalId self_ = environment_.self();
  FilePath directory_;  ///< Empty on a node that stores nothing.
  PeerCodes peers_{environment_};
  CodeRecord record_;
  std::list<Replica> replicas_;  ///< Of the objects that this node hosts.
  std::list<Replica> retired_;   ///< Late replies may still use them.
  std::unique_ptr<ServiceDriver::Timer> timer_;
  bool has_booted_ = false;
};

}  // namespace parley
