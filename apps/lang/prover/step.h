// SPDX-License-Identifier: Apache-2.0
//
// The steps of a program, each as a guard and the state after it. They allow more than the
// program's model does: a transition may fire again for the same statements, ON START and ON
// RECOVER may fire at any time, and a Byzantine member may publish any record whose proofs exist.
#pragma once

#include "apps/lang/prover/translator.h"

namespace parley::mommie::prover {

struct NamedValue {
  std::string name;
  Type type;
  Symbolic value;
};

struct Step {
  std::string name;
  SourceSpan span{};  ///< Of the transition, if the step is one.
  Term guard = truth(true);
  Term facts = truth(true);  ///< See Translator::facts.
  State after{};
  std::vector<NamedValue> bindings{};
  Obligations obligations{};
};

/// The first step leads to the initial state, whatever the state before it.
inline constexpr std::size_t initial_step = 0;
/// The second step changes nothing that a property can read, like the delivery of a statement.
inline constexpr std::size_t idle_step = 1;

/// Also sets Encoding::members.
std::vector<Step> translate_steps(Encoding& encoding);

}  // namespace parley::mommie::prover
