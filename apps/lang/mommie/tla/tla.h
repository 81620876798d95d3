// SPDX-License-Identifier: Apache-2.0
//
// A program as a specification in TLA+, for people and for TLC. What it says is decided by
// docs/protocols/mommie-model.md.
//
//   Name.tla            the program: one action per transition, in plain TLA+
//   Name_test.tla .cfg  an instance for TLC, for each TEST
//   Name_test_live.cfg  the same with fairness, for LEADSTO
//   Name_test_way.tla .cfg  the steps of a counterexample, for TLC to take again
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/mommie/ir.h"
#include "apps/lang/tla/tla_words.h"

namespace parley::mommie {

using TlaFile = tla::File;

/// A counterexample, as `parley check --emit-test` writes it.
struct TlaWay {
  std::string test{};
  std::string violates{};  ///< A property; empty: in the last step something has no value.
  std::vector<std::string> faulty{};
  std::vector<std::string> stopped{};
  std::vector<std::string> steps{};  ///< `a Node.Say on say("x")`
};

/// Precondition: the program has no errors. `source` is what comments call its file. `way`: of
/// this program, if it is not null.
std::vector<TlaFile> to_tla(const Program& program, std::string_view source,
                            const TlaWay* way = nullptr);

/// The definitions and properties of a program without transitions, as a module for another one to
/// instantiate. Its parameters are `InOrder`, `happened`, the constants, and a variable for each
/// role that has VARs. The lists hold the module's names, in the program's order.
struct TlaLibrary {
  TlaFile file{};
  std::vector<std::string> constants{};
  std::vector<std::string> variables{};  ///< By role.
  std::vector<std::string> definitions{};
  /// An operator for each part of each property. Its parameters are the property's binders.
  std::vector<std::vector<std::string>> properties{};
  std::vector<std::string> events{};  ///< The inputs and then the outputs of each role.
};
TlaLibrary to_tla_library(const Program& program, const std::string& module,
                          std::string_view source);

}  // namespace parley::mommie
