// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/condition.h"

#include "core/base/assert.h"

namespace parley {
namespace {

/// docs/reference/conditions.md is generated from these rows and the comment above each.
constexpr ConditionRule rules_by_kind[] = {
    // The node is starting or stopping. The reason contains `not running`.
    {ConditionKind::NotRunning, "not_running", ConditionEffect::Unready,
     "Wait until the node has started, or start it again."},
    // The node's storage lacks disk space or file descriptors. The reason contains `the store is
    // waiting`.
    {ConditionKind::StoreWaiting, "store_waiting", ConditionEffect::Unready,
     "Free disk space or raise the limit on open files. Keep the store's files."},
    // The node's data belongs to another history than a peer's, or may contradict it. The reason
    // contains `another history` or `may conflict`.
    {ConditionKind::HistoryConflict, "history_conflict", ConditionEffect::Unready,
     "This node may hold the only copy of some writes, so do not replace it. If this lasts, stop "
     "the clients, copy every data directory and follow the node's log."},
    // The node is empty, and waits to found or join a cluster. The reason contains `has no data`.
    {ConditionKind::NoData, "no_data", ConditionEffect::Unready,
     "If you are adding this node, run `parley apply` on a running node. Otherwise check that "
     "every node's disk is mounted, and start the nodes that have data. If the cluster is new, "
     "follow the stated reason."},
    // The node has taken an object or program out of service. The reason contains `suspended`.
    {ConditionKind::Suspended, "suspended", ConditionEffect::Unready,
     "Keep the node's directory, and follow the stated reason and the node's log. After the loss "
     "of a disk, an intact majority repairs the node by itself. If a majority has lost its data, "
     "run parley recover; see docs/runbooks/backup-restore.md."},
    // The node does not know yet whether its data is current, and waits for its peers to confirm
    // that. The reason contains `data is current`.
    {ConditionKind::Unconfirmed, "unconfirmed", ConditionEffect::Unready,
     "Start the other members, or repair the network."},
    // The node is restoring lost data from its peers. The reason contains `recovering`.
    {ConditionKind::Recovering, "recovering", ConditionEffect::Unready,
     "Start all members, and stop none until the node has recovered. If a majority has lost its "
     "data, run parley recover; see docs/runbooks/backup-restore.md."},
    // The node has lost data that it cannot restore. The reason contains `this node lost data`.
    {ConditionKind::DataLost, "data_lost", ConditionEffect::Unready,
     "Keep the node's directory, and follow the steps in its log."},
    // A sync has taken over 2.5 s. The reason contains `the disk has not completed a write`.
    {ConditionKind::DiskStalled, "disk_stalled", ConditionEffect::Unready,
     "Check the disk, and move other load away from it."},
    // The node has seen no working quorum for 2.5 s, and some members are unavailable. The reason
    // contains `no quorum`.
    {ConditionKind::NoQuorum, "no_quorum", ConditionEffect::Unready,
     "Start the members that are down, or repair the network. A member that runs states its own "
     "reason. If a majority is lost for good, run parley recover."},
    // The node has seen no working quorum for 2.5 s, although every member is available. The reason
    // contains `no progress`.
    {ConditionKind::NoProgress, "no_progress", ConditionEffect::Unready,
     "If this lasts, check the members' disks, links and logs, and that a Byzantine backend has "
     "a running gateway."},
    // The node lacks entries that were committed 2.5 s ago. If it has a Redis port and no replica,
    // it lacks their events. The reason contains `far behind the leader`.
    {ConditionKind::FarBehind, "far_behind", ConditionEffect::Unready,
     "Unless the lag falls, repair the node's disk or link, or write less."},
    // The node is not a full member of its hierarchy. The reason contains `the component`.
    {ConditionKind::OutsideHierarchy, "outside_hierarchy", ConditionEffect::Unready,
     "Check that the Oracle has a quorum and that this node reaches it; see "
     "docs/operating/hierarchy-faults.md."},
    // None of the nodes that answer can serve some object or program.
    {ConditionKind::NotServed, "not_served", ConditionEffect::Unavailable,
     "Bring enough of its nodes back. Do not delete any data directory."},
    // A node does not answer. It may be down, or running behind a network partition.
    {ConditionKind::NodeSilent, "node_silent", ConditionEffect::Degraded,
     "Start the node or repair the network. If it is lost for good, follow "
     "docs/runbooks/replace-node.md."},
    // A node answers, but is not ready.
    {ConditionKind::NodeUnready, "node_unready", ConditionEffect::Degraded,
     "Read the node's reason and its log."},
    // The scrub has found damage in a node's storage, and the node has not repaired it yet.
    {ConditionKind::StoreDamaged, "store_damaged", ConditionEffect::Degraded,
     "The node's log says what the repair waits for. Export the data before any restart."},
    // A node cannot run the latest revision of the deployment.
    {ConditionKind::RevisionRefused, "revision_refused", ConditionEffect::Degraded,
     "Give the node what its log asks for, or cancel the change."},
    // A node's disk has no room for more data, so the node counts as failed. Writes that add data
    // are refused if too few members have room.
    {ConditionKind::DiskFull, "disk_full", ConditionEffect::Degraded,
     "Enlarge the disk, or delete keys or other programs' files. Keep the store's files."},
    // A comparison has found that the replicas of an object hold different states.
    {ConditionKind::ReplicasDiffer, "replicas_differ", ConditionEffect::Degraded,
     "Keep every data directory, and follow docs/operating/comparison.md."},
    // A node's committed entries contradict those of a peer.
    {ConditionKind::EntriesConflict, "entries_conflict", ConditionEffect::Degraded,
     "Stop the clients, copy every data directory, and follow \"Conflicting histories\" in "
     "docs/operating/recovery.md."},
    // A running peer holds another history than this node, for example after a second founding.
    {ConditionKind::OtherHistory, "other_history", ConditionEffect::Degraded,
     "Two stores exist, and the one that serves may be the wrong one. Delete nothing, and follow "
     "\"Two histories\" in docs/operating/histories.md."},
    // An object is frozen for an upgrade of its code, and refuses writes. A DApp has this
    // condition while it takes no calls, because an abandoned change has moved only some parts.
    {ConditionKind::Frozen, "frozen", ConditionEffect::Degraded,
     "Finish or undo the upgrade as docs/plugins/changing.md describes."},
    // The certificate of a link or of a client port has expired.
    {ConditionKind::CertificateExpired, "certificate_expired", ConditionEffect::Degraded,
     "Renew the certificate. The node notices the new files by itself."},
    // Data that cannot be evicted uses over 90 percent of an object's memory quota, and the object
    // has refused writes within the last minute.
    {ConditionKind::QuotaFull, "quota_full", ConditionEffect::Degraded,
     "Raise memory_quota, or delete keys. If the object keeps their history, compact that too."},
    // A client port has reached `clients_max`, has run out of file descriptors, or has refused a
    // connection within the last 10 s.
    {ConditionKind::ClientsRefused, "clients_refused", ConditionEffect::Degraded,
     "Close idle connections, or raise clients_max and the limit on open files."},
    // Two running nodes cannot reach each other.
    {ConditionKind::LinkCut, "link_cut", ConditionEffect::Degraded,
     "Check the network, the firewalls and the keys of both nodes."},
    // An object has fewer members than it should, or an apply has not added one yet. A standby that
    // has taken a failed member's place counts as a member. `parley status` also reports it while a
    // node does not count a running member as working, as for a moment after that member's start.
    // The Oracle of a domain has it once removals leave the domain with fewer than three nodes.
    {ConditionKind::MemberMissing, "member_missing", ConditionEffect::Degraded,
     "Bring the missing member back before you stop another. If it runs, see why it is not ready. "
     "Replace it only if its disk is lost. If a change was abandoned, apply the file again. If a "
     "domain has lost nodes, replace its other nodes too."},
    // An apply or an automatic renewal is running or was abandoned, or the file that the nodes
    // follow with `parley run --follow` is not in effect.
    {ConditionKind::ChangeUnfinished, "change_unfinished", ConditionEffect::Warning,
     "While the change runs, keep every node running. An automatic renewal needs nothing else. "
     "If parley status says that an apply was abandoned, apply a corrected file."},
    // A plugin's file differs from the build that the node runs.
    {ConditionKind::PluginNotApplied, "plugin_not_applied", ConditionEffect::Warning,
     "Run parley plan and parley apply, or put the running build back into the plugin folder."},
    // The hosts run different builds of the same version of a plugin.
    {ConditionKind::BuildsDiffer, "builds_differ", ConditionEffect::Warning,
     "Copy one build of the plugin to every host, and run parley apply. If the object has no "
     "quorum, first follow the log of a node."},
    // The nodes run different deployment files.
    {ConditionKind::FilesDiffer, "files_differ", ConditionEffect::Warning,
     "Give every host the current file, with its own directories, and reload."},
    // The nodes run different releases of Parley.
    {ConditionKind::VersionsDiffer, "versions_differ", ConditionEffect::Warning,
     "Finish the upgrade, one node at a time."},
    // Data that cannot be evicted uses over 90 percent of an object's memory quota.
    {ConditionKind::QuotaNear, "quota_near", ConditionEffect::Warning,
     "Raise memory_quota, or delete keys. If the object keeps their history, compact that too."},
    // The snapshots of an object's replicas differ, so their states may differ too.
    {ConditionKind::SnapshotsDiffer, "snapshots_differ", ConditionEffect::Warning,
     "Check that the plugin is deterministic; see docs/operating/comparison.md."},
    // A certificate has less than 21 days left.
    {ConditionKind::CertificateExpiring, "certificate_expiring", ConditionEffect::Warning,
     "Renew the certificate. The node notices the new files by itself."},
    // The files of a certificate have changed, and the node cannot use them. It keeps serving the
    // old certificate, but a restart would read the new files.
    {ConditionKind::CertificateRefused, "certificate_refused", ConditionEffect::Warning,
     "Correct the files of the certificate. The node's log says what is wrong with them."},
    // The disk or the bucket of a node's continuous backup fails or refuses its writes, or the node
    // cannot list and read back what it has written. The store keeps serving.
    {ConditionKind::BackupFailing, "backup_failing", ConditionEffect::Warning,
     "Repair the backup's disk, bucket or credentials; parley status names the cause. The backup "
     "then resumes by itself. If a file is lost, parley backup verify shows the times that "
     "remain."},
    // A node's continuous backup is overdue.
    {ConditionKind::BackupLate, "backup_late", ConditionEffect::Warning,
     "Check the backup's disk and the node's log."},
    // The configured memory quota is more than a node can hold beside the data of its other
    // objects. The node may run out of memory before the store refuses writes.
    {ConditionKind::QuotaTooLarge, "quota_too_large", ConditionEffect::Warning,
     "Lower memory_quota, or add memory."},
    // A `.pf` protocol completes its rounds, but for 10 s its values have been truncated or
    // discarded. An idle protocol never has this condition. The nodes stay ready.
    {ConditionKind::ProtocolStalled, "protocol_stalled", ConditionEffect::Degraded,
     "If sets are too large, use consecutive numbers or remove old ones. If rounds are discarded, "
     "correct the input or the rule; see docs/operating/hierarchy-faults.md."},
    // A node has joined a recovered store, and its folder `before-recovery.N` has a log that goes
    // further than the copy which `parley recover` has kept, or whose end it cannot read. The store
    // may lack acknowledged writes. The condition ends when the folder leaves the node's directory.
    {ConditionKind::WritesSetAside, "writes_set_aside", ConditionEffect::Warning,
     "Keep the node's folder before-recovery.N, which may hold the only copy of some writes. "
     "Salvage it as "
     "docs/runbooks/backup-restore.md describes, and then move it out of the node's directory."},
    // A node has been near its memory limit for 2 s, so the writers at all nodes wait, and get
    // `-CLUSTERDOWN` if it lasts. Reads go on. Background work usually holds the memory.
    {ConditionKind::MemoryShort, "memory_short", ConditionEffect::Degraded,
     "Wait until the node's snapshot, transfer, export or handover has ended. If this recurs, add "
     "memory, or delete keys and lower memory_quota."},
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
