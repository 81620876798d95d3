// SPDX-License-Identifier: Apache-2.0
//
// Tree to program: looks names up, gives every expression a type, and says what is wrong
// with all of it in one run. Each fault is reported once; what follows from it is not.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lang/mommie/front/syntax.h"
#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

/// Something that the source declares, for editors.
struct Symbol {
  enum class Kind : std::uint8_t {
    Program,
    Constant,
    Type,
    Value,  ///< Of an enumeration.
    Record,
    Field,
    Role,
    Variable,
    Timer,
    Function,
    Input,
    Output,
    Transition,
    Definition,
    Property,
    Test,
    Local,
    Procedure,
  };
  Kind kind = Kind::Local;
  std::string name{};
  std::string description{};       ///< Its declaration in one line.
  SourceSpan span{};               ///< Of its name where it is declared.
  std::uint32_t role = nowhere;    ///< Inside which it is declared.
  std::uint32_t record = nowhere;  ///< Whose field it is.
  Type type{};                     ///< Of what has a value.
};

struct SymbolUse {
  SourceSpan span{};
  std::uint32_t symbol = 0;
};

struct SymbolTable {
  std::vector<Symbol> symbols{};
  std::vector<SymbolUse> uses{};  ///< Declarations are uses of themselves.
};

struct Analysis {
  Program program{};  ///< Of use only if there were no errors.
  SymbolTable symbols{};
};

Analysis analyze(const syntax::Program& source, Diagnostics& diagnostics);

/// A type as the program writes it.
std::string type_text(const Program& program, const Type& type);

/// Names that the language gives a meaning, and no declaration may take.
const std::vector<std::string>& builtin_types();
const std::vector<std::string>& builtin_functions();
/// Built-in functions that a declaration of the same name hides.
const std::vector<std::string>& contextual_functions();

}  // namespace parley::mommie
