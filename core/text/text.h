// SPDX-License-Identifier: Apache-2.0
//
// Text that somebody else wrote - file names, sources, what plugins say of
// themselves - as terminals and parsers can take it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace parley {

/// The length in bytes of the well-formed UTF-8 sequence that `text` begins with; 0: none.
std::size_t utf8_sequence_size(std::string_view text);

/// The same, but 0 for control characters, which would reach a person's terminal.
std::size_t printable_sequence_size(std::string_view text);

bool is_printable(std::string_view text);
/// With U+FFFD in place of whatever is not printable.
std::string printable(std::string_view text);

/// As one word of a POSIX shell: in quotes if it needs them.
std::string shell_word(std::string_view text);

/// Lower-case letters, digits and underscores, a letter first.
bool is_snake_case(std::string_view word);
/// The name in that form: `PrimaryBackup` is `primary_backup`, `PBFT` is `pbft`.
std::string snake_case(std::string_view name);

}  // namespace parley
