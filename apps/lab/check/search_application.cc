// SPDX-License-Identifier: Apache-2.0
//
// What a search does only for an .ado TEST: it goes on after a violation, and decides ENDS.
#include <algorithm>

#include "apps/lab/check/application_steps.h"
#include "apps/lab/check/search_state.h"
#include "apps/lang/ado/model/model.h"

namespace parley::mommie::check {
namespace {

/// After a violation that the TEST does not expect, the search looks for others in so many more
/// states. A wrong program often has infinitely many.
constexpr std::uint64_t states_after_violation = 100'000;

}  // namespace

void Search::tell_passed_violations() {
  const std::optional<Blame> last = blame_;
  for (Blame& blame : std::exchange(passed_, {})) {
    const Property* property = blame.property;
    blame_ = std::move(blame);
    tell_violation();
    std::optional<Violation> violation = std::exchange(report_.violation, std::nullopt);
    PARLEY_ASSERT(violation.has_value());
    std::erase_if(violation->invariants,
                  [&](const FailedInvariant& one) { return one.property != property; });
    violation->is_expected = instance_.application->expects(property->name);
    if (!violation->is_expected && !gives_up_at_) {
      gives_up_at_ = parents_.size() + states_after_violation;
    }
    report_.violations.push_back(*std::move(violation));
  }
  blame_ = last;
}

/// Marks every state from which dependable steps lead to the end. If some are left, the
/// counterexample leads to a cycle that those steps cannot leave.
void Search::check_ends() {
  const Property& ends = instance_.application->ends;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> edges;  // To and from.
  for (std::uint32_t from = 0; from < states_.size(); ++from) {
    steps_.for_each(states_[from], [&](StepNumber number) {
      const Step& step = steps_[number];
      if (!is_dependable(instance_, members_, *states_[from], step)) return;
      edges.emplace_back(states_.insert(&step.state).number, from);
    });
  }
  std::ranges::sort(edges);
  std::vector<bool> marked(states_.size());
  const auto mark_all_that_reach = [&](std::uint32_t goal) {
    marked[goal] = true;
    for (std::vector<std::uint32_t> open{goal}; !open.empty();) {
      const std::uint32_t to = open.back();
      open.pop_back();
      auto edge = std::ranges::lower_bound(edges, std::pair{to, 0U});
      for (; edge != edges.end() && edge->first == to; ++edge) {
        if (!marked[edge->second]) open.push_back(edge->second);
        marked[edge->second] = true;
      }
    }
  };
  Claim has_ended = claims_.whole(ends.parts.front(), ends.frame);
  for (std::uint32_t state = 0; state < states_.size(); ++state) {
    if (!marked[state] && claims_.holds(has_ended, states_[state]) == Truth::Yes) {
      mark_all_that_reach(state);
    }
  }
  // Whatever the last root can reach was marked from that root, and so leads back to it.
  std::optional<std::uint32_t> root;
  for (std::uint32_t state = states_.size(); state-- > 0;) {
    if (marked[state]) continue;
    root = state;
    mark_all_that_reach(state);
  }
  if (!root) return;
  passed_.push_back({Fault::Promise, &ends, way_to(*root)});
  tell_passed_violations();
  Violation& violation = report_.violations.back();
  violation.is_shortest = false;
  violation.described = {{ends.name, endless_clients_text(instance_, members_, *states_[*root])}};
}

}  // namespace parley::mommie::check
