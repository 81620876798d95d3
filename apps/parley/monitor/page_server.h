// SPDX-License-Identifier: Apache-2.0
//
// Serves the dashboards and the runbook on loopback, for a Prometheus that runs elsewhere. The
// browser sends its queries to that Prometheus; this process never connects to it.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/base/result.h"

namespace parley {

/// `pages` are by relative path. Calls `ready` once it listens, and returns on SIGINT or SIGTERM.
Status serve_pages(const std::string& address, const std::map<std::string, std::string>& pages,
                   const std::function<void()>& ready);

}  // namespace parley
