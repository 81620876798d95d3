// SPDX-License-Identifier: Apache-2.0
//
// Restarts a node that booted while its peers were down, and that only ClusterJoin can connect to
// them. Either they were all replaced during its absence, so that it cannot authenticate their
// successors, or it was empty and booted from a file that they refuse.
#pragma once

#include "apps/control/node_environment.h"

namespace parley {

class RejoinWatch {
 public:
  /// `environment` outlives it.
  RejoinWatch(NodeEnvironment& environment, std::function<bool()> is_unready);

 private:
  bool has_only_later_peers() const;
  /// Empty if a restart would not help.
  std::string reason_to_restart() const;
  void poll();

  NodeEnvironment& environment_;
  std::function<bool()> is_unready_;
  bool was_stranded_ = false;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
