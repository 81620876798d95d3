// SPDX-License-Identifier: Apache-2.0
//
// `parley objects members`, `export` and `import` for a simulated cluster. Each function makes one
// attempt at one node, through the service code that the node's HTTP route uses. The code
// Unavailable means that another attempt may succeed.
#pragma once

#include "apps/lab/apply/simulated_reconcilers.h"
#include "apps/lab/matrix/cluster.h"
#include "apps/service/member_changer.h"
#include "apps/service/object_service.h"

namespace parley::matrix {

struct SimulatedCommands {
  Cluster& cluster;
  ObjectService& service;
  MemberChanger& changer;
  changes::SimulatedReconcilers& reconcilers;
  const InstanceRoute& object;

  Status members(const Words& change, Words& names) const;
  Status apply(const changes::SimulatedReconcilers::Planner& plan) const;
  Status export_state(Bytes& state) const;
  /// Precondition: the state fits into one piece of an upload.
  Status import_state(ByteView state) const;
};

}  // namespace parley::matrix
