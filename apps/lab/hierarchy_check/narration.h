// SPDX-License-Identifier: Apache-2.0
//
// Describes a step of a hierarchy for a counterexample: which component did what, which properties
// changed, and which calls the protocol made to the application.
#pragma once

#include "apps/lab/check/story.h"
#include "apps/lab/hierarchy_check/model.h"

namespace parley::hierarchy_check {

/// `before` is null for a step that happens while the hierarchy starts.
mommie::check::StoryStep describe_step(const Model& model, const State* before, const Step& step,
                                       const State& after);

/// The name of the kind in a table of counts.
const char* name_of(Step::Kind kind);

}  // namespace parley::hierarchy_check
