// SPDX-License-Identifier: Apache-2.0
//
// `parley objects members`, `export` and `import` for a simulated cluster. Each function makes one
// attempt at one node, through the service code that the node's HTTP route uses. The code
// Unavailable means that another attempt may succeed.
#pragma once

#include "apps/control/revision/revision_control.h"
#include "apps/lab/matrix/cluster.h"
#include "apps/service/member_changer.h"
#include "apps/service/object_service.h"

namespace parley::matrix {

struct StoreCommands {
  Cluster& cluster;
  ObjectService& service;
  MemberChanger& changer;
  revision::RevisionControl& revisions;
  const InstanceRoute& object;

  Status members(const Words& change, Words& names) const;
  Status apply(const revision::ChangePlanner& plan) const;
  Status export_state(Bytes& state) const;
  /// Precondition: the state fits into one piece of an upload.
  Status import_state(ByteView state) const;
};

}  // namespace parley::matrix
