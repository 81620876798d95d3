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
#include "apps/host/code/call_monitor.h"
#include "apps/host/code/code_record.h"
#include "apps/host/code/peer_codes.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"
#include "apps/service/object_service.h"

namespace parley {

class ObjectCodes final : public PeerFilter, public StateListener {
 public:
  /// All of these outlive it.
  struct Parts {
    EventLoop& loop;
    Driver& driver;
    ObjectService& service;
    CallMonitor& calls;
  };
  /// `directory` is empty on a node that stores nothing.
  ObjectCodes(const Parts& parts, std::filesystem::path directory);

  /// Fails if this node's code must not read what the stores have recovered.
  Status open(const Boot& boot);
  /// Precondition: the node has booted.
  void start();
  /// Like `open`, for the objects that a reload is about to start. Returns whether peers must hear
  /// the new announcement.
  Result<bool> follow_tables(const Reload& next, std::filesystem::path directory);
  Bytes announcement() const { return peers_.announcement(); }

  /// POST /objects/NAME/code, with the body "freeze" or "unfreeze".
  void serve(InstanceId object, std::string_view body, HttpListener::Respond respond);
  /// As dashboard::InstanceView::upgrade.
  const char* upgrade_of(InstanceId object) const;
  void add_metrics(MetricsText& out) const;

  void on_peer_greeted(PrincipalId peer, ByteView extensions) override;
  bool admit(const Arrived& arrived) override;
  const std::string* objection(PrincipalId peer, InstanceId instance) const override;
  void on_state(InstanceId object, PluginEvent event, ByteView detail) override;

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
    bool unfreezes = false;  ///< This node has started with new code.
    bool is_frozen = false;
    bool has_checkpoint = false;  ///< Of the frozen state.
    bool is_busy = false;         ///< A checkpoint or an unfreeze is in progress.
    std::uint64_t changes = 0;    ///< Counts the events that outdate a checkpoint in progress.
    std::uint64_t rejections = 0;
  };

  Status claim(Replica& replica, bool has_data);
  void record(Replica& replica);
  void refuse(const Replica& replica, const ObjectCode& written);
  void on_rejected(Replica& replica);
  void on_change(Replica& replica, bool is_frozen);
  void on_timer();
  bool review(Replica& replica);
  void take_checkpoint(Replica& replica);
  void drop_checkpoint(Replica& replica);
  void propose(const Replica& replica, bool frozen, std::function<void(bool)> done) const;
  std::string freeze_obstacle(const Replica& replica) const;
  Replica* find(InstanceId object);
  const ObjectEntry& entry_of(const Replica& replica) const;
  const std::string& node_name() const;

  Parts parts_;
  const Tables& tables_;
  PrincipalId self_;
  std::filesystem::path directory_;
  PeerCodes peers_;
  CodeRecord record_;
  std::list<Replica> replicas_;  ///< Of the objects that this node hosts.
  std::list<Replica> retired_;   ///< Late replies may still use them.
  LoopTimer timer_;
  bool has_booted_ = false;
};

}  // namespace parley
