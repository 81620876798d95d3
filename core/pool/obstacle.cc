// SPDX-License-Identifier: Apache-2.0
#include "core/pool/obstacle.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/pool/role_machine.h"

namespace parley {

const Fact* RoleMachine::fact_of(StatementType type, std::uint64_t record) const {
  for (const FactId id : known_.facts()) {
    const Fact& fact = known_.fact(id);
    if (fact.type == type && fingerprint(fact.bytes) == record) return &fact;
  }
  return nullptr;
}

/// The match of the clause's pattern that has this record and all these issuers.
std::variant<MatchId, Obstacle::Kind> RoleMachine::match_of(
    std::uint16_t pattern, const FiredDetail::Clause& clause) const {
  const Fact* fact = fact_of(tables_->shape.patterns[pattern].type, clause.record);
  if (fact == nullptr) return Obstacle::Kind::Unsaid;
  Obstacle::Kind kind = Obstacle::Kind::Unfit;
  for (const MatchId match : fact->matches) {
    if (known_.match(match).pattern != pattern) continue;
    if (known_.match(match).match.issuers.includes(clause.issuers)) return match;
    kind = Obstacle::Kind::Unvouched;
  }
  return kind;
}

Obstacle RoleMachine::obstacle(std::uint16_t transition, const FiredDetail& detail) const {
  const TransitionShape& shape = tables_->shape.transitions[transition];
  const bool has_event = shape.trigger != TriggerKind::Statements;
  BindingIds binding{transition, {}};
  if (detail.clauses.size() != shape.patterns.size()) return {Obstacle::Kind::Unfit};
  if (has_event) {
    const auto waits = std::find_if(events_.begin(), events_.end(), [&](const Event& event) {
      return takes(transition, event) &&
             fingerprint(event.arguments) == detail.clauses.front().record;
    });
    if (waits == events_.end()) return {Obstacle::Kind::NoEvent};
    binding.parts.push_back(waits->match);
  }
  for (std::size_t i = binding.parts.size(); i < detail.clauses.size(); ++i) {
    const auto found = match_of(shape.patterns[i], detail.clauses[i]);
    if (const auto* kind = std::get_if<Obstacle::Kind>(&found)) return {*kind, i};
    binding.parts.push_back(std::get<MatchId>(found));
  }
  const auto is_among = [&](const std::vector<BindingIds>& bindings) {
    return std::find(bindings.begin(), bindings.end(), binding) != bindings.end();
  };
  if (is_among(agenda_.all(known_))) return {Obstacle::Kind::Disabled};
  // What could be completed, and waits no more, has fired.
  const MatchId newest = *std::max_element(
      binding.parts.begin(), binding.parts.end(), [&](MatchId left, MatchId right) {
        return known_.match(left).since < known_.match(right).since;
      });
  std::vector<BindingIds> complete;
  if (!has_event) known_.complete(*role_, newest, complete);
  return {is_among(complete) ? Obstacle::Kind::Fired : Obstacle::Kind::Unfit};
}

}  // namespace parley
