// SPDX-License-Identifier: Apache-2.0
//
// Names what an editor or a web page has put into a text, and what its author cannot see: another
// encoding than UTF-8, or a character that looks like an ASCII one.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "apps/text/diagnostics.h"

namespace parley {

/// An error message if the text is in UTF-16 or UTF-32, and otherwise empty.
std::string encoding_fault(std::string_view text);

/// Adds a note to an error if its line has such a character, up to the end of the marked place.
Diagnostic with_character_note(Diagnostic diagnostic, std::span<const SourceText> sources);

/// Lines count from 1. The result has no line ending, and is empty beyond the last line.
std::string_view numbered_line(std::string_view text, std::uint32_t number);

}  // namespace parley
