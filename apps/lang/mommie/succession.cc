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
                         const std::vector<Declaration>& present, Same same,
                         bool may_drop = false) {
  for (std::size_t i = 0; i < earlier.size() && !(may_drop && i == present.size()); ++i) {
    if (i < present.size() && present[i].name == earlier[i].name && same(earlier[i], present[i]))
      continue;
    return "expected " + kind + " '" + earlier[i].name +
           "' unchanged and in its position; declare new ones after all earlier ones";
  }
  return {};
}

std::string change_of_role(const Role& earlier, const Role& present, bool may_drop) {
  for (const Variable& variable : earlier.variables) {
    const auto kept = std::ranges::find(present.variables, variable.name, &Variable::name);
    if (variable.is_volatile || kept == present.variables.end() ||
        is_stored_alike(variable.type, kept->type))
      continue;
    return "expected variable '" + variable.name +
           "' to keep its type; use a new name for another type";
  }
  return first_change(
      "output", earlier.outputs, present.outputs,
      [](const Signature& left, const Signature& right) {
        return are_stored_alike(left.parameters, right.parameters);
      },
      may_drop);
}

/// Stored statements and their signatures name a record by its position.
std::string change_of_types(const Program& earlier, const Program& present, bool may_drop) {
  const auto is_same_record = [](const Record& left, const Record& right) {
    return are_stored_alike(left.fields, right.fields) && left.key == right.key &&
           left.proved == right.proved;
  };
  const auto has_same_members = [](const Enumeration& left, const Enumeration& right) {
    return left.members == right.members;
  };
  std::string why =
      first_change("record", earlier.records, present.records, is_same_record, may_drop);
  if (!why.empty()) return why;
  return first_change("enumeration", earlier.enumerations, present.enumerations, has_same_members,
                      may_drop);
}

/// A node remembers by name for which statements a transition has fired.
const Transition* first_only_in(const Role& role, const Role& other) {
  const auto found = std::ranges::find_if(role.transitions, [&](const Transition& each) {
    return each.trigger == TriggerForm::Statements &&
           !std::ranges::contains(other.transitions, each.name, &Transition::name);
  });
  return found == role.transitions.end() ? nullptr : &*found;
}

/// Slots and constants are numbered differently in two programs, so they all count as equal.
bool have_same_form(const Expr& left, const Expr& right) {
  return left.op == right.op && (left.op != Op::Field || left.index == right.index) &&
         (left.op != Op::Literal || (left.type == right.type && left.value == right.value)) &&
         std::ranges::equal(left.operands, right.operands, have_same_form);
}

bool is_same_index(const RolePlan& from, const IndexPlan& left, const RolePlan& to,
                   const IndexPlan& right) {
  const PatternPlan& was = from.patterns[left.pattern];
  const PatternPlan& is = to.patterns[right.pattern];
  return was.pattern->record == is.pattern->record && was.pattern->form == is.pattern->form &&
         have_same_form(was.pattern->issuers, is.pattern->issuers) &&
         have_same_form(was.pattern->count, is.pattern->count) &&
         std::ranges::equal(was.admits, is.admits, have_same_form) &&
         std::ranges::equal(left.key, right.key, have_same_form);
}

}  // namespace

std::string Succession::obstacle() const {
  for (const auto kind : {&Role::implements_object, &Role::calls_object}) {
    if (std::ranges::any_of(earlier.roles, kind) != std::ranges::any_of(present.roles, kind)) {
      return "expected the same roles to implement and to call the object";
    }
  }
  std::string why = change_of_types(earlier, present, false);
  for (const bool is_client : {false, true}) {
    if (!why.empty()) break;
    why = change_of_role(earlier.roles[role_of_backend(earlier, is_client)],
                         present.roles[role_of_backend(present, is_client)], false);
  }
  return why;
}

std::string Succession::obstacle_of_program() const {
  if (!std::ranges::equal(earlier.roles, present.roles, {}, &Role::name, &Role::name))
    return "expected the same roles, in the same order";
  std::string why = change_of_types(earlier, present, true);
  for (std::size_t i = 0; why.empty() && i < earlier.roles.size(); ++i)
    why = change_of_role(earlier.roles[i], present.roles[i], true);
  for (std::size_t i = 0; why.empty() && i < earlier.roles.size(); ++i) {
    const Transition* const removed = first_only_in(earlier.roles[i], present.roles[i]);
    const Transition* const added = first_only_in(present.roles[i], earlier.roles[i]);
    if (removed == nullptr || added == nullptr) continue;
    why = "expected transition '" + removed->name + "' to keep its name, because '" + added->name +
          "' would fire for the same statements again; remove and add in separate changes";
  }
  return why;
}

std::vector<std::string> Succession::dropped() const {
  std::vector<std::string> names;
  const auto add_last = [&](const auto& before, const auto& after) {
    for (std::size_t i = after.size(); i < before.size(); ++i) names.push_back(before[i].name);
  };
  add_last(earlier.records, present.records);
  add_last(earlier.enumerations, present.enumerations);
  for (std::size_t i = 0; i < earlier.roles.size(); ++i) {
    add_last(earlier.roles[i].outputs, present.roles[i].outputs);
    if (const Transition* const removed = first_only_in(earlier.roles[i], present.roles[i]))
      names.push_back(removed->name);
    for (const Variable& variable : earlier.roles[i].variables) {
      const auto keeps = [&](const Variable& each) {
        return each.name == variable.name && !each.is_volatile;
      };
      if (!variable.is_volatile && std::ranges::none_of(present.roles[i].variables, keeps))
        names.push_back(variable.name);
    }
  }
  return names;
}

Succession::Roles Succession::roles_of_backend(bool is_client) const {
  return {{role_of_backend(earlier, is_client), role_of_backend(present, is_client)}};
}

Bytes Succession::carry_variables(const Roles& roles, ByteView stored, ByteView initial) const {
  Reader in{stored};
  Reader first{initial};
  Bytes bytes;
  Writer out{bytes};
  for (const auto& [from, to] : roles) {
    std::map<std::string_view, Value> durable;
    for (const Variable& variable : earlier.roles[from].variables) {
      Value value = decode(earlier, variable.type, in);
      if (!variable.is_volatile) durable.emplace(variable.name, std::move(value));
    }
    for (const Variable& variable : present.roles[to].variables) {
      const Value value = decode(present, variable.type, first);
      const auto kept = durable.find(variable.name);
      encode(present, variable.type, kept == durable.end() ? value : kept->second, out);
    }
  }
  return bytes;
}

/// A node numbers the indexes of its roles one role after the other.
std::map<std::uint16_t, std::uint16_t> Succession::equal_indexes(const Roles& roles) const {
  std::map<std::uint16_t, std::uint16_t> indexes;
  std::size_t earlier_offset = 0;
  std::size_t present_offset = 0;
  for (const auto& [earlier_role, present_role] : roles) {
    const RolePlan from = plan_role(earlier, earlier_role);
    const RolePlan to = plan_role(present, present_role);
    for (const std::optional<Lookup>& left : from.lookups) {
      for (const std::optional<Lookup>& right : to.lookups) {
        if (left && right &&
            is_same_index(from, from.indexes[left->index], to, to.indexes[right->index]))
          indexes.emplace(earlier_offset + left->index, present_offset + right->index);
      }
    }
    earlier_offset += from.indexes.size();
    present_offset += to.indexes.size();
  }
  return indexes;
}

}  // namespace parley::mommie
