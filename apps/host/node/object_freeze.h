// SPDX-License-Identifier: Apache-2.0
//
// POST /objects/NAME/code, with the body "freeze" or "unfreeze".
#pragma once

#include "apps/control/code/object_codes.h"
#include "apps/host/http/http_listener.h"

namespace parley {

/// Precondition: this node hosts the object.
void serve_freeze(ObjectCodes& codes, const ObjectService& service, InstanceId object,
                  std::string_view body, HttpListener::Respond respond);

}  // namespace parley
