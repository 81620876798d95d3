// SPDX-License-Identifier: Apache-2.0
#include "apps/text/encoding.h"

#include <algorithm>
#include <array>

#include "core/text/text.h"

namespace parley {
namespace {

struct Lookalike {
  char32_t first;
  char32_t last;
  const char* name;
  const char* remedy;
};

constexpr const char* use_a_space = "replace it with an ordinary space";
constexpr std::array<Lookalike, 12> lookalikes{{
    {0x00A0, 0x00A0, "a no-break space", use_a_space},
    {0x00AD, 0x00AD, "a soft hyphen", "delete it"},
    {0x2000, 0x200A, "a typographic space", use_a_space},
    {0x200B, 0x200F, "a zero-width character", "delete it"},
    {0x2010, 0x2015, "a typographic dash", "replace it with a hyphen"},
    {0x2018, 0x201F, "a typographic quote", "replace it with a straight quote"},
    {0x2028, 0x2029, "a Unicode line separator", "replace it with a line break"},
    {0x202A, 0x202E, "a text direction mark", "delete it"},
    {0x202F, 0x202F, "a narrow no-break space", use_a_space},
    {0x2060, 0x2069, "a zero-width character", "delete it"},
    {0x3000, 0x3000, "an ideographic space", use_a_space},
    {0xFEFF, 0xFEFF, "a byte order mark", "delete it"},
}};

/// Describes the character with which `text` begins. The result is empty for an ordinary one.
std::string describe_lookalike(std::string_view text) {
  const std::size_t size = utf8_sequence_size(text);
  if (size == 0) return "a byte that is not UTF-8; save the file as UTF-8";
  if (text.front() == '\r') return "a lone carriage return; end lines with LF or CR LF";
  char32_t point = static_cast<unsigned char>(text.front()) & (0xFFU >> size);
  for (const char byte : text.substr(1, size - 1)) {
    point = point << 6U | (static_cast<unsigned char>(byte) & 0x3FU);
  }
  for (const Lookalike& known : lookalikes) {
    if (point < known.first || point > known.last) continue;
    std::string digits;
    for (const unsigned shift : {12U, 8U, 4U, 0U})
      digits += "0123456789ABCDEF"[point >> shift & 15U];
    return std::string{known.name} + " (U+" + digits + "); " + known.remedy;
  }
  return {};
}

}  // namespace

std::string encoding_fault(std::string_view text) {
  // Without a byte order mark, the zero bytes of the first two characters reveal the encoding.
  std::string zeros;
  for (const char byte : text.substr(0, 8)) zeros += byte == '\0' ? '0' : 'x';
  const bool has_mark = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");
  const bool is_32 =
      zeros == "xx00x000" || zeros == "x000x000" || zeros == "00xx000x" || zeros == "000x000x";
  const bool is_16 =
      zeros.starts_with("x0x0") || zeros.starts_with("0x0x") || (has_mark && text.contains('\0'));
  if (!is_32 && !is_16) return {};
  return std::string{"expected UTF-8, found "} + (is_32 ? "UTF-32" : "UTF-16") +
         "; save the file as UTF-8";
}

Diagnostic with_character_note(Diagnostic diagnostic, std::span<const SourceText> sources) {
  const SourceSpan place = diagnostic.primary.span;
  if (diagnostic.severity != Severity::Error || !place.somewhere() ||
      place.source >= sources.size()) {
    return diagnostic;
  }
  std::string_view text = sources[place.source].text;
  if (!encoding_fault(text).empty()) return diagnostic;
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  std::string_view rest = numbered_line(text, place.begin.line);
  const std::uint32_t last = std::max(place.begin.column, place.end.column) + 1;
  std::string note;
  for (std::uint32_t column = 1; !rest.empty() && column <= last; ++column) {
    if (const std::string found = describe_lookalike(rest); !found.empty()) {
      note = "column " + std::to_string(column) + " has " + found;
      if (column >= place.begin.column) break;
    }
    rest.remove_prefix(std::max<std::size_t>(1, utf8_sequence_size(rest)));
  }
  if (!note.empty()) diagnostic.note(std::move(note));
  return diagnostic;
}

std::string_view numbered_line(std::string_view text, std::uint32_t number) {
  for (std::uint32_t at = 1; at < number; ++at) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos) return {};
    text.remove_prefix(end + 1);
  }
  text = text.substr(0, text.find('\n'));
  if (!text.empty() && text.back() == '\r') text.remove_suffix(1);
  return text;
}

}  // namespace parley
