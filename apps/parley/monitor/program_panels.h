// SPDX-License-Identifier: Apache-2.0
//
// Derives the panels of a program's dashboard from its source, which a compiled plugin carries
// too. A hand-written plugin gets panels for the notes and outputs that it declares.
#pragma once

#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/monitor/panel.h"

namespace parley {

std::vector<PanelRow> program_panels(const OpenedDeployment& opened, const ProgramEntry& program);
/// Empty if the backend is not written in MOMMIE and declares no notes.
std::vector<PanelRow> backend_panels(const OpenedDeployment& opened, const ObjectEntry& object);

}  // namespace parley
