// SPDX-License-Identifier: Apache-2.0
//
// Repairs a member whose backend cannot restore lost data. The member reports its loss, and an
// intact voter hands the object over to a new instance, as `parley apply --renew` does. The damaged
// node never proposes that, because it may have started from an outdated file.
#pragma once

#include "apps/control/node_environment.h"
#include "apps/control/revision/planner.h"

namespace parley::revision {

class RevisionControl;

/// The nodes that report the instance in that list of their facts.
PrincipalSet nodes_listing(const Survey& survey, std::vector<InstanceId> LocalFacts::*list,
                           InstanceId instance);

/// Whether some objects cannot restore lost data, and a renewal can repair each of them.
bool is_repaired_by_renewal(const Deployment& deployment, const Catalogue& catalogue);

class Renewal {
 public:
  /// Both outlive it.
  Renewal(NodeEnvironment& environment, RevisionControl& revisions);

  /// To be called about once a second, unless this node has lost data.
  void poll();

 private:
  void on_planned(const Result<ChangePlan>& plan);

  NodeEnvironment& environment_;
  RevisionControl& revisions_;
  std::optional<Duration> due_at_;
  Duration renewed_at_{};
  Duration pause_{};  ///< After that renewal, before the next one of a Byzantine backend.
  bool is_requesting_ = false;
  std::string logged_;
};

}  // namespace parley::revision
