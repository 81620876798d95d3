// SPDX-License-Identifier: Apache-2.0
//
// Serves the routes of change_view.h.
#pragma once

#include "apps/control/recover/cluster_recovery.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/revision/revision_source.h"

namespace parley::revision {

void serve_revision(RevisionControl& revisions, RevisionSource& source, NodeEnvironment& node,
                    const HttpRequest& request, const HttpListener::Respond& respond);

/// The routes below /recover, for `parley recover`.
void serve_recovery(recover::ClusterRecovery& recovery, const HttpRequest& request,
                    const HttpListener::Respond& respond);

}  // namespace parley::revision
