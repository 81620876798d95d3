// SPDX-License-Identifier: Apache-2.0
//
// The one layout of a source, with the signs of mathematics. It follows from the tokens alone; of
// what the author did with spaces and lines only comments and single empty lines stay.
#pragma once

#include <optional>
#include <string>

#include "apps/text/diagnostics.h"

namespace parley::properties {

/// Nothing if the parser reports an error: what is not understood is left alone. Idempotent.
std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::properties
