// SPDX-License-Identifier: Apache-2.0
//
// What the service changes in a command just before it sends it, because that depends on the
// cluster version and the time of that moment. Precondition of adapt_command and stamp_invoked: the
// request has not been sent yet. Pure.
#pragma once

#include "apps/service/object_service.h"

namespace parley {

/// Rewrites a command that replicas would misread at the present cluster version. The node that
/// takes the command does so, because the leader may be older or untrusted. The command may grow,
/// so this precedes its admission.
void adapt_command(ObjectService& service, ServiceRequest& request, SubmittedCall& call);
/// As command_stamp, but without the flags if they would take the method past its limit.
std::uint64_t stamp_for(ObjectService& service, InstanceId object, const SubmittedCall& call);
/// Gives the command of an invoke its timestamp.
void stamp_invoked(ObjectService& service, ServiceRequest& request, SubmittedCall& call);

}  // namespace parley
