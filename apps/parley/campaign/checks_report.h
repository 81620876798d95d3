// SPDX-License-Identifier: Apache-2.0
//
// Formats the lists of what a simulation checked and what it did not check, as text and as JSON.
// A check that was never evaluated is listed as not checked, with its reason.
#pragma once

#include <string>
#include <vector>

#include "apps/lab/check_tally.h"
#include "apps/text/json_writer.h"

namespace parley {

std::string checks_text(const std::vector<CheckTally>& checks);
/// Writes the members "checked" and "not_checked" of an open object.
void write_checks(JsonWriter& json, const std::vector<CheckTally>& checks);

}  // namespace parley
