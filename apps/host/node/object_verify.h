// SPDX-License-Identifier: Apache-2.0
//
// POST /objects/NAME/verify compares the object's replicas now, and answers with the result.
#pragma once

#include "apps/host/http/http_listener.h"
#include "apps/service/object_service.h"

namespace parley {

void serve_verify(ObjectService& objects, InstanceId object, HttpListener::Respond respond);

}  // namespace parley
