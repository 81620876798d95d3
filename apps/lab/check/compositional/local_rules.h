// SPDX-License-Identifier: Apache-2.0
//
// BOUNDs and step properties for the compositional search (pool_search.h), which needs each of
// their parts to concern a single member. They are evaluated with all other members in their
// initial states. If a part turns out to read two members, the search cannot be used.
#pragma once

#include <string>

#include "apps/lab/check/claims.h"
#include "apps/lab/check/compositional/list_table.h"

namespace parley::mommie::check {

class LocalRules {
 public:
  /// The instance and the claims outlive it.
  LocalRules(const Instance& instance, ClaimTable& claims, const Numbers& initial);

  /// Whether a BOUND excludes this state of the member.
  bool is_beyond(std::uint32_t member, std::uint32_t state);
  /// Whether the step properties hold for this step. Precondition: is_beyond saw `before`.
  bool allows(std::uint32_t member, std::uint32_t before, std::uint32_t after);
  /// Why the answers so far are invalid, or empty.
  const std::string& obstacle() const { return obstacle_; }

 private:
  struct Rule {
    Claim claim;
    SourceSpan span;
  };
  void refuse(const Rule& rule, const char* reason);
  Truth evaluate(Rule& rule, const Numbers& before, const Numbers& after);

  ClaimTable& claims_;
  Numbers initial_;
  std::vector<Rule> bounds_;
  std::vector<Rule> of_steps_;
  std::string obstacle_;
};

}  // namespace parley::mommie::check
