// SPDX-License-Identifier: Apache-2.0
//
// MOMMIE evaluates every operand, from left to right, and stops at an expression without a value.
// TLC evaluates lazily, explores both sides of a disjunction in an action, and enumerates sets in
// an order of its own. The terms made here force TLC to fail exactly where MOMMIE does. They are
// used only around expressions that may be undefined, so that the rest stays plain TLA+.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// Whether TLC would split the condition into several branches if it were a conjunct of an action.
bool splits_action(const Program& program, const Expr& condition) {
  const auto splits = [&](const Expr& part) {
    return part.type.kind == TypeKind::Bool && splits_action(program, part);
  };
  switch (condition.op) {
    case Op::Or:
    case Op::Exists:
    case Op::Known:
      return true;
    case Op::Definition:
      if (splits(called_definition(program, condition).value)) return true;
      break;
    case Op::Let:
      for (const Binding& binding : condition.binders) {
        if (splits(binding.value.front())) return true;
      }
      break;
    case Op::And:
    case Op::Implies:
    case Op::If:
    case Op::ForAll:
      break;
    default:
      return false;
  }
  return std::any_of(condition.operands.begin(), condition.operands.end(), splits);
}

}  // namespace

bool TlaWriter::is_partial(const Expr& expression) const {
  return may_be_undefined(program_, expression);
}

Term TlaWriter::guard(const Expr& condition, Place& place) {
  const Term term = expression(condition, place);
  return splits_action(program_, condition) ? infix(term, "=", "TRUE") : term;
}

Term TlaWriter::after_evaluating(const Terms& values, const Term& result) {
  if (values.empty()) return result;
  return call(uses("Strictly"), {values.size() == 1 ? values.front() : tuple(values), result});
}

Terms TlaWriter::partial_ones(const std::vector<Expr>& list, const Terms& terms) const {
  Terms partial;
  for (std::size_t i = 0; i < list.size(); ++i) {
    if (is_partial(list[i])) partial.push_back(terms[i]);
  }
  return partial;
}

Term TlaWriter::eagerly(const Term& collection, bool is_partial) {
  return is_partial ? call(uses("Evaluated"), {collection}) : collection;
}

void TlaWriter::must_have_value(const Term& value, Place& place) {
  place.changes->evaluated.members.push_back(call(uses("HasValue"), {value}));
}

void TlaWriter::must_have_value(const Expr& value, Place& place) {
  if (is_partial(value)) must_have_value(expression(value, place), place);
}

Term TlaWriter::numbers_of(const Type& type) {
  constexpr std::int64_t tlc_max = 2'147'483'647;
  if (type.low == 0 && type.high >= tlc_max) return "Nat";
  return infix(number(std::clamp(type.low, -tlc_max, tlc_max)), "..",
               number(std::clamp(type.high, -tlc_max, tlc_max)));
}

Term TlaWriter::is_in_range(const Term& value, const Type& type, Place& place) {
  if (type.kind == TypeKind::Int) return infix(value, "\\in", numbers_of(type));
  const std::string one = bind("part", place);
  const Term domain = type.kind == TypeKind::Set ? value : prefixed("DOMAIN ", value);
  const bool has_keys = type.kind == TypeKind::Set || type.kind == TypeKind::Map;
  Terms all;
  if (has_keys && has_range(type.arguments.front())) {
    all.push_back(is_in_range(one, type.arguments.front(), place));
  }
  if (type.kind != TypeKind::Set && has_range(type.arguments.back())) {
    all.push_back(is_in_range(applied(value, one), type.arguments.back(), place));
  }
  return quantified("\\A", {{one, domain}}, conjunction(all));
}

Term TlaWriter::checked(const Term& value, const Type& type, Place& place) {
  if (type.kind == TypeKind::Int) return call(uses("InType"), {value, numbers_of(type)});
  const std::string whole = bind("whole", place);
  return call(uses("Satisfying"), {value, lambda(whole, is_in_range(whole, type, place))});
}

Term TlaWriter::fitted(const Expr& value, const Type& type, Place& place) {
  const Term term = expression(value, place);
  return may_not_fit(program_, value, type) ? checked(term, type, place) : term;
}

Term TlaWriter::ordered(const Term& set, const Type& member, Place& place) {
  if (member.kind == TypeKind::Principal) return call(uses("Ordered"), {set});
  if (member.kind == TypeKind::Int || member.kind == TypeKind::Unknown) {
    return call(uses("Ascending"), {set});
  }
  const std::string one = bind("part", place);
  return call(uses("ByRank"), {function(one, set, rank(one, member, place))});
}

Term TlaWriter::rank(const Term& value, const Type& type, Place& place) {
  const auto of_each = [&](const Term& items, const auto& rank_of) {
    const std::string one = bind("part", place);
    return call(uses("RankOfAll"), {items, lambda(one, rank_of(one))});
  };
  const auto of_member = [&](const Term& one) { return rank(one, type.arguments.front(), place); };
  switch (type.kind) {
    case TypeKind::Bool:
      return tuple({if_else(value, "1", "0")});
    case TypeKind::Principal:
      uses("Ordered");
      return call(uses("RankIn"), {"InOrder", value});
    case TypeKind::Bytes:
      return call(uses("RankIn"), {uses("AllTexts"), value});
    case TypeKind::Enum: {
      Terms members;
      for (const std::string& name : program_.enumerations[type.index].members) {
        members.emplace_back(tla_string(name));
      }
      return call(uses("RankIn"), {tuple(members), value});
    }
    case TypeKind::Record: {
      std::optional<Term> all;
      for (const Slot& slot : program_.records[type.index].fields) {
        const Term next = rank(field(value, tla_field(slot.name)), slot.type, place);
        all = all ? infix(*all, "\\o", next) : next;
      }
      return all.value_or(tuple({}));
    }
    case TypeKind::Set:
      return of_each(ordered(value, type.arguments.front(), place), of_member);
    case TypeKind::Digest:
      if (is_recursive_digest(program_, type)) return rank_of_chain(value, type, place);
      [[fallthrough]];
    case TypeKind::Seq:
    case TypeKind::Option:
      return of_each(value, of_member);
    case TypeKind::Map:
      return of_each(
          ordered(prefixed("DOMAIN ", value), type.arguments.front(), place), [&](const Term& key) {
            const Term of_key = of_member(key);
            return infix(of_key, "\\o", rank(applied(value, key), type.arguments.back(), place));
          });
    default:
      return tuple({value});
  }
}

/// The rank of a digest whose argument contains such digests needs a recursive operator.
Term TlaWriter::rank_of_chain(const Term& digest, const Type& type, Place& place) {
  for (const auto& [open, name] : place.ranks) {
    if (open == type) return call(name, {digest});
  }
  const std::string name = bind("RankOfDigest", place);
  const std::string one = bind("digest", place);
  place.ranks.emplace_back(type, name);
  const Term inner =
      infix(tuple({"1"}), "\\o", rank(applied(one, "1"), type.arguments.front(), place));
  place.ranks.pop_back();
  const Term body = if_else(infix(one, "=", tuple({})), tuple({"0"}), inner);
  return let({{"RECURSIVE " + name + "(_) " + name + '(' + one + ')', body}}, call(name, {digest}));
}

std::string TlaWriter::all_texts() const {
  if (!operators_.contains("AllTexts")) return {};
  Terms all;
  for (const std::string& text : texts_) all.emplace_back(tla_string(text));
  return "\n\\* The strings of the program and its tests, in ascending order.\n" +
         defined("AllTexts", tuple(all));
}

}  // namespace parley::mommie
