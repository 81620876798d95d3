// SPDX-License-Identifier: Apache-2.0
//
// What the model of a TEST assumes or leaves out, beyond the TEST's own bounds. Reports print these
// sentences next to the verdict, so that "holds" never claims more than was checked.
#pragma once

#include <string>
#include <vector>

#include "apps/lab/check/instance.h"

namespace parley::mommie::check {

/// One sentence for each assumption that applies to this instance.
std::vector<std::string> assumptions_of(const Instance& instance);

/// The sentences of `assumptions_of` that concern FORGET. If there is one, running nodes may reach
/// a state that the model lacks, even without Byzantine members and EXTERNAL functions.
std::vector<std::string> forget_assumptions(const Instance& instance);

}  // namespace parley::mommie::check
