// SPDX-License-Identifier: Apache-2.0
//
// The CallTarget of each object and DApp of a deployment. A target is built at its first use,
// because that reads the object's whole command table.
#pragma once

#include <map>

#include "apps/service/call_target.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/tables.h"

namespace parley::resp {

class CallTargets {
 public:
  /// `tables` outlives the targets.
  explicit CallTargets(const Tables& tables) : tables_(tables) {}

  /// Precondition: the instance is an object or a DApp.
  const CallTarget& of(InstanceId instance) {
    if (const auto known = targets_.find(instance); known != targets_.end()) return known->second;
    return targets_.emplace(instance, build(instance)).first->second;
  }

 private:
  CallTarget build(InstanceId instance) const {
    const DAppEntry* const dapp = dapp_of(tables_.deployment, instance);
    if (dapp == nullptr) return CallTarget::of_object(*tables_.initial_state(instance));
    const auto position = static_cast<std::size_t>(dapp - tables_.deployment.dapps.data());
    return CallTarget::of_dapp(*tables_.dapps[position]);
  }

  const Tables& tables_;
  std::map<InstanceId, CallTarget> targets_;
};

}  // namespace parley::resp
