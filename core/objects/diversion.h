// SPDX-License-Identifier: Apache-2.0
//
// The results with which an instance turns a method away during a handover (apps/service/handover).
// Plain results have no status byte, so these have a reserved prefix, and a result of the wrapped
// object that begins with it is escaped.
#pragma once

#include <string>

#include "core/base/bytes.h"

namespace parley {

enum class Diversion : std::uint8_t {
  None,
  Escaped,  ///< The method was applied, and its result follows.
  Wait,     ///< This attempt was not applied. A later or a delayed one may be.
  Moved,    ///< The instance applies no further method. Its successor serves the object.
};

inline constexpr std::string_view diversion_prefix = "\xF7\x9C\x03\xD1 handover \x8E\xB5";
inline constexpr std::size_t diversion_size = diversion_prefix.size() + 1;

inline Bytes diverted_result(Diversion kind, ByteView rest = {}) {
  return to_bytes((std::string{diversion_prefix} + static_cast<char>(kind)).append(text_of(rest)));
}

inline Diversion diversion_of(ByteView result) {
  const bool is_marked =
      result.size() >= diversion_size && text_of(result).starts_with(diversion_prefix);
  return is_marked ? static_cast<Diversion>(result[diversion_size - 1]) : Diversion::None;
}

}  // namespace parley
