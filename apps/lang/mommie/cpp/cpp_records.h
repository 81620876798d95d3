// SPDX-License-Identifier: Apache-2.0
//
// Structs for records and for the values of inputs. For the cpp*.cc files only.
#pragma once

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/mommie/cpp/cpp_types.h"

namespace parley::mommie {

/// Effect: members, and the function `fields` that visits them.
void write_members(const std::vector<Slot>& slots, const std::vector<std::string>& names,
                   const CppTypes& types, CppText& out);

/// ` = 0`, `{}`: how a member of that type begins.
std::string first_value(const CppTypes& types, const Type& type);

/// `, naturals`, where the type's numbers need it.
std::string beside(const CppTypes& types, const Type& type);

/// Enumerations and records, in an order in which C++ knows what they are made of.
CppText cpp_records(const Program& program, const CppNames& names);

/// The source position that a comment in generated code cites.
inline std::string line_of(const Program& program, const SourceSpan& span) {
  const std::string file = file_of(program, span, "");
  return "line " + std::to_string(span.begin.line) + (file.empty() ? "" : " of " + comment(file));
}

}  // namespace parley::mommie
