// SPDX-License-Identifier: Apache-2.0
//
// Runs the parts that decide about the life of a node that has booted: its code, health, repairs,
// disk, backups and revisions. apps/control/start decides what comes before. It is pure, so
// production and the simulator run the same code. It only dispatches, and belongs to the node's
// thread.
#pragma once

#include "apps/control/audit_log.h"
#include "apps/control/health/leader_mover.h"
#include "apps/control/health/leader_transfers.h"
#include "apps/control/health/node_health.h"
#include "apps/control/repair/recovery_monitor.h"

namespace parley {

class BackupMonitor;
class ConditionLog;
class DiskControl;
class DivergenceGuard;
class LostLogs;
class ObjectCodes;
class ProgramCodes;
class RejoinWatch;
class ResultExchange;
class StatusReporter;
class StoreChecks;
namespace records {
class RecordWatch;
}  // namespace records
namespace recover {
class ClusterRecovery;
}  // namespace recover
namespace revision {
class RevisionControl;
}  // namespace revision

class NodeControl final : public PeerFilter {
 public:
  /// `environment` outlives it.
  explicit NodeControl(NodeEnvironment& environment);
  ~NodeControl() override;

  /// Suspends what must stay out of service. It fails if the node must not boot.
  Status prepare(Boot& boot);
  /// After the kernel has taken the Boot or a Reload, and before the service does.
  void follow_kernel();
  /// Precondition: the service has started.
  Status start();
  /// The tables and the greeter have the reload, and the kernel is about to take it.
  Status prepare(Reload& next);
  /// After the service has taken a reload.
  void follow_service();
  /// Takes a frame for which is_heartbeat holds.
  void on_frame(PrincipalId from, ByteView frame);
  void on_peer_greeted(PrincipalId peer, ByteView extensions) override;
  bool admit(const Arrived& arrived) override;
  const std::string* objection(PrincipalId peer, InstanceId instance) const override;

  /// The first step of a graceful stop. The node reports itself as unavailable from now on.
  void begin_stop();
  /// The second step, to be repeated until it returns true. It transfers the node's leaderships.
  bool leave();
  /// The last step. It reports the length of the logs to the peers.
  void finish_stop();

  /// Why the node cannot serve, with at most one condition for each instance, causes first.
  /// With `only`, the other instances do not count.
  Conditions conditions(std::optional<InstanceId> only = std::nullopt);
  /// The detail of the first condition; empty if the node is ready.
  std::string unready_because(std::optional<InstanceId> only = std::nullopt);
  /// Whether the current step of a change starts the instance. Until that step ends, the instance
  /// counts for neither the node's readiness nor the cluster's verdict.
  bool is_starting(InstanceId instance) const;
  /// As StepRunner::HasStarted.
  bool has_started(InstanceId instance);

  /// For a MemberChanger that takes an operator's commands.
  MemberChanger::Permit member_permit();

  const NodeEnvironment& environment() const { return environment_; }
  NodeHealth& health() { return health_; }
  const RecoveryMonitor& recovery() const { return recovery_; }
  bool is_running() const { return disk_ != nullptr && !stop_began_; }
  /// Its parts then follow different tables, and must not be asked for a report.
  bool is_reloading() const { return is_reloading_; }
  const LostLogs& losses() const { return *losses_; }
  LeaderMover& leader_mover() { return leader_mover_; }
  ObjectCodes& codes() { return *codes_; }
  DivergenceGuard& divergence() { return *divergence_; }
  const StoreChecks& store_checks() const { return *store_checks_; }
  BackupMonitor& backups() { return *backups_; }
  const StatusReporter& status() const { return *status_; }
  /// Both are null before the start. The second stays so if the node follows no revisions.
  DiskControl* disk() { return disk_.get(); }
  revision::RevisionControl* revisions() { return revisions_.get(); }
  /// Null whenever `revisions` is.
  recover::ClusterRecovery* cluster_recovery() { return cluster_recovery_.get(); }

 private:
  void note_apply(std::uint64_t number);

  NodeEnvironment& environment_;
  std::unique_ptr<ObjectCodes> codes_;
  std::unique_ptr<ResultExchange> results_;
  std::unique_ptr<ProgramCodes> programs_;
  std::unique_ptr<LostLogs> losses_;
  RecoveryMonitor recovery_;
  NodeHealth health_;
  LeaderTransfers transfers_{environment_, health_};
  LeaderMover leader_mover_{environment_, health_};
  AuditLog audit_log_{environment_, health_};
  std::unique_ptr<DivergenceGuard> divergence_;
  std::unique_ptr<StoreChecks> store_checks_;
  std::unique_ptr<records::RecordWatch> record_watch_;
  std::unique_ptr<BackupMonitor> backups_;
  std::unique_ptr<StatusReporter> status_;
  std::unique_ptr<ConditionLog> condition_log_;
  std::unique_ptr<DiskControl> disk_;
  std::unique_ptr<revision::RevisionControl> revisions_;
  std::unique_ptr<recover::ClusterRecovery> cluster_recovery_;
  std::unique_ptr<RejoinWatch> rejoin_;
  std::optional<Duration> stop_began_;
  bool is_reloading_ = false;
  bool has_recorded_history_ = false;
  bool has_contact_ = false;  ///< The directory no longer says that no peer has sent a statement.
};

}  // namespace parley
