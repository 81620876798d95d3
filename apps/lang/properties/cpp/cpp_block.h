// SPDX-License-Identifier: Apache-2.0
//
// Expressions as C++ inside of a function. Any value may be undefined, so whatever an expression
// reads is looked at first; what is left is an expression over values that are there:
//
//   if (!Last || !Next) return false;
//   ... *Last + *Next ...
//
// What has an effect stands on a line of its own, in the order in which it is evaluated.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/properties/cpp/cpp_names.h"

namespace parley::properties {

/// A part of an expression, and how tightly it holds together.
struct CppPhrase {
  enum class Strength : std::uint8_t { Logic, Comparison, Operator, Prefix, Atom };
  std::string text{};
  Strength strength = Strength::Atom;
  std::string pointer{};  ///< The text is `*pointer`.

  std::string within(Strength least) const;
  /// `Last->size()`, `(a | b).size()`
  std::string member(const std::string& name) const;
};

/// How slots are called, and which of them may be undefined.
struct CppSlots {
  std::vector<std::string> names{};
  std::set<std::uint32_t> optional{};
};

/// Whether the property surely has a value where a component begins.
bool begins_defined(const Property& property);

class CppBlock {
 public:
  /// What is done where a value is undefined.
  enum class Otherwise : std::uint8_t {
    ReturnFalse,
    ReturnNothing,
    Continue,  ///< With the next value of a loop.
    Skip,      ///< What needs the value stands inside of an `if`.
  };
  /// `at_components`: the function runs nowhere else.
  CppBlock(const Protocol& protocol, const CppNames& names, const CppSlots& slots, CppScope& scope,
           Otherwise otherwise, bool at_components)
      : protocol_(protocol),
        names_(names),
        slots_(slots),
        scope_(&scope),
        otherwise_(otherwise),
        at_components_(at_components) {}

  /// Which elements the rule may take of what is offered with [erase]; null: all.
  void set_takes(const Expr* takes) { takes_ = takes; }

  /// What was written so far. Effect: of Skip, the block ends here.
  CppText take();
  void line(std::string text);
  void open(std::string head);
  void close(std::string end = "}");
  void next_branch();
  void append(const CppText& text);

  /// A value that is there.
  CppPhrase value(const Expr& expression);
  /// The same where C++ finds out the type.
  std::string typed(const Expr& expression);
  /// Of a table's entry: `x`, or `{x, y}`.
  std::string key(const std::vector<Expr>& indexes, std::size_t first = 0);
  /// Calls `finish` with the value, in each branch of a conditional expression.
  void branches(const Expr& expression, const std::function<void(std::string)>& finish);
  /// The name of a std::optional.
  std::string optional(const Expr& expression, const Type& type);

 private:
  void require(const std::string& holds, const std::string& fails);
  void require(const std::string& name) { require(name, '!' + name); }
  void flush();
  std::string exit() const;
  /// Effect: a local constant that is what the text says.
  std::string local(std::string_view wanted, const std::string& type, const std::string& text);

  CppPhrase property(const Expr& expression);
  CppPhrase flow(const Expr& expression);
  CppPhrase taken(const Expr& expression);
  CppPhrase entry(const std::string& table, const std::vector<Expr>& indexes, std::size_t first);
  CppPhrase defined(const std::string& name);
  CppPhrase surrounding(const Expr& expression) const;
  CppPhrase ask(const Expr& expression);
  CppPhrase delayed(const Expr& expression);
  CppPhrase members(const Expr& expression);
  CppPhrase unary(const Expr& expression);
  CppPhrase binary(const Expr& expression);

  const Protocol& protocol_;
  const CppNames& names_;
  const CppSlots& slots_;
  CppScope* scope_;
  Otherwise otherwise_;
  bool at_components_;
  const Expr* takes_ = nullptr;
  CppText out_{};
  std::vector<std::pair<std::string, std::string>>
      pending_{};                  ///< What must hold, and its opposite.
  std::set<std::string> known_{};  ///< What holds already.
  std::size_t opened_ = 0;
};

}  // namespace parley::properties
