// SPDX-License-Identifier: Apache-2.0
//
// What the lemma search may say about a program, as source text. A topic is one or two things, such
// as a node, a statement or a member of a node's set, together with conditions on them. A guess is
// `FORALL binders : guard => a OR b OR c`, where a, b and c are conditions or their opposites.
#pragma once

#include "apps/lang/mommie/ir.h"

namespace parley::mommie::prover {

/// Of one topic. They are compiled together, and a program has at most 1,000 patterns.
inline constexpr std::size_t conditions_max = 512;

struct Condition {
  std::string text;
  std::string opposite;
  /// Of two guesses, the search prefers the one with the lower costs.
  int cost = 0;
  int opposite_cost = 0;
  /// Such conditions often hold by accident, so the search tries guesses without them first.
  bool is_remote = false;
  bool is_opposite_remote = is_remote;
};

struct Topic {
  std::string binders;
  std::string guard;  ///< May be empty. The conditions are defined only where it holds.
  std::vector<Condition> conditions{};
  bool is_pair = false;
};

/// Some conditions may not compile, for example because a field hides a constant.
std::vector<Topic> topics_of(const Program& program, bool has_byzantine);

/// `wanted`, with a suffix if the program declares that name.
std::string unused_name(const Program& program, std::string wanted);

}  // namespace parley::mommie::prover
