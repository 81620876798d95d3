// SPDX-License-Identifier: Apache-2.0
//
// A replica of a Byzantine backend that has lost its store votes again, as one of the f faulty
// replicas. More than f of them could agree on an empty state. Such a replica therefore takes no
// statement until all but f members are intact and available. The file `emptied.OBJECT` in the
// node's directory keeps it out across restarts.
#pragma once

#include <map>

#include "apps/control/node_environment.h"

namespace parley {

class EmptiedReplicas {
 public:
  /// `environment` outlives it.
  explicit EmptiedReplicas(NodeEnvironment& environment) : environment_(environment) {}

  /// It fails if a loss cannot be recorded.
  Status prepare(const Boot& boot);
  bool holds(InstanceId instance) const { return markers_.contains(instance); }
  /// `available`: the other members that have recently reported that they vote.
  void review(const InstanceRoute& route, const PrincipalSet& available);
  /// What a replica that is held waits for.
  static std::string obstacle(const InstanceRoute& route);

 private:
  NodeEnvironment& environment_;
  std::map<InstanceId, FilePath> markers_;
};

}  // namespace parley
