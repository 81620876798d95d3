// SPDX-License-Identifier: Apache-2.0
//
// Which language a source is in.
#pragma once

#include <cstdint>

#include "apps/text/diagnostics.h"

namespace parley {

enum class Language : std::uint8_t { Mommie, Properties, Ado };

/// By the extension of its name; without a known one, by its declarations.
Language language_of(const SourceText& source);

}  // namespace parley
