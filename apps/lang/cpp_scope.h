// SPDX-License-Identifier: Apache-2.0
//
// What things of a program are called in C++: as the program calls them, so that a reader finds
// his way back. Three exceptions: a name in capitals of two letters or more is written small, for
// C++ has macros there; one that C++ or Parley's headers use already ends with an underscore; one
// that would hide another has a number.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace parley {

/// Names that emitted code uses for something else, beside those of C++ itself.
using CppReserved = std::set<std::string, std::less<>>;

/// The names that are visible at some place.
class CppScope {
 public:
  CppScope() = default;
  /// Outlives the scope, as does what is around one.
  explicit CppScope(const CppReserved& reserved) : reserved_(&reserved) {}
  explicit CppScope(const CppScope* outer) : outer_(outer), reserved_(outer->reserved_) {}

  /// A name that nothing visible has, as close to what is wanted as can be.
  std::string claim(std::string_view wanted);

 private:
  bool has(const std::string& name) const {
    return taken_.contains(name) || (outer_ != nullptr && outer_->has(name));
  }
  std::string spelled(std::string_view wanted) const;

  const CppScope* outer_ = nullptr;
  const CppReserved* reserved_ = nullptr;
  std::set<std::string> taken_;
};

}  // namespace parley
