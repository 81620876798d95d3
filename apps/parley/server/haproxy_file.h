// SPDX-License-Identifier: Apache-2.0
//
// The configuration of HAProxy that gives the Redis ports of a deployment one address. HAProxy
// passes the bytes through and asks only the nodes' HTTP ports about their health, so the file
// holds no password or certificate. configs/kubernetes/parley/templates/_proxy.tpl has the same
// settings, and tests/packaging/chart.sh compares the two.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// Fails if HAProxy could not reach or check a node. Without a `chosen_port`, it takes the first
/// Redis port. Precondition: `bind` is a valid address.
Result<std::string> haproxy_file(const Deployment& deployment, const std::string& bind,
                                 const std::string& chosen_port);

}  // namespace parley
