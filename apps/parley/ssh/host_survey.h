// SPDX-License-Identifier: Apache-2.0
//
// Looks at this host and at the cluster for a command with --ssh. It changes nothing.
#pragma once

#include <filesystem>

#include "apps/parley/ssh/host_messages.h"
#include "core/base/result.h"

namespace parley::ssh {

/// Fails if the host is in use for other nodes than those of the request.
Result<HostSurvey> survey_host(const std::filesystem::path& folder, const SurveyRequest& request);

/// `proposal` has a deployment file and its sources.
Result<ClusterView> view_cluster(const std::filesystem::path& folder, const HostFiles& proposal);

}  // namespace parley::ssh
