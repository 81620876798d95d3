// SPDX-License-Identifier: Apache-2.0
//
// Detects the loss of logs that the recovery guard cannot cover, because it believes any single
// peer and needs a majority: those of Byzantine replicas, of programs, and of objects in a volatile
// store. Nodes send each other marks, and compare them in the handshake (witness_record.h).
#pragma once

#include <functional>

#include "apps/control/node_environment.h"
#include "apps/control/repair/witness_record.h"

namespace parley {

/// The instances of the node whose logs are witnessed. A gateway is only a witness.
std::vector<const InstanceRoute*> witnessed_instances(const Tables& tables, PrincipalId self);

class LogWitness {
 public:
  /// `environment` outlives it. No marks are sent or taken for a log while it `is_lost`.
  LogWitness(NodeEnvironment& environment, std::function<bool(InstanceId)> is_lost);

  /// Before the kernel takes the environment's tables with these logs.
  void follow_tables(const std::map<InstanceId, Recovered>& logs);
  /// Sends and stores the marks. To be called about four times a second.
  void poll(bool stores_now = false);
  /// Takes the peer's part of its hello. Accepts any bytes.
  void on_peer_greeted(PrincipalId peer, ByteView part);
  /// Returns false unless the frame is an authentic one with marks.
  bool on_frame(PrincipalId from, ByteView frame);

  const PrincipalSet& greeted() const { return greeted_; }
  /// The peers that remember more of this node's log than it has.
  const PrincipalSet& objectors(InstanceId log) const { return logs_.at(log).objectors; }
  /// The next marks replace what the present objectors remember.
  void dismiss_objections(InstanceId log) { logs_.at(log).objectors = {}; }
  /// The node has made up for its loss, so all of its earlier marks are void.
  void on_rejoined(InstanceId log);
  /// Whether that has happened to a durable log, in any start.
  bool has_rejoined(InstanceId log) const { return std::ranges::contains(record_.rejoined, log); }
  /// Whether the peer lacks records that this node remembers. Any instance may be given.
  bool has_lost(PrincipalId peer, InstanceId log) const;
  /// Whether this node accepts such peers again once they send marks.
  bool may_rejoin(InstanceId log) const;

 private:
  struct Log {
    PrincipalSet objectors{};
    PrincipalSet stale{};       ///< The peers that have lost their own log.
    PrincipalSet foreign{};     ///< Their directories belong to another cluster.
    bool has_rejoined = false;  ///< In this start.
  };
  struct Peer {
    std::uint64_t token = 0;
    WitnessRecord record{};
    std::map<InstanceId, LogMark> sent{};
  };

  void compare(PrincipalId peer, InstanceId id);
  void measure();
  std::uint64_t length_of(InstanceId log) const;
  bool may_shrink(InstanceId log) const;
  std::uint64_t proven_by(InstanceId log, std::uint64_t length) const;
  void record_peaks();
  std::map<InstanceId, LogMark> marks_for(PrincipalId peer) const;
  bool has_own_start() const;
  void on_changed(bool is_urgent);
  void store();

  NodeEnvironment& environment_;
  std::function<bool(InstanceId)> is_lost_;
  std::map<InstanceId, Log> logs_;
  std::map<PrincipalId, Peer> peers_;
  PrincipalSet greeted_;
  WitnessRecord record_;
  std::uint64_t token_ = 0;  ///< Of this start; 0 until the node has a witnessed instance.
  LogLengths durable_;
  LogLengths stored_peaks_;           ///< Of the logs that `may_shrink`, in this start.
  LogLengths written_;                ///< These lengths are durable
  std::uint64_t written_syncs_ = 0;   ///< after so many syncs.
  std::optional<Duration> store_at_;  ///< Set while the file is outdated.
  std::uint64_t polls_ = 0;
  bool is_storing_ = false;
  bool has_dropped_marks_ = false;
  bool is_start_stored_ = false;
};

}  // namespace parley
