// SPDX-License-Identifier: Apache-2.0
//
// Tree to protocols: merges bases, looks names up, gives every expression a type, finds out where
// each rule runs and in which order, and says what is wrong with all of it in one run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lang/properties/front/syntax.h"
#include "apps/lang/properties/ir.h"

namespace parley::properties {

/// How strict to be, and what is known of the deployment.
struct Options {
  /// Accepts Figure 7 of the paper as printed: a callback of nearly that name is meant.
  bool paper = false;
  bool joins = true;  ///< Components may join while others run.
  /// The topology may fold a contribution more than once.
  bool folds_repeatedly = false;
};

/// Something that the source declares, for editors.
struct Symbol {
  enum class Kind : std::uint8_t { Protocol, Property, Callback, Upcall, Local };
  Kind kind = Kind::Local;
  std::string name{};
  std::string description{};  ///< Its declaration in one line.
  SourceSpan span{};          ///< Of its name where it is declared.
};

struct SymbolUse {
  SourceSpan span{};
  std::uint32_t symbol = 0;
  friend auto operator<=>(const SymbolUse&, const SymbolUse&) = default;
};

struct SymbolTable {
  std::vector<Symbol> symbols{};
  std::vector<SymbolUse> uses{};  ///< Declarations are uses of themselves.
};

struct Analysis {
  Unit unit{};  ///< Of use only if there were no errors.
  SymbolTable symbols{};
};

/// More than any protocol has, and few enough for algorithms that compare them with each other.
inline constexpr std::size_t rules_max = 1'000;
inline constexpr std::size_t declared_max = 250;
/// What all protocols of a source have together, with what they inherit.
inline constexpr std::size_t items_max = 20'000;

Analysis analyze(const syntax::Unit& source, const Options& options, Diagnostics& diagnostics);

/// A type as a protocol writes it.
std::string type_text(const Type& type);
/// `int Last`, `intset Push[address]`
std::string declaration_text(const Property& property);
/// As ProtocolMethod names it.
const char* interface_type(const Type& type);

// Names that the language gives a meaning, where nothing is declared with them.
const std::vector<std::string>& builtin_types();
const std::vector<std::string>& builtin_functions();
const std::vector<std::string>& builtin_values();
const std::vector<std::string>& builtin_attributes();

}  // namespace parley::properties
