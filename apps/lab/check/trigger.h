// SPDX-License-Identifier: Apache-2.0
//
// What a transition waits for, in an order in which it can be decided: conditions of the state
// first, then clause after clause, each condition as soon as all that it speaks of is bound.
#pragma once

#include <functional>
#include <vector>

#include "apps/lab/check/state_view.h"

namespace parley::mommie::check {

class Trigger {
 public:
  /// The program stays in place.
  explicit Trigger(const Transition& transition);

  const Transition& transition() const { return *transition_; }
  /// The record that the first clause to be matched waits for, if any single issuer can say it:
  /// the bindings of different issuers can be looked for one by one.
  const Pattern* first_single() const {
    return parts_.empty() || parts_.front().pattern.merges() ? nullptr : &parts_.front().pattern;
  }

  /// Calls `visit` for every way in which all conditions hold, with the slots bound. Only those
  /// of first_single() whose issuer is `issuer`, if there is one. Precondition: the evaluator is
  /// in the transition's frame, with the values of its INPUT.
  void for_each_binding(Evaluator& evaluator, MemberView& view, std::optional<std::uint32_t> issuer,
                        const std::function<void()>& visit) const;

  /// What `fired` keeps: by clause, record and issuer, or what a quorum agrees on. Precondition:
  /// the slots are bound.
  Value identity(Evaluator& evaluator) const;

 private:
  struct Part {
    /// Its constraints are all that can be decided of a single statement.
    Pattern pattern;
    Pattern unconstrained{};
    std::vector<Expr> then{};  ///< Conditions on a whole quorum.
  };
  struct Search {
    Evaluator& evaluator;
    MemberView& view;
    std::optional<std::uint32_t> issuer;
    const std::function<void()>& visit;
  };

  void go_on(std::size_t part, const Search& search) const;

  const Transition* transition_;
  std::vector<Expr> first_;  ///< Conditions over the state and the values of an INPUT.
  std::vector<Part> parts_;
};

}  // namespace parley::mommie::check
