// SPDX-License-Identifier: Apache-2.0
//
// The part of `parley replay` that checks the INVARIANTs and AUDITs of .mommie programs. It uses
// the check of `parley verify trace`, after the replay has found every step as recorded.
#pragma once

#include <string>
#include <vector>

#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/traces/traced_invariants.h"
#include "apps/text/json_writer.h"

namespace parley {

/// The result is empty if the deployment has no .mommie program.
TracedInvariants check_replayed_invariants(const OpenedDeployment& opened,
                                           const std::vector<std::string>& traces);

std::string invariants_text(const TracedInvariants& invariants);
/// Writes the member "invariants" of an open object.
void write_invariants(JsonWriter& json, const TracedInvariants& invariants);

}  // namespace parley
