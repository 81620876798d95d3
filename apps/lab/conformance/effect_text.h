// SPDX-License-Identifier: Apache-2.0
//
// An effect as one line of text: equal effects, equal lines. For comparing what
// two machines did and for saying where they differ. Inputs and outcomes are put into words for
// the steps of a failed check.
#pragma once

#include <optional>
#include <string>

#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/api/object.h"

namespace parley {

std::string describe(const Effect& effect);
std::string describe(const Effects& effects);

/// "member 2".
std::string member_text(PrincipalId member);
/// A sentence about the member that takes the input.
std::string describe_input(PrincipalId member, const Input& input);
/// "Ok with the value 'x' ...". nullopt stands for a missing or malformed answer.
std::string describe_outcome(const std::optional<Outcome>& outcome);

}  // namespace parley
