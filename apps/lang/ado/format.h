// SPDX-License-Identifier: Apache-2.0
//
// The canonical layout of an .ado source. MOMMIE's formatter produces it, so it keeps every token
// and comment, and it is idempotent.
#pragma once

#include <optional>
#include <string>

#include "apps/text/diagnostics.h"

namespace parley::ado {

/// nullopt: the source has a syntax error, which is reported.
std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::ado
