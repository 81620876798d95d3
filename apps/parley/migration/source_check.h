// SPDX-License-Identifier: Apache-2.0
//
// Finds out, before anything is copied, what the source or its applications use that will not work
// in the cluster. It reads only statistics, so it changes nothing and is quick at any size.
#pragma once

#include "apps/parley/migration/redis_mirror.h"
#include "apps/parley/migration/source_servers.h"

namespace parley::migration {

/// Returns a sentence for each finding.
std::vector<std::string> check_source(const Served& served, SourceServers& source,
                                      const client::Options& cluster);

}  // namespace parley::migration
