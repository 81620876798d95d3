// SPDX-License-Identifier: Apache-2.0
//
// Performs the step Restore of a recovered revision on the node that it names.
#pragma once

#include "apps/control/node_environment.h"
#include "apps/control/revision/peer_table.h"
#include "apps/service/transfer/surviving_state.h"

namespace parley::recover {

class Restorer {
 public:
  /// `environment` outlives it.
  explicit Restorer(NodeEnvironment& environment) : environment_(environment) {}

  /// Begins or continues the revision's current step, and says how far it is.
  revision::PeerTable::Verdict advance(const revision::Revision& revision);
  /// Removes the saved states once no step needs them.
  void clean_up(const revision::Revision& revision) const;

 private:
  NodeEnvironment& environment_;
  std::map<InstanceId, StateInstaller> installers_;
};

}  // namespace parley::recover
