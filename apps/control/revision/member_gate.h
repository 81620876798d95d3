// SPDX-License-Identifier: Apache-2.0
//
// Until the first apply, `parley objects members` changes an object's members without the registry,
// and thereby the voters of the first revision. Each such change waits here until fresh reports
// satisfy may_change_members.
#pragma once

#include "apps/control/revision/reconciler.h"

namespace parley::revision {

class MemberGate {
 public:
  /// Both outlive it.
  MemberGate(ServiceDriver& driver, Reconciler& reconciler);

  /// As MemberChanger::Permit.
  void await(InstanceId object, const PrincipalSet& members, MemberChanger::Permitted done);

 private:
  struct Waiting {
    InstanceId object;
    PrincipalSet members;
    Duration since;
    MemberChanger::Permitted done;
  };

  void poll();

  ServiceDriver& driver_;
  Reconciler& reconciler_;
  std::vector<Waiting> waiting_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley::revision
