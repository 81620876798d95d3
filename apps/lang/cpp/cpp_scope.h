// SPDX-License-Identifier: Apache-2.0
//
// What things of a program are called in C++: as the program calls them, so that a reader finds
// his way back. Three exceptions: a name in capitals of two letters or more is written small, for
// C++ has macros there; one that C++ or Parley's headers use already ends with an underscore; one
// that would hide another has a number. A name that some header defines as a macro is kept, and
// the macro is suspended around the generated code.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "apps/lang/cpp/cpp_text.h"

namespace parley {

/// Names that emitted code uses for something else, beside those of C++ itself.
using CppReserved = std::set<std::string, std::less<>>;

/// The names that are visible at some place.
class CppScope {
 public:
  CppScope() = default;
  /// Outlives the scope, as does what is around one.
  explicit CppScope(const CppReserved& reserved) : reserved_(&reserved) {}
  explicit CppScope(const CppScope* outer)
      : outer_(outer), reserved_(outer->reserved_), claimed_(outer->claimed_) {}
  /// A scope whose names are always qualified, so that they may equal those of `outer`.
  static CppScope qualified(const CppScope& outer);

  /// A name that nothing visible has, as close to what is wanted as can be.
  std::string claim(std::string_view wanted);
  /// Whether this scope or a related one has given out the name.
  bool has_claimed(const std::string& name) const { return claimed_->contains(name); }

  /// The code, with directives around it that suspend any macro named like something that was
  /// claimed in this scope or in a related one.
  CppText without_macros(const CppText& code) const;

 private:
  bool has(const std::string& name) const {
    return taken_.contains(name) || (outer_ != nullptr && outer_->has(name));
  }
  std::string spelled(std::string_view wanted) const;

  const CppScope* outer_ = nullptr;
  const CppReserved* reserved_ = nullptr;
  std::set<std::string> taken_;
  /// Shared by the outermost scope and all that are inside it.
  std::shared_ptr<std::set<std::string>> claimed_ = std::make_shared<std::set<std::string>>();
};

}  // namespace parley
