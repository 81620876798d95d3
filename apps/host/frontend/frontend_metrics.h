// SPDX-License-Identifier: Apache-2.0
//
// The metrics that all client ports have, and those of frontends.
#pragma once

#include <span>

#include "apps/host/frontend/frontend_server.h"

namespace parley {

void add_port_metrics(std::span<const PortEntrance* const> ports, MetricsText& out);
void add_frontend_metrics(std::span<const FrontendServer* const> servers, MetricsText& out);

}  // namespace parley
