// SPDX-License-Identifier: Apache-2.0
//
// Branches of the code that manages a node which a simulation must show to have reached. The
// simulator reports each as a note, and production ignores them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace parley {

enum class CoverageMark : std::uint8_t {
  JoinWaitsForPeers,
  JoinWaitsForApply,
  JoinWaitsForRevision,
  RevisionFetched,
  RemovedDirectorySetAside,
  KeptPluginLoaded,
  ProgramUpgraded,
  ProgramUpgradedAtStart,
  HelloRefused,
  OtherClusterMet,
  OtherClustersRevisionIgnored,
  KeptFileUsed,
  VoterAbstained,
  RestartedToRejoin,
  RevisionAdopted,
  RevisionSkipped,
  RevisionNotStored,
  RevisionObjected,
  RevisionAbandoned,
  VotersChanged,
  ProposalTakenOver,
  NodeRemoved,
  RollbackDetected,
  RecoveryBegun,
  RecoveryFinished,
  LossRefused,
  RenewalBegun,
  ForeignPeerMet,
  ReplicaOutvoted,
  RebuildPostponed,
  RebuildApproved,
  StoreDamageFound,
  StoreRepaired,
  ScrubFinished,
  SnapshotOrdered,
  SnapshotHeld,
  WritesRefusedForSpace,
  StatesCompared,
  BackupSeriesBegun,
  BackupBaseWritten,
  BackupInterrupted,
  BackupResumed,
  CopyEvicted,
};

/// In the order of CoverageMark.
inline constexpr auto coverage_mark_names =
    std::to_array<std::string_view>({"join_waits_for_peers",
                                     "join_waits_for_apply",
                                     "join_waits_for_revision",
                                     "revision_fetched",
                                     "removed_directory_set_aside",
                                     "kept_plugin_loaded",
                                     "program_upgraded",
                                     "program_upgraded_at_start",
                                     "hello_refused",
                                     "other_cluster_met",
                                     "other_clusters_revision_ignored",
                                     "kept_file_used",
                                     "voter_abstained",
                                     "restarted_to_rejoin",
                                     "revision_adopted",
                                     "revision_skipped",
                                     "revision_not_stored",
                                     "revision_objected",
                                     "revision_abandoned",
                                     "voters_changed",
                                     "proposal_taken_over",
                                     "node_removed",
                                     "rollback_detected",
                                     "recovery_begun",
                                     "recovery_finished",
                                     "loss_refused",
                                     "renewal_begun",
                                     "foreign_peer_met",
                                     "replica_outvoted",
                                     "rebuild_postponed",
                                     "rebuild_approved",
                                     "store_damage_found",
                                     "store_repaired",
                                     "scrub_finished",
                                     "snapshot_ordered",
                                     "snapshot_held",
                                     "writes_refused_for_space",
                                     "states_compared",
                                     "backup_series_begun",
                                     "backup_base_written",
                                     "backup_interrupted",
                                     "backup_resumed",
                                     "copy_evicted"});
static_assert(coverage_mark_names.size() ==
              static_cast<std::size_t>(CoverageMark::CopyEvicted) + 1);

}  // namespace parley
