// SPDX-License-Identifier: Apache-2.0
//
// Makes one attempt to commit a method on a branch of this node: pull, invoke and push. Unlike a
// Call, it takes the method as the backend does, and is never forwarded.
#pragma once

#include <functional>

#include "apps/service/object_service.h"
#include "core/objects/state_upload.h"

namespace parley {

/// Takes the answer to the push, or to the earlier step that failed.
using BranchAnswered = std::function<void(const ServiceAnswer& answer)>;

void call_on_branch(ObjectService& objects, InstanceId object, Bytes method,
                    const BranchAnswered& answered, ByteView partition = {});

/// Whether the request would show a result that needs a majority's confirmation. The steps of a
/// branch, and those of a DApp, get theirs from one replica before any other has computed them.
bool gives_unconfirmed_results(const ObjectService& service, const ServiceRequest& request);

/// Why the object can be neither exported nor imported; empty if it can.
std::string transfer_refusal(const ObjectService& objects, InstanceId object);
/// Submits one piece of an import. The value of an Ok Outcome is an UploadAnswer. Any other Outcome
/// that has a value is final, and the value says why. Precondition: there is no transfer_refusal.
void submit_state_piece(ObjectService& objects, InstanceId object, const StatePiece& piece,
                        const BranchAnswered& answered);

/// nullopt unless the answer is an Outcome of the kind Ok.
std::optional<Outcome> successful_outcome(const ServiceAnswer& answer);

}  // namespace parley
