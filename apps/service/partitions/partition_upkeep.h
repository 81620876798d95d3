// SPDX-License-Identifier: Apache-2.0
//
// A supervisor's part for a PartitionedBackend: gives the backend the time for its periodic work,
// and holds an import in progress. Pure: its driver supplies every input.
#pragma once

#include "apps/service/partitions/partition_import.h"

namespace parley {

class PartitionUpkeep {
 public:
  /// Null unless the object's backend is a PartitionedBackend.
  static std::unique_ptr<PartitionUpkeep> of(ReplicaSupervisor& supervisor, ServiceDriver& driver,
                                             const Tables& tables);
  PartitionUpkeep(ReplicaSupervisor& supervisor, ServiceDriver& driver,
                  const SessionObject& initial)
      : supervisor_(supervisor), driver_(driver), initial_(initial), rules_(initial) {}

  /// To be called in each round of the supervisor.
  void poll();
  /// This node's latest state of the partition in which the members announce their versions. It
  /// is kept only while the version may rise, and may be null.
  const SessionObject* announcements() const { return announcements_.get(); }
  const SessionObject& initial() const { return initial_; }
  const SessionPartitions& rules() const { return rules_; }
  const PartitionedBackend& backend() const;
  /// As submit_state_piece. Precondition: SessionPartitions::can_merge.
  void import_piece(ObjectService& objects, const StatePiece& piece,
                    const BranchAnswered& answered);

 private:
  ReplicaSupervisor& supervisor_;
  ServiceDriver& driver_;
  const SessionObject& initial_;
  SessionPartitions rules_;
  std::unique_ptr<SessionObject> announcements_;
  bool is_upgraded_ = false;
  Duration next_upkeep_at_{};
  std::shared_ptr<PartitionImport> import_;
};

}  // namespace parley
