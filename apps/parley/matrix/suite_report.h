// SPDX-License-Identifier: Apache-2.0
//
// The cells of the cluster scenarios in the reports of `parley plugins validate`. Nothing is
// written if the suite did not run.
#pragma once

#include "apps/parley/matrix/suite.h"
#include "apps/text/json_writer.h"

namespace parley::matrix {

bool all_pass(const Cells& cells);
/// Prints TAP. `number` counts the test lines.
void print_cells(const Cells& cells, std::size_t& number);
/// Adds the key "scenarios" to the open object.
void write_cells(JsonWriter& json, const Cells& cells);

}  // namespace parley::matrix
