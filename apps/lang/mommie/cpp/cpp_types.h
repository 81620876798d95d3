// SPDX-License-Identifier: Apache-2.0
//
// Types of a program as those of plugins/kit/role/program_values.h.
#pragma once

#include <string>

#include "apps/lang/mommie/cpp/cpp_names.h"

namespace parley::mommie {

class CppTypes {
 public:
  CppTypes(const Program& program, const CppNames& names) : program_(program), names_(names) {}

  const Program& program() const { return program_; }
  /// `Set<std::int64_t>`
  std::string name(const Type& type) const;
  /// How a function takes it: small ones by value.
  std::string parameter(const Type& type) const;
  /// What write() and read() must know besides the C++ type: which numbers there are in it.
  /// Empty: all.
  std::string numbers(const Type& type) const;
  /// The type's least value, where it is not what C++ begins with; else empty.
  std::string least(const Type& type) const;
  /// A value that the language wrote down. Precondition: no record, set or map.
  std::string literal(const Type& type, const Value& value) const;

 private:
  const Program& program_;
  const CppNames& names_;
};

std::string cpp_number(std::int64_t number);
/// A set of bits.
std::string cpp_bits(std::uint64_t bits);

/// Copying it costs no more than a reference to it.
bool is_small(const Type& type);

}  // namespace parley::mommie
