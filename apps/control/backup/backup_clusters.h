// SPDX-License-Identifier: Apache-2.0
//
// Sorts the series of one object by the cluster that wrote them, and decides which cluster an
// operator means. Where several could be meant, it lists them and does not guess.
#pragma once

#include "apps/control/backup/backup_directory.h"

namespace parley {

struct BackupCluster {
  /// Its earliest history id, or else the id of a writer. The files of release 0.3.0 that belong to
  /// no other cluster have the id "0.3.0".
  std::string id{};
  std::string deployment{};
  bool is_own = false;
  std::vector<BackupSeries> series{};

  /// "cluster ID of 'NAME'", and whether it is the caller's.
  std::string label() const;
};

/// `own` has the identities of the caller's nodes. If any is known, their cluster comes first, also
/// if it has no series. A series whose cluster cannot be read appears in all clusters.
std::vector<BackupCluster> group_by_cluster(std::vector<BackupSeries> all,
                                            std::span<const BackupIdentity> own,
                                            const std::string& deployment);

struct ClusterQuestion {
  std::string deployment{};
  std::string id{};  ///< The operator's choice, if there is one.
  /// The operator has named the directory, so it need not have a backup of the own cluster.
  bool is_named_directory = false;
  /// A cluster whose backup is shorter than this may have been built to replace an earlier one.
  Duration retention{};
};

/// The cluster that `list` and `verify` report on. Precondition of both: there is a cluster.
Result<std::size_t> cluster_to_report(std::span<const BackupCluster> clusters,
                                      const ClusterQuestion& question);
/// Without a time, the restore is to the latest state.
Result<std::size_t> cluster_to_restore(std::span<const BackupCluster> clusters,
                                       const ClusterQuestion& question,
                                       std::optional<std::uint64_t> time_ms);

/// A line for each cluster with the times that it covers, each after a line break.
std::string describe_clusters(std::span<const BackupCluster> clusters);

}  // namespace parley
