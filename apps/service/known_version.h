// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/service/object_service.h"

namespace parley {

/// Whether the object's cluster version is lower. It is false until the log has answered this node,
/// because its replica may only be behind.
bool is_version_known_below(ObjectService& service, InstanceId object, std::uint32_t version);

}  // namespace parley
