// SPDX-License-Identifier: Apache-2.0
//
// Applies the users of the store to a request over HTTP. A user may pull, invoke and push with the
// permissions for PARLEY.PULL, PARLEY.INVOKE and PARLEY.PUSH. All other routes of objects and
// programs are the default user's.
#pragma once

#include "apps/host/node/client_port.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

/// As ClientPort::authorize. `facts` outlives the call.
void authorize_request(ObjectService& service, const PortFacts& facts, UserRequest request,
                       ClientPort::Authorized done);

}  // namespace parley::resp
