// SPDX-License-Identifier: Apache-2.0
//
// Describes what the adversary did in an execution, in the terms of the program's source.
#pragma once

#include <string>

#include "apps/lab/steering/execution.h"

namespace parley::steering {

/// Indented lines, each of which begins with a line break.
std::string schedule_text(const Context& context, const Execution& execution);

/// The steps of the nodes that follow the program. Precondition: Setting::keeps_story.
std::vector<mommie::check::StoryStep> schedule_story(const Context& context,
                                                     const Execution& execution);

}  // namespace parley::steering
