// SPDX-License-Identifier: Apache-2.0
//
// Serves the routes of change_view.h.
#pragma once

#include "apps/control/revision/revision_control.h"
#include "apps/host/http/http_listener.h"

namespace parley::revision {

void serve_revision(RevisionControl& revisions, const NodeEnvironment& node,
                    const HttpRequest& request, const HttpListener::Respond& respond);

}  // namespace parley::revision
