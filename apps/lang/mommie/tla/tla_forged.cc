// SPDX-License-Identifier: Apache-2.0
//
// The statements that Byzantine members can send, as apps/lab/check/byzantine.h defines them. The
// export keeps them in `pool`, and adds to them whenever a correct member publishes.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/undefined.h"

namespace parley::mommie {
namespace {

bool is_listed_by_a_test(const Program& program, const Type& type) {
  return std::ranges::any_of(
      program.tests, [&](const Test& test) { return listed_domain(test, type) != nullptr; });
}

}  // namespace

/// Appends the sets of the values of the wanted types that occur in the members of `all`.
void TlaWriter::add_parts(const Term& all, const Type& whole, const TypeTest& is_part, Place& place,
                          Terms& found) {
  if (!has_part(program_, whole, is_part)) return;
  if (is_part(whole)) return found.push_back(all);
  const std::string one = bind("whole", place);
  const auto united_over = [&](const Term& inner) {
    return prefixed("UNION ", image(inner, {{one, all}}));
  };
  if (whole.kind == TypeKind::Record) {
    for (const Slot& slot : program_.records[whole.index].fields) {
      const Term values = image(field(one, tla_field(slot.name)), {{one, all}});
      add_parts(values, slot.type, is_part, place, found);
    }
  } else if (whole.kind == TypeKind::Set) {
    add_parts(prefixed("UNION ", all), whole.arguments.front(), is_part, place, found);
  } else {
    add_parts(united_over(call(uses("Members"), {one})), whole.arguments.back(), is_part, place,
              found);
    if (whole.kind != TypeKind::Map) return;
    add_parts(united_over(prefixed("DOMAIN ", one)), whole.arguments.front(), is_part, place,
              found);
  }
}

/// The values of a type that correct members have published.
Term TlaWriter::published_values(const Type& type, Place& place) {
  Terms found;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (!needs_.published[number]) continue;
    const Term records =
        call(uses("FromAny"), {infix("Nodes", "\\", "byzantine"),
                               field("statements", tla_field(program_.records[number].name))});
    add_parts(
        records, {.kind = TypeKind::Record, .index = number},
        [&](const Type& one) { return one == type; }, place, found);
  }
  Term all = united(found);
  if (found.empty() || !has_range(type)) return all;
  const std::string one = bind("one", place);
  return filtered(one, all, is_in_range(one, type, place));
}

/// The results of every function that returns Bytes, for all arguments.
Terms TlaWriter::digests(Place& place) {
  Terms all;
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const std::vector<Signature>& functions = program_.roles[role].functions;
    for (std::size_t i = 0; i < functions.size(); ++i) {
      if (!is_forgeable(program_, functions[i])) continue;
      NamedTerms bounds;
      Terms arguments;
      for (const Slot& parameter : functions[i].parameters) {
        const std::string name = bind(parameter.name, place);
        arguments.emplace_back(name);
        bounds.emplace_back(name, forged_values(parameter.type, false, nowhere, place));
      }
      const Term digest = call(names_.roles[role].functions[i], arguments);
      all.push_back(bounds.empty() ? set({digest}) : image(digest, bounds));
    }
  }
  return all;
}

/// The values that a Byzantine member can put in a field. Without `all_bytes`, Bytes has only the
/// values that the TEST lists.
Term TlaWriter::forged_values(const Type& type, bool all_bytes, std::uint32_t enclosing,
                              Place& place) {
  if (is_listed_by_a_test(program_, type)) {
    const bool is_bytes = type.kind == TypeKind::Bytes;
    if (is_bytes && !all_bytes) return values(type);
    Terms all = is_bytes ? digests(place) : Terms{};
    all.insert(all.begin(), values(type));
    if (const Term published = published_values(type, place); published.op != "{}") {
      all.push_back(published);
    }
    return genuine(united(all), type, place);
  }
  if (type.kind == TypeKind::Record) enclosing = type.index;
  const auto inner = [&](const Type& part) {
    return forged_values(part, all_bytes, enclosing, place);
  };
  const auto with_published = [&](const Term& made) {
    const Term published = published_values(type, place);
    return published.op == "{}" ? made : infix(made, "\\cup", genuine(published, type, place));
  };
  if (type.kind == TypeKind::Digest) {
    const Type& argument = type.arguments.front();
    const bool is_link = closes_cycle(program_, type, enclosing);
    return with_published(
        call(uses("Options"), {is_link ? published_values(argument, place) : inner(argument)}));
  }
  if (type.kind == TypeKind::Seq && has_evidence(program_, type)) {
    return with_published(call(uses("ShortSequences"),
                               {inner(type.arguments.front()), std::to_string(forged_length_max)}));
  }
  if (type.kind == TypeKind::Map && has_evidence(program_, type)) {
    return call(uses("PartialMaps"), {inner(type.arguments[0]), inner(type.arguments[1])});
  }
  if (type.kind == TypeKind::Set) return prefixed("SUBSET ", inner(type.arguments.front()));
  if (type.kind == TypeKind::Option) return call(uses("Options"), {inner(type.arguments.front())});
  if (type.kind != TypeKind::Record) return values(type);
  NamedTerms fields;
  for (const Slot& slot : program_.records[type.index].fields) {
    fields.emplace_back(tla_field(slot.name), inner(slot.type));
  }
  return type.proof == nowhere ? record_set(fields)
                               : forged_proofs(type, record_set(fields), place);
}

/// `records` matter only if the Byzantine nodes can issue a proof without a correct node.
Term TlaWriter::forged_proofs(const Type& type, const Term& records, Place& place) {
  const ProofType& proof = program_.proofs[type.proof];
  const Term can_forge =
      proof.issuer_field == nowhere
          ? call(names_.proofs[type.proof], {tuple({}), "byzantine"})
          : infix(infix(proof_issuers(proof, place), "\\cap", "byzantine"), "#", set({}));
  const Term published =
      call(uses("FromAny"), {infix("Nodes", "\\", "byzantine"),
                             field("statements", tla_field(program_.records[type.index].name))});
  const std::string one = bind("proof", place);
  return filtered(one, if_else(can_forge, records, published),
                  is_proved(type.proof, one, "statements"));
}

/// The members of `all` in which each proof has been issued.
Term TlaWriter::genuine(const Term& all, const Type& type, Place& place) {
  const auto is_proof = [](const Type& part) { return part.proof != nowhere; };
  if (!has_part(program_, type, is_proof)) return all;
  const std::string value = bind("value", place);
  Terms conditions;
  for (std::uint32_t proof = 0; proof < program_.proofs.size(); ++proof) {
    Terms found;
    add_parts(
        set({value}), type, [&](const Type& part) { return part.proof == proof; }, place, found);
    if (found.empty()) continue;
    const std::string one = bind("proof", place);
    conditions.push_back(
        quantified("\\A", {{one, united(found)}}, is_proved(proof, one, "statements")));
  }
  return filtered(value, all, conjunction(conditions));
}

Term TlaWriter::forged_records(std::uint32_t number, Place& place) {
  const Type type{.kind = TypeKind::Record, .index = number};
  if (is_listed_by_a_test(program_, type)) return forged_values(type, true, nowhere, place);
  NamedTerms fields;
  for (std::size_t i = 0; i < program_.records[number].fields.size(); ++i) {
    const Slot& slot = program_.records[number].fields[i];
    const bool sampled =
        needs_.shape.unread[number][i] && !is_listed_by_a_test(program_, slot.type);
    fields.emplace_back(tla_field(slot.name),
                        sampled ? call(uses("SomeSubsets"),
                                       {forged_values(slot.type.arguments[0], true, number, place),
                                        std::to_string(unread_elements_max)})
                                : forged_values(slot.type, true, number, place));
  }
  return record_set(fields);
}

std::string TlaWriter::forged() {
  if (!needs_.lies) return {};
  Place place;
  place.names = {"statements"};
  NamedTerms added;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (!needs_.shape.awaited[number]) continue;
    const Term lies = call(uses("Lies"), {"byzantine", forged_records(number, place)});
    added.emplace_back("!." + tla_field(program_.records[number].name), infix("@", "\\cup", lies));
  }
  // TLC lists the records even if there is no issuer for them, and they may be too many.
  const Term all = added.empty() ? Term{"statements"}
                                 : if_else(infix("byzantine", "=", set({})), "statements",
                                           except("statements", added));
  return "\\* Adds every statement that the Byzantine nodes can send after seeing these.\n" +
         defined("WithLies(statements)", all) + "\n";
}

}  // namespace parley::mommie
