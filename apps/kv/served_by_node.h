// SPDX-License-Identifier: Apache-2.0
//
// What one node's Redis port serves under a deployment: its own object, and the objects and DApps
// that clients reach by name. Pure.
#pragma once

#include "apps/kv/session_host.h"
#include "apps/service/object_service.h"
#include "apps/service/resp_settings.h"

namespace parley::resp {

ServedNames served_by_node(ObjectService& service, const RespSettings& resp);

/// The facts that follow from the port's object. They refer to the service's targets.
/// Precondition: the object takes commands.
PortFacts facts_of_object(ObjectService& service, InstanceId object);

}  // namespace parley::resp
