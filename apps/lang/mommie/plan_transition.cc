// SPDX-License-Identifier: Apache-2.0
//
// Where each condition of a trigger goes, and in which order its clauses are joined.
#include "apps/lang/mommie/plan_transition.h"

#include <algorithm>
#include <map>
#include <utility>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

using Clauses = std::set<std::uint16_t>;

/// Whether the expression looks at more of the pattern's record than the fields on which all
/// members of its groups agree.
bool reads_any(const Expr& expression, const Pattern& pattern) {
  if (pattern.any_fields.empty()) return false;
  const auto is_record = [&](const Expr& part) {
    return part.op == Op::Local && part.index == pattern.record_slot;
  };
  int others = 0;  // Uses of the record, less those of one field that is not ANY.
  for_each_expression(expression, [&](const Expr& part) {
    if (is_record(part)) ++others;
    if (part.op == Op::Field && is_record(part.operands[0]) &&
        !std::binary_search(pattern.any_fields.begin(), pattern.any_fields.end(), part.index)) {
      --others;
    }
  });
  return others != 0;
}

class TransitionPlanner {
 public:
  TransitionPlanner(const Transition& transition, const UsesOf& uses_of, RolePlan& plan)
      : transition_(transition), uses_of_(uses_of), plan_(plan) {}

  void run() {
    result_.transition = &transition_;
    result_.has_event = transition_.trigger != TriggerForm::Statements;
    if (result_.has_event) result_.patterns.push_back(RolePlan::no_pattern);
    for (const std::uint32_t slot : transition_.parameters) clause_of_[slot] = 0;
    for (const Pattern& clause : transition_.clauses) add_clause(clause);
    for (const Pattern& clause : transition_.clauses) place_all(clause);
    for (const Expr& guard : transition_.guards) place(guard);
    join();
    for (const Condition& condition : conditions_) {
      if (!condition.covered) result_.open.push_back(condition.expression);
    }
    look_at_state();
    plan_.transitions.push_back(std::move(result_));
  }

 private:
  struct Side {
    Expr expression;
    Uses uses;
    Clauses clauses;
  };
  struct Condition {
    Expr expression;
    std::vector<Side> sides;  ///< Two, where it can join clauses.
    std::size_t joined = 0;   ///< By how many of the ways to begin.
    bool covered = false;
  };

  void add_clause(const Pattern& clause) {
    const auto number = static_cast<std::uint16_t>(result_.patterns.size());
    clause_of_[clause.issuers_slot] = clause_of_[clause.record_slot] = number;
    const auto pattern = static_cast<std::uint16_t>(plan_.patterns.size());
    result_.patterns.push_back(pattern);
    plan_.numbers[clause.number] = pattern;
    plan_.patterns.push_back(plan_pattern(clause, transition_.frame, uses_of_));
    plan_.lookups.emplace_back();
  }
  const PatternPlan& pattern_of(std::uint16_t clause) const {
    return plan_.patterns[result_.patterns[clause]];
  }
  bool is_event(std::uint16_t clause) const { return result_.has_event && clause == 0; }

  Clauses clauses_of(const Uses& uses) const {
    Clauses clauses;
    for (const std::uint32_t slot : uses.slots) {
      if (const auto found = clause_of_.find(slot); found != clause_of_.end()) {
        clauses.insert(found->second);
      }
    }
    return clauses;
  }

  /// Whether the value is the same for as long as the matches exist: a quorum grows.
  bool is_steady(const Uses& uses) const {
    return std::all_of(transition_.clauses.begin(), transition_.clauses.end(),
                       [&](const Pattern& clause) {
                         return !clause.merges() || !uses.slots.contains(clause.issuers_slot);
                       });
  }

  void place_all(const Pattern& clause) {
    const std::uint16_t number = clause_of_.at(clause.record_slot);
    bool depends = clause.merges() && !pattern_of(number).fixed_issuers;
    for (const Expr& constraint : clause.constraints) {
      if (is_own(uses_of_(constraint), clause)) {
        plan_.patterns[result_.patterns[number]].admits.push_back(constraint);
      } else if (clause.merges() && reads_any(constraint, clause)) {
        depends = true;
      } else {
        place(constraint);
      }
    }
    if (depends) {
      result_.quorums.push_back(number);
      plan_lookup(clause, transition_.frame, false, uses_of_, plan_);
    } else if (!pattern_of(number).fixed_issuers) {
      place_issuers(clause);
    }
  }

  void place(const Expr& condition) {
    const Uses uses = uses_of_(condition);
    const Clauses clauses = clauses_of(uses);
    const bool steady = is_steady(uses);
    if (steady && uses.fixed() && clauses.size() == 1 && !is_event(*clauses.begin())) {
      plan_.patterns[result_.patterns[*clauses.begin()]].admits.push_back(condition);
      return;
    }
    Condition open{.expression = condition};
    if (condition.op == Op::Equal && steady) {
      for (const Expr& side : condition.operands) {
        Uses side_uses = uses_of_(side);
        Clauses side_clauses = clauses_of(side_uses);
        open.sides.push_back({side, std::move(side_uses), std::move(side_clauses)});
      }
      if (waits(open.sides[0], open.sides[1]) || waits(open.sides[1], open.sides[0])) return;
      if (!uses.fixed()) open.sides.clear();
    }
    conditions_.push_back(std::move(open));
  }

  /// Effect: if one side is over the clauses and the other over variables, the transition
  /// waits for them to be equal. An event does not wait.
  bool waits(const Side& clauses, const Side& state) {
    const bool fits = !result_.has_event && clauses.uses.fixed() && !clauses.clauses.empty() &&
                      state.clauses.empty() && state.uses.known.empty() &&
                      state.uses.variables != 0;
    if (!fits) return false;
    result_.waiting.push_back(key_part(clauses.expression));
    result_.current.push_back(key_part(state.expression));
    result_.reads |= state.uses.variables;
    return true;
  }

  void place_issuers(const Pattern& clause) {
    const bool one = clause.form == IssuerForm::Principal;
    Expr condition{.op = one ? Op::Equal : Op::In,
                   .type = {.kind = TypeKind::Bool},
                   .span = clause.issuers.span};
    condition.operands = {issuer_of(clause, transition_.frame), clause.issuers};
    place(condition);
  }

  /// An equality that looks `clause` up once those in `bound` are: the side that is sought.
  static const Side* sought(const Condition& condition, std::uint16_t clause,
                            const Clauses& bound) {
    for (std::size_t own = 0; own < condition.sides.size(); ++own) {
      const Side& other = condition.sides[1 - own];
      if (condition.sides[own].clauses == Clauses{clause} && !other.clauses.empty() &&
          std::includes(bound.begin(), bound.end(), other.clauses.begin(), other.clauses.end())) {
        return &other;
      }
    }
    return nullptr;
  }

  void join() {
    const std::size_t starts = result_.has_event ? 1 : result_.patterns.size();
    for (std::uint16_t start = 0; start < starts; ++start) {
      result_.joins.emplace_back();
      Clauses bound{start};
      while (bound.size() < result_.patterns.size()) {
        const std::uint16_t next = next_clause(bound);
        result_.joins.back().push_back(join_clause(next, bound));
        bound.insert(next);
      }
    }
    for (Condition& condition : conditions_) condition.covered = condition.joined == starts;
  }

  /// The one that most equalities look up; of equals the first.
  std::uint16_t next_clause(const Clauses& bound) const {
    std::uint16_t best = 0;
    std::ptrdiff_t most = -1;
    for (std::uint16_t clause = 0; clause < result_.patterns.size(); ++clause) {
      if (bound.contains(clause)) continue;
      const std::ptrdiff_t equalities = std::count_if(
          conditions_.begin(), conditions_.end(),
          [&](const Condition& condition) { return sought(condition, clause, bound) != nullptr; });
      if (equalities > most) {
        best = clause;
        most = equalities;
      }
    }
    return best;
  }

  JoinPlan join_clause(std::uint16_t clause, const Clauses& bound) {
    JoinPlan step{.clause = clause};
    IndexPlan index{.pattern = result_.patterns[clause]};
    std::vector<const Side*> key;
    for (Condition& condition : conditions_) {
      const Side* other = sought(condition, clause, bound);
      if (other == nullptr) continue;
      ++condition.joined;
      const Side* own = &condition.sides[other == &condition.sides[0] ? 1 : 0];
      key.push_back(own);
      index.key.push_back(key_part(own->expression));
      step.lookup.sought.push_back(key_part(other->expression));
    }
    const auto [place, fresh] = indexes_.try_emplace(
        {clause, std::move(key)}, static_cast<std::uint16_t>(plan_.indexes.size()));
    if (fresh) plan_.indexes.push_back(std::move(index));
    step.lookup.index = place->second;
    return step;
  }

  void look_at_state() {
    Uses uses;
    for (const Expr& condition : result_.open) uses |= uses_of_(condition);
    for (const Unless& unless : transition_.unless) uses |= uses_of_(unless.pattern);
    for (const std::uint16_t clause : result_.quorums)
      uses |= uses_of_(*pattern_of(clause).pattern);
    result_.reads |= uses.variables;
    std::set<std::uint16_t> watches;
    for (const std::uint32_t known : uses.known) watches.insert(plan_.numbers[known]);
    // A firing that changed nothing is repeated when its body would see other statements.
    for_each_expression(transition_, [&](const Expr& part) {
      const bool may_ask = !part.patterns.empty() || part.op == Op::Definition;
      if (transition_.trigger != TriggerForm::Condition || !may_ask) return;
      for (const std::uint32_t known : uses_of_(part).known) watches.insert(plan_.numbers[known]);
    });
    for (const Unless& unless : transition_.unless) {
      // A FORGET can make the pattern absent again.
      if (plan_.forgets[unless.pattern.record]) watches.insert(plan_.number_of(unless.pattern));
    }
    for (const std::uint16_t clause : result_.quorums) {
      watches.insert(plan_.number_of(*pattern_of(clause).pattern));
    }
    for (std::uint16_t clause = result_.has_event ? 1 : 0; clause < result_.patterns.size();
         ++clause) {
      const PatternPlan& planned = pattern_of(clause);
      if (planned.merges && uses.slots.contains(planned.pattern->issuers_slot)) {
        watches.insert(result_.patterns[clause]);
      }
    }
    result_.watches.assign(watches.begin(), watches.end());
  }

  const Transition& transition_;
  const UsesOf& uses_of_;
  RolePlan& plan_;
  TransitionPlan result_;
  std::map<std::uint32_t, std::uint16_t> clause_of_;  ///< By slot.
  std::vector<Condition> conditions_;
  std::map<std::pair<std::uint16_t, std::vector<const Side*>>, std::uint16_t> indexes_;
};

}  // namespace

void plan_transition(const Transition& transition, const UsesOf& uses_of, RolePlan& plan) {
  TransitionPlanner{transition, uses_of, plan}.run();
}

}  // namespace parley::mommie
