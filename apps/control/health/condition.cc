// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/condition.h"

#include "core/base/assert.h"

namespace parley {

std::span<const ConditionRule> condition_rules() {
  using Kind = ConditionKind;
  using enum ConditionEffect;
  static constexpr ConditionRule rules[] = {
      {Kind::NotRunning, "not_running", Unready,
       "Wait until the node has started, or start it again."},
      {Kind::StoreWaiting, "store_waiting", Unready,
       "Free disk space or raise the limit on open files. Keep the store's files."},
      {Kind::HistoryConflict, "history_conflict", Unready,
       "If this lasts, stop the clients, copy every data directory and follow "
       "docs/operating/recovery.md. This node may hold the only copy of some writes."},
      {Kind::NoData, "no_data", Unready,
       "If the cluster has run before, first check that every node's disk is mounted, and start "
       "the nodes that have data. If it is new, start the other nodes."},
      {Kind::Suspended, "suspended", Unready,
       "Keep the node's directory, and follow the stated reason and the node's log."},
      {Kind::Unconfirmed, "unconfirmed", Unready,
       "Start the other members, or repair the network."},
      {Kind::Recovering, "recovering", Unready,
       "Start all members, and stop none until the node has recovered."},
      {Kind::DataLost, "data_lost", Unready,
       "Keep the node's directory, and follow the steps in its log."},
      {Kind::DiskStalled, "disk_stalled", Unready,
       "Check the disk, and move other load away from it."},
      {Kind::NoQuorum, "no_quorum", Unready,
       "Start the members that are down, or repair the network. A member that runs states its own "
       "reason."},
      {Kind::NoProgress, "no_progress", Unready,
       "If this lasts, check the members' disks, links and logs, and that a Byzantine backend has "
       "a running gateway."},
      {Kind::FarBehind, "far_behind", Unready,
       "Unless the lag falls, repair the node's disk or link, or write less."},
      {Kind::OutsideHierarchy, "outside_hierarchy", Unready,
       "Check that the Oracle has a quorum and that this node reaches it; see "
       "docs/operating/hierarchy-faults.md."},
      {Kind::NotServed, "not_served", Unavailable,
       "Bring enough of its nodes back. Do not delete any data directory."},
      {Kind::NodeSilent, "node_silent", Degraded,
       "Start the node or repair the network. If it is lost for good, follow "
       "docs/runbooks/replace-node.md."},
      {Kind::NodeUnready, "node_unready", Degraded, "Read the node's reason and its log."},
      {Kind::StoreDamaged, "store_damaged", Degraded,
       "The node's log says what the repair waits for. Export the data before any restart."},
      {Kind::RevisionRefused, "revision_refused", Degraded,
       "Give the node what its log asks for, or cancel the change."},
      {Kind::DiskFull, "disk_full", Degraded,
       "Enlarge the disk, or delete keys or other programs' files. Keep the store's files."},
      {Kind::ReplicasDiffer, "replicas_differ", Degraded,
       "Keep every data directory, and follow docs/operating/comparison.md."},
      {Kind::Frozen, "frozen", Degraded,
       "Finish or undo the upgrade as docs/plugins/changing.md describes."},
      {Kind::CertificateExpired, "certificate_expired", Degraded,
       "Renew the certificate, and reload the node."},
      {Kind::QuotaFull, "quota_full", Degraded, "Delete keys, or raise [resp] memory_quota."},
      {Kind::LinkCut, "link_cut", Degraded,
       "Check the network, the firewalls and the keys of both nodes."},
      {Kind::MemberMissing, "member_missing", Degraded,
       "Start or replace the missing member before you stop another."},
      {Kind::ChangeRunning, "change_unfinished", Warning,
       "While the change runs, keep every node running. If it was abandoned, apply a corrected "
       "file."},
      {Kind::FilesDiffer, "files_differ", Warning, "Give every host the current file, and reload."},
      {Kind::VersionsDiffer, "versions_differ", Warning, "Finish the upgrade, one node at a time."},
      {Kind::QuotaNear, "quota_near", Warning, "Delete keys, or raise [resp] memory_quota."},
      {Kind::SnapshotsDiffer, "snapshots_differ", Warning,
       "Check that the plugin is deterministic; see docs/operating/comparison.md."},
      {Kind::CertificateExpiring, "certificate_expiring", Warning,
       "Renew the certificate, and reload the node."},
      {Kind::BackupLate, "backup_late", Warning, "Check the backup's disk and the node's log."},
  };
  return rules;
}

const ConditionRule& rule_of(ConditionKind kind) {
  const auto index = static_cast<std::size_t>(kind);
  PARLEY_ASSERT(index < condition_rules().size() && condition_rules()[index].kind == kind);
  return condition_rules()[index];
}

const char* effect_name(ConditionEffect effect) {
  constexpr const char* names[] = {"warning", "degraded", "unready", "unavailable"};
  return names[static_cast<std::size_t>(effect)];
}

}  // namespace parley
