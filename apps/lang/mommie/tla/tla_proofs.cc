// SPDX-License-Identifier: Apache-2.0
//
// Proofs and relayed references: when a record is proved, and which statements a node learns from
// inside of others. The checker has the same rules in MemberView::is_shown and in Fairness.
//
//   audited  <<type, issuer, record, auditors>>
#include "apps/lang/mommie/tla/tla_writer.h"

namespace parley::mommie {

Term TlaWriter::proof_issuers(const ProofType& proof, Place& place) {
  const std::set<std::string> outer = std::exchange(outer_names_, place.names);
  const Term issuers = alone(proof.issuers);
  outer_names_ = outer;
  return proof.issuers.type.kind == TypeKind::Principal ? set({issuers}) : issuers;
}

std::string TlaWriter::proofs() {
  std::string text;
  for (std::uint32_t number = 0; number < program_.proofs.size(); ++number) {
    const ProofType& proof = program_.proofs[number];
    Place place;
    place.names = {"record", "issuers"};
    const Term counted = infix("issuers", "\\cap", proof_issuers(proof, place));
    Terms conditions{infix(counted, "#", set({}))};
    const std::set<std::string> outer = std::exchange(outer_names_, place.names);
    if (proof.form == IssuerForm::Quorum) {
      conditions.push_back(infix(call("Cardinality", {counted}), ">=", alone(proof.count)));
    } else if (proof.form == IssuerForm::Weight) {
      const Term weight = call(uses("Sum"), {counted, names_.constants[proof.weights]});
      conditions.push_back(infix(weight, ">", alone(proof.count)));
    } else if (proof.issuer_field != nowhere) {
      const Slot& issuer = program_.records[proof.record].fields[proof.issuer_field];
      conditions = {infix(field("record", tla_field(issuer.name)), "\\in", counted)};
    }
    outer_names_ = outer;
    text += "\\* These issuers of the record are enough for a " + tla_comment(proof.text) + ".\n";
    text += defined(names_.proofs[number] + "(record, issuers)", conjunction(conditions)) + '\n';
  }
  return text;
}

Term TlaWriter::is_proved(std::uint32_t proof, const Term& record, const Term& statements) {
  const std::string type = tla_field(program_.records[program_.proofs[proof].record].name);
  const Term issuers = call(uses("Vouching"), {record, "Nodes", field(statements, type)});
  return call(names_.proofs[proof],
              {record, needs_.lies ? infix(issuers, "\\cup", "byzantine") : issuers});
}

/// Whether the statement `said` can be part of such a proof of its record.
Term TlaWriter::may_sign(const ProofType& proof, Place& place) {
  Terms all{infix("said.issuer", "\\in", proof_issuers(proof, place))};
  if (proof.issuer_field != nowhere) {
    const Slot& issuer = program_.records[proof.record].fields[proof.issuer_field];
    all.push_back(infix("said.issuer", "=", field("said.record", tla_field(issuer.name))));
  }
  return conjunction(all);
}

/// The records of type `number` that are inside of those `outer` statements that reach `self`.
Term TlaWriter::carried_records(std::uint32_t number, const Carrier& carrier, const Term& outer,
                                Place& place) {
  const auto is_carried = [&](const Type& part) {
    return part.kind == TypeKind::Record && part.index == number && part.proof == carrier.proof;
  };
  const Term records = call(uses("FromAny"), {"Nodes", call(uses("For"), {"self", outer})});
  Terms found;
  add_parts(records, {.kind = TypeKind::Record, .index = carrier.record}, is_carried, place, found);
  return united(found);
}

std::string TlaWriter::deliverable() {
  if (!needs_.carries) return {};
  Place place;
  place.names = {"said", "event"};
  NamedTerms added;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    const std::string type = tla_field(program_.records[number].name);
    Terms ways;
    for (const Carrier& carrier : needs_.shape.carriers[number]) {
      const Term outer = field("pool", tla_field(program_.records[carrier.record].name));
      Term is_inside = infix("said.record", "\\in", carried_records(number, carrier, outer, place));
      if (needs_.lies) is_inside = infix(infix("byzantine", "#", set({})), "\\/", is_inside);
      if (carrier.proof != nowhere) {
        ways.push_back(conjunction({may_sign(program_.proofs[carrier.proof], place),
                                    is_proved(carrier.proof, "said.record", "pool"), is_inside}));
        continue;
      }
      const Term names_self = conjunction(
          {infix("event[1]", "=", '"' + type + '"'), infix("event[2]", "=", "said.issuer"),
           infix("event[3]", "=", "said.record"), infix("self", "\\in", "event[4]")});
      ways.push_back(
          conjunction({quantified("\\E", {{"event", "audited"}}, names_self), is_inside}));
    }
    if (ways.empty()) continue;
    const Term shown =
        filtered("said", field("pool", type), ways.size() == 1 ? ways[0] : bullets(ways, "\\/ "));
    added.emplace_back("!." + type, infix("@", "\\cup", call(uses("ShownTo"), {"self", shown})));
  }
  return "\\* The pool with the statements that a node can learn from proofs and references.\n"
         "\\* Byzantine nodes can pass on whatever has been published.\n" +
         defined("Deliverable(self)", except("pool", added)) + '\n';
}

Term TlaWriter::heard(std::uint32_t number, const Term& statements) {
  if (!program_.records[number].proved) return statements;
  Terms any;
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const auto named = heard_issuers(program_, program_.roles[role], number);
    if (named && named->empty()) continue;
    Terms conditions{infix("self", "\\in", members(role))};
    Terms issuers;
    for (const Expr* some : named.value_or(std::vector<const Expr*>{})) {
      issuers.push_back(some->type.kind == TypeKind::Principal ? set({alone(*some)})
                                                               : alone(*some));
    }
    if (named) conditions.push_back(infix("one.issuer", "\\in", united(issuers)));
    any.push_back(conjunction(conditions));
  }
  return filtered("one", statements, any.size() == 1 ? any.front() : bullets(any, "\\/ "));
}

/// The statements of this type that are in a proof that is certain to reach `self`.
Term TlaWriter::certainly_shown(std::uint32_t number) {
  const std::string type = tla_field(program_.records[number].name);
  Place place;
  place.names = {"said", "event"};
  Terms all;
  for (const Carrier& carrier : needs_.shape.carriers[number]) {
    if (!carrier.is_certain) continue;
    const Term outer =
        filtered("said", field("pool", tla_field(program_.records[carrier.record].name)),
                 conjunction(certain_to_arrive(carrier.record)));
    const std::string proofs = bind("proofs", place);
    Terms conditions{infix("said.record", "\\in", proofs),
                     may_sign(program_.proofs[carrier.proof], place)};
    if (needs_.lost[number]) conditions.push_back(infix(field("Budget", "crashes"), "=", "0"));
    if (needs_.shape.forgotten[number])
      conditions.push_back(negated(is_forgotten(number, "said", "forgotten")));
    if (needs_.shape.watched[number]) {
      const Term issuers =
          call(uses("Vouching"), {"said.record", "Nodes", field("known[self]", type)});
      conditions.push_back(negated(call(names_.proofs[carrier.proof], {"said.record", issuers})));
    }
    const Term shown = filtered("said", field("pool", type), conjunction(conditions));
    all.push_back(let({{proofs, carried_records(number, carrier, outer, place)}},
                      call(uses("ShownTo"), {"self", shown})));
  }
  return united(all);
}

}  // namespace parley::mommie
