// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/succession.h"

#include <algorithm>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "apps/lang/mommie/plan.h"

namespace parley::mommie {
namespace {

bool is_stored_alike(const Type& left, const Type& right) {
  return left == right && left.low == right.low && left.high == right.high &&
         (left.proof == nowhere) == (right.proof == nowhere) &&
         std::ranges::equal(left.arguments, right.arguments, is_stored_alike);
}

bool are_stored_alike(const std::vector<Slot>& left, const std::vector<Slot>& right) {
  return std::ranges::equal(left, right, is_stored_alike, &Slot::type, &Slot::type);
}

/// Names the first earlier declaration that is not in its position, or is not the `same`.
template <class Declaration, class Same>
std::string first_change(const std::string& kind, const std::vector<Declaration>& earlier,
                         const std::vector<Declaration>& present, Same same) {
  for (std::size_t i = 0; i < earlier.size(); ++i) {
    if (i < present.size() && present[i].name == earlier[i].name && same(earlier[i], present[i]))
      continue;
    return "expected " + kind + " '" + earlier[i].name +
           "' unchanged and in its position; declare new ones after all earlier ones";
  }
  return {};
}

std::string change_of_role(const Role& earlier, const Role& present) {
  for (const Variable& variable : earlier.variables) {
    const auto kept = std::ranges::find(present.variables, variable.name, &Variable::name);
    if (variable.is_volatile || kept == present.variables.end() ||
        is_stored_alike(variable.type, kept->type))
      continue;
    return "expected variable '" + variable.name +
           "' to keep its type; use a new name for another type";
  }
  return first_change("output", earlier.outputs, present.outputs,
                      [](const Signature& left, const Signature& right) {
                        return are_stored_alike(left.parameters, right.parameters);
                      });
}

/// Slots and constants are numbered differently in two programs, so they all count as equal.
bool have_same_form(const Expr& left, const Expr& right) {
  return left.op == right.op && (left.op != Op::Field || left.index == right.index) &&
         (left.op != Op::Literal || (left.type == right.type && left.value == right.value)) &&
         std::ranges::equal(left.operands, right.operands, have_same_form);
}

}  // namespace

std::string Succession::obstacle() const {
  for (const auto kind : {&Role::implements_object, &Role::calls_object}) {
    if (std::ranges::any_of(earlier.roles, kind) != std::ranges::any_of(present.roles, kind)) {
      return "expected the same roles to implement and to call the object";
    }
  }
  // Stored statements and their signatures name a record by its position.
  std::string why = first_change("record", earlier.records, present.records,
                                 [](const Record& left, const Record& right) {
                                   return are_stored_alike(left.fields, right.fields) &&
                                          left.key == right.key && left.proved == right.proved;
                                 });
  if (why.empty()) {
    why = first_change("enumeration", earlier.enumerations, present.enumerations,
                       [](const Enumeration& left, const Enumeration& right) {
                         return left.members == right.members;
                       });
  }
  for (const bool is_client : {false, true}) {
    if (!why.empty()) break;
    why = change_of_role(earlier.roles[role_of_backend(earlier, is_client)],
                         present.roles[role_of_backend(present, is_client)]);
  }
  return why;
}

Bytes Succession::carry_variables(bool is_client, ByteView stored, ByteView initial) const {
  std::map<std::string_view, Value> durable;
  Reader in{stored};
  for (const Variable& variable : earlier.roles[role_of_backend(earlier, is_client)].variables) {
    Value value = decode(earlier, variable.type, in);
    if (!variable.is_volatile) durable.emplace(variable.name, std::move(value));
  }
  Reader first{initial};
  Bytes bytes;
  Writer out{bytes};
  for (const Variable& variable : present.roles[role_of_backend(present, is_client)].variables) {
    const Value value = decode(present, variable.type, first);
    const auto kept = durable.find(variable.name);
    encode(present, variable.type, kept == durable.end() ? value : kept->second, out);
  }
  return bytes;
}

std::map<std::uint16_t, std::uint16_t> Succession::equal_indexes(bool is_client) const {
  const RolePlan from = plan_role(earlier, role_of_backend(earlier, is_client));
  const RolePlan to = plan_role(present, role_of_backend(present, is_client));
  const auto are_equal = [&](const IndexPlan& left, const IndexPlan& right) {
    const PatternPlan& was = from.patterns[left.pattern];
    const PatternPlan& is = to.patterns[right.pattern];
    return was.pattern->record == is.pattern->record && was.pattern->form == is.pattern->form &&
           have_same_form(was.pattern->issuers, is.pattern->issuers) &&
           have_same_form(was.pattern->count, is.pattern->count) &&
           std::ranges::equal(was.admits, is.admits, have_same_form) &&
           std::ranges::equal(left.key, right.key, have_same_form);
  };
  std::map<std::uint16_t, std::uint16_t> indexes;
  for (const std::optional<Lookup>& left : from.lookups) {
    for (const std::optional<Lookup>& right : to.lookups) {
      if (left && right && are_equal(from.indexes[left->index], to.indexes[right->index])) {
        indexes.emplace(left->index, right->index);
      }
    }
  }
  return indexes;
}

}  // namespace parley::mommie
