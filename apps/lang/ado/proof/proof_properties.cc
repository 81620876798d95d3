// SPDX-License-Identifier: Apache-2.0
//
// The properties of the prover's model: those of the source, and generated lemmas about its state.
#include <algorithm>

#include "apps/lang/ado/proof/proof_builder.h"
#include "apps/lang/mommie/walk.h"

namespace parley::ado::model {
namespace {

Expr implication(const Expr& premise, const Expr& conclusion) {
  return operation(Op::Implies, {TypeKind::Bool}, {premise, conclusion});
}

/// Makes an expression of a procedure read a call record. False if it binds names, reads a variable
/// from `variables_count` on, or may have a value that the prover only approximates.
bool read_from_call(Expr& expression, const Exprs& fields, std::size_t variables_count) {
  const Op op = expression.op;
  if (op == Op::Variable) {
    if (expression.index >= variables_count) return false;
    expression = fields[CallLayout::first_local + expression.index];
    return true;
  }
  if (op == Op::Local || op == Op::Definition || !expression.binders.empty() ||
      (op == Op::Nth && expression.operands[0].op != Op::Range) ||
      (op == Op::Card && expression.operands[0].type.kind == TypeKind::Set) || op == Op::Sum) {
    return false;
  }
  return std::ranges::all_of(expression.operands, [&](Expr& operand) {
    return read_from_call(operand, fields, variables_count);
  });
}

}  // namespace

Expr ProofBuilder::bound(const Type& type) {
  return {.op = Op::Local, .type = type, .index = add_slot(frame_, {"key", type})};
}

Expr ProofBuilder::for_each_in(const Expr& set, const std::function<Expr(const Expr&)>& claim) {
  const Expr member = bound(set.type.arguments[0]);
  Expr whole = operation(Op::ForAll, {TypeKind::Bool}, {claim(member)});
  whole.binders.push_back({member.index, {set}});
  return whole;
}

Expr ProofBuilder::values_of(const Expr& map) {
  const Expr key = bound(map.type.arguments[0]);
  return comprehension(key, keys_of(map), value_at(map, key));
}

void ProofBuilder::add_property(const Property& declared, Expr value, bool is_lemma) {
  model_.program.properties.push_back({.kind = declared.kind,
                                       .name = declared.name,
                                       .span = declared.span,
                                       .parts = {std::move(value)},
                                       .frame = std::exchange(frame_, {}),
                                       .is_lemma = is_lemma});
}

void ProofBuilder::add_declared(const Property& declared, bool is_lemma) {
  mommie::Definition definition =
      module_.program.roles[dapp_.view_role].definitions[declared.definition];
  frame_ = std::move(definition.frame);
  resolve(definition.value);
  add_property(declared, std::move(definition.value), is_lemma);
}

/// Replaces the variables of DApp::view_role.
void ProofBuilder::resolve(Expr& expression) {
  Exprs& operands = expression.operands;
  const auto is_list = [&](const Expr& one) {
    return one.op == Op::Variable && lengths_.contains(one.index);
  };
  const auto is_length = [&](const Expr& one) {
    return one.op == Op::Card && is_list(one.operands[0]);
  };
  const auto is_number = [](const Expr& one, std::int64_t number) {
    return one.op == Op::Literal && one.value.number() == number;
  };
  if (expression.op == Op::Range && is_number(operands[0], 0) && operands[1].op == Op::Minus &&
      is_length(operands[1].operands[0]) && is_number(operands[1].operands[1], 1)) {
    // The solver finds the instances of a quantifier more easily among keys than among numbers.
    expression = keys_of(parts_[operands[1].operands[0].operands[0].index]);
  } else if (is_length(expression)) {
    expression = lengths_.at(operands[0].index);
  } else if (expression.op == Op::At && is_list(operands[0])) {
    operands[0] = parts_[operands[0].index];
    resolve(operands[1]);
  } else if (is_list(expression)) {
    model_.refusals[expression.span] = "a list of objects as one value";
  } else if (expression.op == Op::Variable) {
    expression = view(expression.index);
  } else {
    for (Expr& operand : operands) resolve(operand);
    for (mommie::Binding& binding : expression.binders) resolve(binding.value.front());
  }
}

Expr ProofBuilder::view(std::size_t index) {
  if (index < parts_.size()) return parts_[index];
  const std::size_t label = index - parts_.size();
  if (label > dapp_.labels.size()) {
    const std::size_t number = label - dapp_.labels.size() - 1;
    if (number == 2 * tables_.size()) return specification_.state;
    return values_of(number % 2 == 0 ? tables_[number / 2].running : tables_[number / 2].late);
  }
  const bool is_idle = label == dapp_.labels.size();
  Expr clients = is_idle ? clients_ : records_.least(clients_.type);
  for (const CallTable& table : tables_) {
    const Expr key = bound({TypeKind::Bytes});
    const Expr is_inside = is_at(table, value_at(table.running, key), [&](std::uint32_t step) {
      return std::ranges::contains(table.procedure.steps[step].labels, label);
    });
    const Expr busy = keys_of(table.running);
    clients = operation(is_idle ? Op::Without : Op::Union, clients.type,
                        {clients, is_idle ? busy : comprehension(key, busy, key, is_inside)});
  }
  return clients;
}

void ProofBuilder::add_generated_lemmas() {
  const auto add = [&](const Expr& subject, Expr value) {
    const std::string& name = model_.program.roles.front().variables[subject.index].name;
    add_property({.name = "the form of " + name}, std::move(value), true);
  };
  for (const auto& [part, length] : lengths_) {
    const Expr keys = keys_of(parts_[part]);
    add(parts_[part],
        equal(keys, operation(Op::Range, keys.type, {integer(0), predecessor(length)})));
  }
  for (const CallTable& table : tables_) {
    const auto is_running = [&](const Expr& call) {
      const Expr is_writing =
          is_at(table, call, [&](auto step) { return may_commit(table, step); });
      return all_of({facts_about(table, call), is_at(table, call, [](auto) { return true; }),
                     implication(records_.field(call, CallLayout::stopped), is_writing)});
    };
    const auto is_caller = [&](const Expr& key) {
      Exprs facts{
          equal(records_.field(value_at(table.running, key), CallLayout::first_local), key)};
      for (const CallTable* other = tables_.data(); other != &table; ++other)
        facts.push_back(negation(has_key(other->running, key)));
      return all_of(facts);
    };
    const auto is_late = [&](const Expr& call) {
      return all_of({is_at(table, call, [&](auto step) { return may_be_late(table, step); }),
                     negation(records_.field(call, CallLayout::stopped)),
                     facts_about(table, call)});
    };
    add(table.running, all_of({for_each_in(values_of(table.running), is_running),
                               for_each_in(keys_of(table.running), is_caller)}));
    add(table.late, for_each_in(values_of(table.late), is_late));
  }
}

/// What the text of the procedure says about each of its call records.
Expr ProofBuilder::facts_about(const CallTable& table, const Expr& call) const {
  const Exprs fields = records_.fields(call);
  Exprs facts{is_member(fields[CallLayout::first_local], clients_)};
  const auto state = [&](const Expr& fact, const std::function<bool(std::uint32_t)>& applies) {
    facts.push_back(implication(is_at(table, call, applies), fact));
  };
  if (dapp_.refines != nowhere && table.points.empty())
    facts.push_back(negation(fields[table.layout.linearized]));
  std::size_t field = CallLayout::first_local;
  for (const auto& list : lengths_) {
    facts.push_back(equal(fields[++field], list.second));
    state(less(fields[CallLayout::position], list.second),
          [&](auto step) { return table.procedure.steps[step].part == list.first; });
  }
  for (const auto& pulled : table.written) {
    const Exprs branch = records_.fields(fields[table.layout.branches.at(pulled.first).field]);
    state(equal(branch[CallLayout::base], branch[CallLayout::tip]),
          [&](auto step) { return !pulled.second.contains(step); });
  }
  // A statement may have been copied into several transitions.
  std::map<std::uint32_t, Exprs> requests;
  std::map<std::uint32_t, std::map<std::pair<SourceSpan, Op>, Expr>> assignments;
  for (const mommie::Transition& transition : table.role.transitions) {
    mommie::for_each_statement(transition.body, [&](const mommie::Statement& one) {
      if (one.kind == mommie::StatementKind::Output) requests[one.index] = one.values;
      if (one.kind == mommie::StatementKind::Assign)
        assignments[one.index][{one.span, one.values.front().op}] = one.values.front();
    });
  }
  for (const std::uint32_t index : table.flow.stops()) {
    Exprs& request = requests[Procedure::first_step_output + index];
    for (std::size_t i = 0; i < request.size(); ++i) {
      if (!read_from_call(request[i], fields, table.role.variables.size())) continue;
      state(equal(fields[table.layout.requests[index][i]], request[i]),
            [&](auto step) { return step == index; });
    }
  }
  // A local with one assignment from the parameters, such as the bound of a loop, keeps that value.
  for (auto& local : assignments) {
    Expr& value = local.second.begin()->second;
    if (local.second.size() > 1 ||
        !read_from_call(value, fields, table.role.inputs.front().parameters.size())) {
      continue;
    }
    state(equal(fields[CallLayout::first_local + local.first], value),
          [&](auto step) { return table.flow.live(step).contains(local.first); });
  }
  return all_of(facts);
}

}  // namespace parley::ado::model
