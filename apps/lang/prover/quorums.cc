// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/quorums.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

Term at_least_one(const Term& count) {
  return either(less(count, number(1)), number(1), count);
}

Axiom about_quorums(const Terms& quorums, const Term& fact, const Term& subject) {
  Axiom axiom{for_all(quorums, fact)};
  add_symbols(subject, axiom.subjects);
  return axiom;
}

}  // namespace

Symbolic Quorums::members(const Term& quorum) const {
  return filtered(universe_.principals(), [&](const Symbolic& who) {
    return symbol("in." + quorum->sort, "Bool", {who.term, quorum});
  });
}

Term Quorums::reaches(const Symbolic& set, const Term& threshold) {
  if (is_true(at_most(threshold, number(1)))) return has_members(set);
  if (universe_.is_small() || !is_constant(threshold) || !is_set_of_principals(set)) {
    return at_most(at_least_one(threshold), counting_.size(set, "the number of issuers"));
  }
  auto found = std::ranges::find(thresholds_, shape_of(threshold),
                                 [](const Threshold& one) { return shape_of(one.count); });
  if (found == thresholds_.end())
    found = thresholds_.insert(found, {threshold, universe_.new_name("Quorum")});
  const Term quorum = variable(found->sort);
  return exists({quorum}, is_within(members(quorum), set));
}

void Quorums::add_group(const Symbolic& set, const std::string& name) {
  if (is_listed(set)) return;
  const Term size = counting_.size(set, "CARD(" + name + ')');
  if (is_constant(size)) groups_.try_emplace(shape_of(size), Group{set, name, size});
}

void Quorums::propose_for(const Group& group, const Symbolic& faulty, std::vector<Proposal>& out) {
  const auto is_faulty = [&](const Symbolic& who) { return has_member(faulty, who); };
  const Term faults =
      counting_.size(filtered(group.set, is_faulty), "the number of faulty members");
  // One principal witnesses the conclusion, or that a quorum is not within the group.
  const auto have = [&](const Terms& quorums, bool is_correct) {
    Terms subjects{has_members(group.set)};
    const Term fact = some_member(universe_.principals(), [&](const Symbolic& who) {
      Terms belongs;
      for (const Term& quorum : quorums) belongs.push_back(has_member(members(quorum), who));
      subjects.push_back(all(belongs));
      const Term is_wanted =
          all({all(belongs), is_correct ? negation(is_faulty(who)) : truth(true)});
      return all({any(belongs), implies(has_member(group.set, who), is_wanted)});
    });
    return about_quorums(quorums, fact, all(subjects));
  };
  for (auto first = thresholds_.begin(); first != thresholds_.end(); ++first) {
    const Term one = variable(first->sort);
    const Term count = at_least_one(first->count);
    const std::string text = "any " + counting_.text_of(first->count) + " members of " + group.name;
    const Term is_reachable = at_most(count, group.size);
    out.push_back({text + " include a correct one", implies(is_reachable, less(faults, count)),
                   have({one}, true)});
    const Term is_inside = is_within(members(one), group.set);
    out.push_back(
        {text + " are all of them", at_most(group.size, count),
         about_quorums({one}, implies(is_inside, is_within(group.set, members(one))), is_inside)});
    for (auto second = first; second != thresholds_.end(); ++second) {
      const Terms both{one, variable(second->sort)};
      const Term overlap =
          arithmetic("-", arithmetic("+", count, at_least_one(second->count)), group.size);
      const Term are_reachable = all({is_reachable, at_most(second->count, group.size)});
      const std::string pair =
          text + " and any " +
          (first == second ? "other such set" : counting_.text_of(second->count));
      out.push_back({pair + " share a correct member",
                     implies(are_reachable, less(faults, overlap)), have(both, true)});
      out.push_back({pair + " share a member", implies(are_reachable, less(number(0), overlap)),
                     have(both, false), true});
    }
  }
}

std::vector<Proposal> Quorums::proposals(const Symbolic& faulty) {
  std::vector<Proposal> out;
  for (const auto& [shape, group] : groups_) propose_for(group, faulty, out);
  for (const Threshold& larger : thresholds_) {
    const Term one = variable(larger.sort);
    const Term is_inhabited = has_members(members(one));
    out.push_back({"", truth(true), about_quorums({one}, is_inhabited, is_inhabited)});
    for (const Threshold& smaller : thresholds_) {
      if (&larger == &smaller) continue;
      const Term other = variable(smaller.sort);
      const Term includes = exists({other}, is_within(members(other), members(one)));
      out.push_back(
          {counting_.text_of(larger.count) + " is at least " + counting_.text_of(smaller.count),
           at_most(smaller.count, larger.count), about_quorums({one}, includes, includes)});
    }
  }
  return out;
}

}  // namespace parley::mommie::prover
