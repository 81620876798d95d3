// SPDX-License-Identifier: Apache-2.0
//
// The notes about undefined expressions. The position in the source is in the note's detail, which
// comparisons of two runs ignore, because only an interpreted role knows it.
#pragma once

#include "core/api/undefined_expression.h"
#include "core/base/codec.h"

namespace parley {

inline Note undefined_note(const NoteDeclaration& declaration, const UndefinedExpression& where) {
  Bytes detail;
  Writer out{detail};
  out.varint(where.line);
  out.varint(where.column);
  return {&declaration, {where.transition}, SharedBytes{detail}};
}

inline UndefinedExpression undefined_expression_of(const Note& note) {
  Reader in{note.detail};
  const auto line = static_cast<std::uint32_t>(in.varint());
  const auto column = static_cast<std::uint32_t>(in.varint());
  return {static_cast<std::uint16_t>(note.values[0]), line, column};
}

}  // namespace parley
