// SPDX-License-Identifier: Apache-2.0
//
// Bindings of several clauses. Each is found once: by the part that came true last, from the
// first of the clauses that this part is in.
#include <limits>

#include "core/pool/known.h"

namespace parley {

struct Known::Completion {
  const Role& role;
  std::uint16_t transition = 0;
  std::uint16_t begun_by = 0;  ///< The clause.
  std::uint64_t newest = 0;    ///< HeldMatch::since of its match: the others are older.
  std::vector<BindingIds>& found;
  std::vector<MatchId> parts{};
  std::vector<Match> matches{};  ///< The same as the role sees them.

  void put(std::uint16_t clause, MatchId id, const Match& match) {
    parts[clause] = id;
    matches[clause] = match;
  }
};

void Known::complete(const Role& role, MatchId newest, std::vector<BindingIds>& bindings) const {
  const HeldMatch& match = matches_[newest];
  for (const RoleTables::Clause& at : tables_->patterns[match.pattern].begins) {
    begin({role, at.transition, at.clause, match.since, bindings}, newest);
  }
}

void Known::complete_event(const Role& role, std::uint16_t transition, MatchId event,
                           std::vector<BindingIds>& bindings) const {
  // Whatever is there was there before, also what came while the event waited.
  constexpr std::uint64_t latest = std::numeric_limits<std::uint64_t>::max();
  begin({role, transition, 0, latest, bindings}, event);
}

void Known::begin(Completion completion, MatchId newest) const {
  const std::size_t clauses = tables_->shape.transitions[completion.transition].patterns.size();
  if (clauses == 1) {
    completion.found.push_back({completion.transition, {newest}});
    return;
  }
  completion.parts.resize(clauses);
  completion.matches.resize(clauses);
  completion.put(completion.begun_by, newest, matches_[newest].match);
  extend(completion, 0);
}

/// Effect: every way to go on from this step on is found.
void Known::extend(Completion& completion, std::size_t step) const {
  const std::vector<JoinStep>& steps =
      tables_->shape.transitions[completion.transition].joins[completion.begun_by];
  if (step == steps.size()) {
    completion.found.push_back({completion.transition, completion.parts});
    return;
  }
  Bytes key;
  completion.role.probe_key(completion.transition, completion.begun_by,
                            static_cast<std::uint16_t>(step), completion.matches, key);
  const auto bucket = indexes_[steps[step].index].find(key);
  if (bucket == indexes_[steps[step].index].end()) return;
  const std::uint16_t clause = steps[step].clause;
  for (const MatchId id : bucket->second) {
    const HeldMatch& match = matches_[id];
    const bool same = match.since == completion.newest && clause > completion.begun_by;
    if (match.since == 0 || (match.since >= completion.newest && !same)) continue;
    completion.put(clause, id, match.match);
    extend(completion, step + 1);
  }
}

}  // namespace parley
