// SPDX-License-Identifier: Apache-2.0
//
// Warnings about valid settings that have no effect, are misspelt or endanger data. They need the
// plugins' code, so they are found after the file has been read.
#pragma once

#include <vector>

#include "apps/host/deployment/read_deployment.h"

namespace parley {

/// Precondition: the reading is ok, and the catalogue has the plugins that it names.
std::vector<Diagnostic> setting_warnings(const DeploymentReading& reading,
                                         const Catalogue& catalogue);
/// Those about [[frontend]] and `announce`, which need no plugin. Precondition: the reading is ok.
std::vector<Diagnostic> port_warnings(const DeploymentReading& reading);

}  // namespace parley
