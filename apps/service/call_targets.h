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
  /// By initial state. The nodes of a simulation share one, because they start very often.
  using Cache = std::map<std::shared_ptr<const Object>, CallTarget>;

  /// Both outlive the targets.
  explicit CallTargets(const Tables& tables, Cache* cache = nullptr)
      : tables_(tables), cache_(cache) {}

  /// Precondition: the instance is an object or a DApp.
  const CallTarget& of(InstanceId instance) {
    if (const auto known = targets_.find(instance); known != targets_.end()) return known->second;
    return targets_.emplace(instance, build(instance)).first->second;
  }

 private:
  CallTarget build(InstanceId instance) const {
    const DAppEntry* const dapp = dapp_of(tables_.deployment, instance);
    if (dapp == nullptr) return build(*tables_.deployment.object(instance));
    const auto position = static_cast<std::size_t>(dapp - tables_.deployment.dapps.data());
    return CallTarget::of_dapp(*tables_.dapps[position]);
  }

  CallTarget build(const ObjectEntry& object) const {
    const std::shared_ptr<const Object>& initial =
        tables_.objects[static_cast<std::size_t>(&object - tables_.deployment.objects.data())];
    if (cache_ == nullptr) return CallTarget::of_object(*initial);
    if (!cache_->contains(initial)) cache_->emplace(initial, CallTarget::of_object(*initial));
    return cache_->at(initial);
  }

  const Tables& tables_;
  Cache* cache_;
  std::map<InstanceId, CallTarget> targets_;
};

}  // namespace parley::resp
