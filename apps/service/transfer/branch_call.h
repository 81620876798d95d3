// SPDX-License-Identifier: Apache-2.0
//
// Makes one attempt to commit a method on a branch of this node: pull, invoke and push. Unlike a
// Call, it takes the method as the backend does, and is never forwarded.
#pragma once

#include <functional>

#include "apps/service/object_service.h"

namespace parley {

/// Takes the answer to the push, or to the earlier step that failed.
using BranchAnswered = std::function<void(const ServiceAnswer& answer)>;

void call_on_branch(ObjectService& objects, InstanceId object, Bytes method,
                    const BranchAnswered& answered);

/// nullopt unless the answer is an Outcome of the kind Ok.
std::optional<Outcome> successful_outcome(const ServiceAnswer& answer);

}  // namespace parley
