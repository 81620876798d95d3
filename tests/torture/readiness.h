// SPDX-License-Identifier: Apache-2.0
//
// The readiness probe of a node, as an orchestrator would send it.
#pragma once

#include <string>

namespace parley::torture {

/// Whether GET /readyz is answered with 200 within two seconds. `address`: numeric "HOST:PORT".
bool is_ready(const std::string& address);

}  // namespace parley::torture
