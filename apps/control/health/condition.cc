// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/condition.h"

#include "core/base/assert.h"

namespace parley {
namespace {

constexpr ConditionRule rules_by_kind[] = {
    {ConditionKind::NotRunning, "not_running", ConditionEffect::Unready,
     "Wait until the node has started, or start it again."},
    {ConditionKind::StoreWaiting, "store_waiting", ConditionEffect::Unready,
     "Free disk space or raise the limit on open files. Keep the store's files."},
    {ConditionKind::HistoryConflict, "history_conflict", ConditionEffect::Unready,
     "This node may hold the only copy of some writes, so do not replace it. If this lasts, stop "
     "the clients, copy every data directory and follow the node's log."},
    {ConditionKind::NoData, "no_data", ConditionEffect::Unready,
     "If the cluster has run before, first check that every node's disk is mounted, and start the "
     "nodes that have data. If it is new, follow the stated reason."},
    {ConditionKind::Suspended, "suspended", ConditionEffect::Unready,
     "Keep the node's directory, and follow the stated reason and the node's log."},
    {ConditionKind::Unconfirmed, "unconfirmed", ConditionEffect::Unready,
     "Start the other members, or repair the network."},
    {ConditionKind::Recovering, "recovering", ConditionEffect::Unready,
     "Start all members, and stop none until the node has recovered. If a majority has lost its "
     "data, recovery cannot finish; see docs/runbooks/backup-restore.md."},
    {ConditionKind::DataLost, "data_lost", ConditionEffect::Unready,
     "Keep the node's directory, and follow the steps in its log."},
    {ConditionKind::DiskStalled, "disk_stalled", ConditionEffect::Unready,
     "Check the disk, and move other load away from it."},
    {ConditionKind::NoQuorum, "no_quorum", ConditionEffect::Unready,
     "Start the members that are down, or repair the network. A member that runs states its own "
     "reason."},
    {ConditionKind::NoProgress, "no_progress", ConditionEffect::Unready,
     "If this lasts, check the members' disks, links and logs, and that a Byzantine backend has "
     "a running gateway."},
    {ConditionKind::FarBehind, "far_behind", ConditionEffect::Unready,
     "Unless the lag falls, repair the node's disk or link, or write less."},
    {ConditionKind::OutsideHierarchy, "outside_hierarchy", ConditionEffect::Unready,
     "Check that the Oracle has a quorum and that this node reaches it; see "
     "docs/operating/hierarchy-faults.md."},
    {ConditionKind::NotServed, "not_served", ConditionEffect::Unavailable,
     "Bring enough of its nodes back. Do not delete any data directory."},
    {ConditionKind::NodeSilent, "node_silent", ConditionEffect::Degraded,
     "Start the node or repair the network. If it is lost for good, follow "
     "docs/runbooks/replace-node.md."},
    {ConditionKind::NodeUnready, "node_unready", ConditionEffect::Degraded,
     "Read the node's reason and its log."},
    {ConditionKind::StoreDamaged, "store_damaged", ConditionEffect::Degraded,
     "The node's log says what the repair waits for. Export the data before any restart."},
    {ConditionKind::RevisionRefused, "revision_refused", ConditionEffect::Degraded,
     "Give the node what its log asks for, or cancel the change."},
    {ConditionKind::DiskFull, "disk_full", ConditionEffect::Degraded,
     "Enlarge the disk, or delete keys or other programs' files. Keep the store's files."},
    {ConditionKind::ReplicasDiffer, "replicas_differ", ConditionEffect::Degraded,
     "Keep every data directory, and follow docs/operating/comparison.md."},
    {ConditionKind::EntriesConflict, "entries_conflict", ConditionEffect::Degraded,
     "Stop the clients, copy every data directory, and follow \"Conflicting histories\" in "
     "docs/operating/recovery.md."},
    {ConditionKind::Frozen, "frozen", ConditionEffect::Degraded,
     "Finish or undo the upgrade as docs/plugins/changing.md describes."},
    {ConditionKind::CertificateExpired, "certificate_expired", ConditionEffect::Degraded,
     "Renew the certificate, and reload the node."},
    {ConditionKind::QuotaFull, "quota_full", ConditionEffect::Degraded,
     "Delete keys, or raise [resp] memory_quota."},
    {ConditionKind::ClientsRefused, "clients_refused", ConditionEffect::Degraded,
     "Close idle connections, or raise [resp] clients_max and the limit on open files."},
    {ConditionKind::LinkCut, "link_cut", ConditionEffect::Degraded,
     "Check the network, the firewalls and the keys of both nodes."},
    {ConditionKind::MemberMissing, "member_missing", ConditionEffect::Degraded,
     "Bring the missing member back before you stop another. If it runs, follow its own reason. "
     "Replace it only if its disk is lost. If a change was abandoned, apply the file again."},
    {ConditionKind::ChangeUnfinished, "change_unfinished", ConditionEffect::Warning,
     "While the change runs, keep every node running. If it was abandoned, apply a corrected "
     "file."},
    {ConditionKind::PluginNotApplied, "plugin_not_applied", ConditionEffect::Warning,
     "Run parley plan and parley apply, or put the running build back into the plugin folder."},
    {ConditionKind::BuildsDiffer, "builds_differ", ConditionEffect::Warning,
     "Copy one build of the plugin to every host, and run parley apply. If the object has no "
     "quorum, first follow the log of a node."},
    {ConditionKind::FilesDiffer, "files_differ", ConditionEffect::Warning,
     "Give every host the current file, with its own directories, and reload."},
    {ConditionKind::VersionsDiffer, "versions_differ", ConditionEffect::Warning,
     "Finish the upgrade, one node at a time."},
    {ConditionKind::QuotaNear, "quota_near", ConditionEffect::Warning,
     "Delete keys, or raise [resp] memory_quota."},
    {ConditionKind::SnapshotsDiffer, "snapshots_differ", ConditionEffect::Warning,
     "Check that the plugin is deterministic; see docs/operating/comparison.md."},
    {ConditionKind::CertificateExpiring, "certificate_expiring", ConditionEffect::Warning,
     "Renew the certificate, and reload the node."},
    {ConditionKind::BackupLate, "backup_late", ConditionEffect::Warning,
     "Check the backup's disk and the node's log."},
};

}  // namespace

std::span<const ConditionRule> condition_rules() {
  return rules_by_kind;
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
