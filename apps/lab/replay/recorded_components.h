// SPDX-License-Identifier: Apache-2.0
//
// Components in replay. What one answers to protocols over properties may follow from outputs that
// it has heard, and a trace does not tell when that was: so it answers what it answered then.
#pragma once

#include <span>

#include "apps/checkers/trace/trace.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/node.h"

namespace parley {

/// The same plugins; their components can be told what to answer.
Catalogue with_recorded_components(const Catalogue& plugins);

/// Effect: in its next step the node's components answer as in the one that left these notes.
void answer_as_recorded(const Node& node, std::span<const NamedNote> notes);

}  // namespace parley
