// SPDX-License-Identifier: Apache-2.0
//
// What limits the delivery of statements: FORGET, UNTIL and faulty issuers. The checker has the
// same rules in apps/lab/check/forgetting.h and apps/lab/check/fairness.h.
//
//   forgotten     <<node, type, first parts of the key, bound, durable>>
//   publications  <<site, statement, captured values...>>
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

void TlaWriter::forget(const Statement& statement, Place& place) {
  const Expr& issuers = statement.patterns.front().issuers;
  for (const Expr& value : statement.values) must_have_value(value, place);
  must_have_value(issuers, place);
  if (!needs_.shape.forgotten[statement.index]) return;
  const Record& record = program_.records[statement.index];
  Terms key = expressions(statement.values, place);
  const Term below = key.back();
  key.pop_back();
  const auto bound = [&] {
    return tuple({place.self, '"' + tla_field(record.name) + '"', tuple(key), below,
                  place.durable ? "TRUE" : "FALSE"});
  };
  Additions& bounds = place.changes->logged["forgotten"];
  if (record.key.front() != nowhere) return bounds.members.push_back(bound());
  const Term named = expression(issuers, place);
  if (issuers.type.kind == TypeKind::Principal) {
    key.insert(key.begin(), named);
    return bounds.members.push_back(bound());
  }
  const std::string issuer = bind("issuer", place);
  key.insert(key.begin(), issuer);
  bounds.sets.push_back(image(bound(), {{issuer, named}}));
}

/// Whether `self` has forgotten the statement `said`, according to the set `bounds`.
Term TlaWriter::is_forgotten(std::uint32_t number, const Term& said, const Term& bounds) {
  const Record& record = program_.records[number];
  Terms key;
  for (const std::uint32_t part : record.key) {
    key.push_back(part == nowhere
                      ? field(said, "issuer")
                      : field(field(said, "record"), tla_field(record.fields[part].name)));
  }
  const Term last = key.back();
  key.pop_back();
  return call(uses("IsForgotten"),
              {bounds, "self", '"' + tla_field(record.name) + '"', tuple(key), last});
}

/// The statements of the set that `self` would still accept.
Term TlaWriter::unforgotten(std::uint32_t number, const Term& statements, Place& place) {
  if (!needs_.shape.forgotten[number]) return statements;
  const std::string said = bind("said", place);
  return filtered(said, statements, negated(is_forgotten(number, said, "forgotten")));
}

/// The changes of `known`: what the node publishes to itself, and then what it forgets.
NamedTerms TlaWriter::known_changes(const Transition& transition,
                                    const std::map<std::uint32_t, Term>& published, Place& place) {
  std::map<std::uint32_t, Term> changed;
  for (const auto& [number, all] : published) {
    const Term own = unforgotten(number, call(uses("For"), {"self", all}), place);
    changed[number] = infix("@", "\\cup", own);
  }
  std::set<std::uint32_t> dropped;
  for_each_statement(transition.body, [&](const Statement& statement) {
    if (statement.kind != StatementKind::Forget) return;
    if (needs_.shape.watched[statement.index]) dropped.insert(statement.index);
  });
  for (const std::uint32_t number : dropped) {
    Term& all = changed.try_emplace(number, "@").first->second;
    const std::string said = bind("said", place);
    all = call(uses("Retained"), {all, lambda(said, is_forgotten(number, said, "forgotten'"))});
  }
  NamedTerms changes;
  for (const auto& [number, value] : changed) {
    changes.emplace_back("![self]." + tla_field(program_.records[number].name), value);
  }
  return changes;
}

void TlaWriter::note_publication(const Statement& statement, const Term& said, Place& place) {
  const std::optional<std::uint32_t> site = needs_.shape.site_of(statement);
  if (!site) return;
  Terms entry = expressions(needs_.shape.sites[*site].captured, place);
  entry.insert(entry.begin(), {std::to_string(*site), said});
  place.changes->logged["publications"].members.push_back(tuple(entry));
}

std::string TlaWriter::publication_ends() {
  Terms any;
  for (std::size_t number = 0; number < needs_.shape.sites.size(); ++number) {
    const PublishSite& site = needs_.shape.sites[number];
    if (!site.until) continue;
    Place place;
    place.role = site.role;
    place.names = {"event"};
    for (const Slot& slot : site.frame) place.slots.emplace_back(bind(slot.name, place));
    place.self = field(applied("event", "2"), "issuer");
    place.ignores_known = true;
    for (std::size_t i = 0; i < site.captured.size(); ++i) {
      place.slots[site.first_captured() + i] = applied("event", std::to_string(3 + i));
    }
    any.push_back(conjunction(
        {infix(applied("event", "1"), "=", std::to_string(number)), exists(*site.until, place)}));
  }
  if (any.empty()) return {};
  return "\\* The statements that a publication's UNTIL waits for exist, so it may have ended.\n" +
         defined("MayHaveEnded(event)", bullets(any, "\\/ ")) + "\n";
}

/// The conditions under which the statement `said` of this type is certain to reach `self`.
Terms TlaWriter::certain_to_arrive(std::uint32_t number) {
  Terms all;
  if (needs_.lies || needs_.stops) all.push_back(infix("said.issuer", "\\notin", faulty()));
  if (needs_.lost[number]) all.push_back(infix(field("Budget", "crashes"), "=", "0"));
  if (needs_.shape.forgotten[number]) {
    all.push_back(negated(is_forgotten(number, "said", "forgotten")));
  }
  Terms sites;
  for (std::size_t site = 0; site < needs_.shape.sites.size(); ++site) {
    if (needs_.shape.sites[site].statement->index == number)
      sites.emplace_back(std::to_string(site));
  }
  if (sites.empty()) return all;
  const Term goes_on =
      conjunction({infix("event[1]", "\\in", set(sites)), infix("event[2]", "=", "said"),
                   negated(call("MayHaveEnded", {"event"}))});
  all.push_back(infix(infix("said.issuer", "=", "self"), "\\/",
                      quantified("\\E", {{"event", "publications"}}, goes_on)));
  return all;
}

Term TlaWriter::faulty() const {
  Terms all;
  if (needs_.lies) all.emplace_back("byzantine");
  if (needs_.stops) all.emplace_back("stopping");
  return united(all);
}

/// What is sure to arrive, for the fairness of those who wait for it.
std::string TlaWriter::sincere() {
  NamedTerms types;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (!needs_.said[number]) continue;
    const std::string type = tla_field(program_.records[number].name);
    const Terms conditions = certain_to_arrive(number);
    const Term all = field("pool", type);
    const Term direct = conditions.empty() ? all : filtered("said", all, conjunction(conditions));
    const Term shown = certainly_shown(number);
    types.emplace_back(type, shown.op == "{}" ? direct : infix(direct, "\\cup", shown));
  }
  return publication_ends() +
         "\\* The statements that are certain to reach a node. A statement need not arrive if its\n"
         "\\* issuer is faulty, if a crash may lose it, or after its FORGET or UNTIL.\n" +
         defined("Sincere(self)", record(types)) + "\n";
}

}  // namespace parley::mommie
