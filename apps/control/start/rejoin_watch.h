// SPDX-License-Identifier: Apache-2.0
//
// A node whose peers were all replaced during its absence cannot authenticate their successors. If
// they were down when it started, it has to start again, because only ClusterJoin can reach them.
#pragma once

#include "apps/control/node_environment.h"

namespace parley {

class RejoinWatch {
 public:
  /// `environment` outlives it.
  RejoinWatch(NodeEnvironment& environment, std::function<bool()> is_unready);

 private:
  bool is_stranded() const;
  void poll();

  NodeEnvironment& environment_;
  std::function<bool()> is_unready_;
  bool was_stranded_ = false;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
