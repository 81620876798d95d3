// SPDX-License-Identifier: Apache-2.0
//
// Keeps a node from voting after it has lost a log that LogWitness covers, and lets it back in:
//
// - A program is suspended, because nothing can restore what it has forgotten.
// - A backend that can recover is told to.
// - Any other replica waits for a renewal. If none comes, it votes once the other members could
//   decide without it. A Byzantine replica is then one of the f faulty ones.
//
// The file `emptied.NAME` records the loss of a durable log across restarts.
#pragma once

#include "apps/control/health/instance_health.h"
#include "apps/control/records/record.h"
#include "apps/control/repair/log_witness.h"

namespace parley {

class LostLogs {
 public:
  /// `environment` outlives it.
  explicit LostLogs(NodeEnvironment& environment);

  /// It fails if a loss cannot be recorded.
  Status prepare(Boot& boot);
  /// Before the kernel takes the environment's tables with these logs.
  void follow_tables(const std::map<InstanceId, Recovered>& logs);
  /// After the kernel has taken them.
  void follow_kernel();
  /// Sends and stores the latest marks, before the node stops.
  void flush() { witness_.poll(true); }
  void on_peer_greeted(PrincipalId peer, ByteView part);
  bool on_frame(PrincipalId from, ByteView frame) { return witness_.on_frame(from, frame); }
  bool admit(const Arrived& arrived);
  /// As PeerFilter::objection.
  const std::string* objection(PrincipalId peer, InstanceId instance) const;

  /// As Node::participation, which it returns unless it keeps the node from voting.
  Participation participation(InstanceId instance) const;
  /// Whether the replica waits for `review`.
  bool needs_peers(InstanceId instance) const;
  void review(const InstanceRoute& route, const InstanceHealth& health);
  /// What the node waits for after a loss; empty if it does not.
  std::string obstacle(const InstanceRoute& route) const;
  /// The objects that must be renewed for this node's sake, also those of the recovery guard.
  std::vector<InstanceId> objects_to_renew() const;

 private:
  enum class Stage : std::uint8_t { Intact, Lost, Recovering, Rejoined };
  struct Log {
    std::optional<records::Record> marker{};  ///< Nullopt in a volatile store.
    Stage stage = Stage::Intact;
    Duration lost_at{};
    std::optional<std::uint64_t>
        committed{};                  ///< By the first leader that reported after the loss.
    std::optional<bool> was_empty{};  ///< At the boot; nullopt if it has started since.
  };

  void on_timer();
  void find_losses();
  bool is_shown_lost(const InstanceRoute& route, const Log& log) const;
  Status lose(const InstanceRoute& route);
  bool is_in(Stage stage, InstanceId instance) const;
  bool is_renewable(const InstanceRoute& route) const;
  bool awaits_witnesses(const InstanceRoute& route) const;
  PrincipalSet trusted_witnesses(const InstanceRoute& route) const;
  PrincipalSet intact_members(const InstanceRoute& route, const InstanceHealth& health);
  std::size_t intact_members_needed(const InstanceRoute& route) const;

  NodeEnvironment& environment_;
  const Tables& tables_ = environment_.tables();
  PrincipalId self_ = environment_.self();
  LogWitness witness_;
  std::map<InstanceId, Log> logs_;  ///< Those that this node votes with.
  std::unique_ptr<ServiceDriver::Timer> timer_;
  std::optional<Duration> booted_at_;
  bool has_damaged_store_ = false;
  bool knows_guards_loss_ = false;
};

}  // namespace parley
