// SPDX-License-Identifier: Apache-2.0
//
// What can be done with a source in any language.
#pragma once

#include <optional>
#include <string>

#include "apps/lang/language.h"

namespace parley::language {

/// Nothing if its grammar is wrong: what is not understood is left alone.
std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::language
