// SPDX-License-Identifier: Apache-2.0
//
// Splits a call that a person wrote as one text into the method's name and its arguments. It knows
// no types: a quoted argument becomes its bytes, and any other argument stays as it was written.
#pragma once

#include <optional>
#include <string_view>

#include "apps/service/command_values.h"

namespace parley::resp {

/// Takes `set("k", {1, 2})` and `set "k" v`. Strings have the escapes \\, \", \n, \r, \t and \xHH.
/// nullopt: a quote or bracket is not closed, an escape is unknown, an argument is missing, or
/// there are more than 1,024 words.
std::optional<Words> split_call(std::string_view text);

}  // namespace parley::resp
