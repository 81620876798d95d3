// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/sums.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

/// These limits keep the axioms small. Leaving a choice out only makes them weaker.
constexpr std::size_t points_max = 6;
constexpr std::size_t offsets_max = 3;

/// Each point has a value for each variable of a family.
using Points = std::vector<Terms>;

const Term& amount_of(const Symbolic& pair) {
  return pair.parts[1].term;
}

/// Several families may list one key, which counts once.
Term listed_total(const Symbolic& map) {
  Term total = number(0);
  Symbolic earlier = set_of({});
  for (const Family& family : map.families) {
    const Symbolic& key = family.member.parts[0];
    const Term counts = all({family.guard, negation(has_member(earlier, key))});
    total = arithmetic("+", either(counts, amount_of(family.member), number(0)), total);
    earlier.families.push_back({{}, family.guard, key});
  }
  return total;
}

void add_point(const Terms& point, std::size_t count_max, Points& points) {
  const auto is_same = [&](const Terms& known) {
    return std::ranges::equal(known, point, [](const Term& one, const Term& other) {
      return one->sort == other->sort && is_true(equal(one, other));
    });
  };
  if (points.size() < count_max && std::ranges::none_of(points, is_same)) points.push_back(point);
}

void add_scalars(const Symbolic& value, Terms& scalars) {
  if (value.term) return scalars.push_back(value.term);
  for (const Symbolic& part : value.parts) add_scalars(part, scalars);
}

/// Visits each operation between a family's only variable and a term over the free variables.
void for_each_use(const Symbolic& map, const Terms& free,
                  const std::function<void(const Term& use, const Term& other)>& visit) {
  const auto is_free = [&](const Term& one) { return std::ranges::contains(free, one); };
  for (const Family& family : map.families) {
    if (family.variables.size() != 1) continue;
    const auto look = [&](const Term& use) {
      if (use->kind != TermKind::Builtin || use->operands.size() != 2) return;
      for (std::size_t side = 0; side < 2; ++side) {
        const Term& other = use->operands[1 - side];
        if (use->operands[side] == family.variables[0] &&
            std::ranges::all_of(free_variables(other), is_free)) {
          visit(use, other);
        }
      }
    };
    for_each_subterm(family.guard, look);
    for_each_subterm(amount_of(family.member), look);
  }
}

/// Where a map may differ from a similar one: its listed keys, and the bounds in its conditions.
Points points_of(const Symbolic& map, const Terms& free) {
  Points points;
  for_each_use(map, free, [&](const Term& use, const Term& other) {
    if (use->is("=") || use->is("<=")) add_point({other}, points_max, points);
  });
  for (const Family& family : map.families) {
    if (!family.variables.empty()) continue;
    Terms point;
    add_scalars(family.member.parts[0], point);
    add_point(point, points_max, points);
  }
  return points;
}

bool is_keyed_by_number(const Symbolic& map) {
  return std::ranges::all_of(map.families, [](const Family& family) {
    const Term& key = family.member.parts[0].term;
    return family.variables.empty() || (family.variables == Terms{key} && key->sort == "Int");
  });
}

/// What the map adds to its key before it reads another map, as TAIL and SUBSEQ do.
Points offsets_of(const Symbolic& map, const Terms& free) {
  Points offsets;
  if (!is_keyed_by_number(map)) return offsets;
  for_each_use(map, free, [&](const Term& use, const Term& other) {
    if (use->is("+")) add_point({other}, offsets_max, offsets);
    if (use->is("-") && use->operands[1] == other)
      add_point({arithmetic("-", number(0), other)}, offsets_max, offsets);
  });
  return offsets;
}

/// The points of both lists, with the offset added to those of the second.
Points merged_points(Points kept, const Points& shifted, const Term& offset) {
  for (Terms point : shifted) {
    if (point.size() == 1 && point[0]->sort == "Int") point[0] = arithmetic("+", point[0], offset);
    add_point(point, 2 * points_max, kept);
  }
  return kept;
}

struct Remainder {
  Symbolic map;
  Term total;
};

/// Takes the listed entries out of the map, and those at the points. No family stays listed.
Remainder without_points(const Symbolic& map, const Term& total, const Points& points) {
  std::vector<Family> taken;
  std::vector<Family> left;
  const auto sort_of = [](const Term& one) { return one->sort; };
  for (const Family& family : map.families) {
    (family.variables.empty() ? taken : left).push_back(family);
    for (const Terms& point : points) {
      if (point.empty() || !std::ranges::equal(point, family.variables, {}, sort_of, sort_of))
        continue;
      Substitution values;
      for (std::size_t i = 0; i < point.size(); ++i) values[family.variables[i]] = point[i];
      taken.push_back({{}, substitute(family.guard, values), substitute(family.member, values)});
    }
  }
  const Symbolic listed = set_of(std::move(taken));
  const Symbolic keys = column(listed, 0);
  const auto stays = [&](const Symbolic& pair) {
    return negation(has_member(keys, pair.parts[0]));
  };
  return {filtered(set_of(std::move(left)), stays), arithmetic("-", total, listed_total(listed))};
}

/// Adds the offset to each key. Precondition: each family's key is its only variable.
Symbolic with_shifted_keys(const Symbolic& map, const Term& offset) {
  std::vector<Family> families = families_of(map);
  for (Family& family : families) {
    const Term& key = family.variables[0];
    const Substitution before{{key, arithmetic("-", key, offset)}};
    family.guard = substitute(family.guard, before);
    family.member.parts[1] = substitute(family.member.parts[1], before);
  }
  return set_of(std::move(families));
}

Term is_nowhere_above(const Symbolic& lower, const Symbolic& upper) {
  const auto are_ordered = [](const Symbolic& low, const Symbolic& high) {
    return all({same(low.parts[0], high.parts[0]), at_most(amount_of(low), amount_of(high))});
  };
  const auto is_covered = [&](const Symbolic& low) {
    return any({at_most(amount_of(low), number(0)),
                some_member(upper, [&](const Symbolic& high) { return are_ordered(low, high); })});
  };
  const auto is_supported = [&](const Symbolic& high) {
    return any({at_most(number(0), amount_of(high)),
                some_member(lower, [&](const Symbolic& low) { return are_ordered(low, high); })});
  };
  return all({every_member(lower, is_covered), every_member(upper, is_supported)});
}

}  // namespace

Term Sums::total(const Symbolic& map, const Type& key, const std::string& text) {
  if (is_listed(map)) return listed_total(map);
  Term result = counting_.approximation("sum", map, text);
  const auto place_of_me = std::ranges::find(result->operands, me_) - result->operands.begin();
  const auto [entry, is_new] =
      sums_.try_emplace(result->name + ' ' + std::to_string(place_of_me), Sum{map, result, key});
  if (is_new) entry->second.facts = facts_about_one(entry->second, text);
  return result;
}

Terms Sums::facts_about(const std::set<std::string>& symbols) {
  Terms facts;
  std::vector<const Sum*> used;
  for (const auto& [name, sum] : sums_) {
    if (!symbols.contains(sum.total->name)) continue;
    facts.insert(facts.end(), sum.facts.begin(), sum.facts.end());
    used.push_back(&sum);
    for (const Sum* other : used) {
      const auto [pair, is_new] = pairs_.try_emplace({other, &sum});
      if (is_new) pair->second = facts_about_two(*other, renamed(sum));
      facts.insert(facts.end(), pair->second.begin(), pair->second.end());
    }
  }
  return facts;
}

Sums::Sum Sums::renamed(const Sum& sum) const {
  Terms variables = sum.total->operands;
  std::erase(variables, me_);
  Substitution renaming;
  rename(variables, renaming);
  return {substitute(sum.map, renaming), substitute(sum.total, renaming), sum.key};
}

Terms Sums::facts_about_one(const Sum& sum, const std::string& text) {
  Terms facts = comparisons(sum, {set_of({}), number(0)}, number(0));
  const auto all_amounts = [&](const std::function<Term(const Term&)>& condition) {
    return every_member(sum.map, [&](const Symbolic& pair) { return condition(amount_of(pair)); });
  };
  facts.push_back(
      closed(implies(all_amounts([](const Term& one) { return at_most(number(0), one); }),
                     all_amounts([&](const Term& one) { return at_most(one, sum.total); }))));
  // The initial state often gives every key the same amount.
  const Term& amount = amount_of(sum.map.families.front().member);
  if (is_constant(amount)) {
    const Term product = arithmetic("*", amount, counting_.size(column(sum.map, 0), text));
    facts.push_back(closed(implies(all_amounts([&](const Term& one) { return equal(one, amount); }),
                                   equal(sum.total, product))));
  }
  return facts;
}

Terms Sums::facts_about_two(const Sum& first, const Sum& second) const {
  if (first.key != second.key || is_true(equal(first.total, second.total))) return {};
  Terms facts = comparisons(first, second, number(0));
  for (const auto& [base, moved] : {std::pair{&first, &second}, std::pair{&second, &first}}) {
    for (const Terms& offset : offsets_of(moved->map, moved->total->operands)) {
      for (const Term& fact : comparisons(*base, *moved, offset[0])) facts.push_back(fact);
    }
  }
  return facts;
}

Terms Sums::comparisons(const Sum& first, const Sum& second, const Term& offset) const {
  const Points ours = points_of(first.map, first.total->operands);
  const Points theirs = points_of(second.map, second.total->operands);
  const Remainder one = without_points(first.map, first.total, merged_points(ours, theirs, offset));
  Remainder other = without_points(second.map, second.total,
                                   merged_points(theirs, ours, arithmetic("-", number(0), offset)));
  if (number_of(offset) != 0) other.map = with_shifted_keys(other.map, offset);
  return {closed(implies(is_nowhere_above(one.map, other.map), at_most(one.total, other.total))),
          closed(implies(is_nowhere_above(other.map, one.map), at_most(other.total, one.total)))};
}

Term Sums::closed(const Term& fact) const {
  Terms variables = free_variables(fact);
  std::erase(variables, me_);
  return for_all(variables, fact);
}

}  // namespace parley::mommie::prover
