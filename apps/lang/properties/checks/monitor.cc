// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/monitor.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"
#include "apps/lang/properties/checks/evaluation.h"

namespace parley::checks {
namespace {

using mommie::Value;

/// A null member stands for a call without arguments, which is recorded by its ordinal.
void add_member(Value& set, const Value* member) {
  if (member == nullptr) {
    Value::List& ordinals = set.own_list();
    ordinals.emplace_back(static_cast<std::int64_t>(ordinals.size() + 1));
  } else if (!mommie::contains(set.list(), *member)) {
    Value::List& members = set.own_list();
    members.insert(std::ranges::upper_bound(members, *member, std::less{}), *member);
  }
}

/// What a history holds for the call; nothing if the call has no arguments.
std::optional<Value> member_of(const Call& call) {
  if (call.arguments.empty()) return std::nullopt;
  return call.arguments.size() == 1 ? call.arguments.front() : Value{call.arguments};
}

/// The type of a cell is fixed, so the shape of a value needs no tag.
void encode_value(const Value& value, Writer& out) {
  if (value.is_bytes()) {
    out.bytes(value.bytes());
  } else if (value.is_list()) {
    out.varint(value.list().size());
    for (const Value& member : value.list()) encode_value(member, out);
  } else {
    out.varint(static_cast<std::uint64_t>(value.number()));
  }
}

bool uses_slot(const mommie::Expr& whole, std::uint32_t slot) {
  bool is_used = false;
  mommie::for_each_expression(whole, [&](const mommie::Expr& part) {
    is_used = is_used || (part.op == mommie::Op::Local && part.index == slot);
  });
  return is_used;
}

}  // namespace

Monitor::Monitor(std::shared_ptr<const Checks> checks, const PrincipalSet& components,
                 std::vector<std::string> names)
    : anywhere_(checks->cells.size(), Value{Value::List{}}) {
  Setting setting{std::move(checks), {}, std::move(names), {Value::principals(components)}};
  components.for_each([&](PrincipalId member) { setting.components.push_back(member.value); });
  components_.resize(setting.components.back() + 1, {.cells = anywhere_});
  setting_ = std::make_shared<const Setting>(std::move(setting));
}

void Monitor::on_started(std::uint32_t component) {
  const std::vector<Cell>& cells = checks().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].view != View::Ever) components_[component].cells[i] = Value{Value::List{}};
  }
  on_excluded(component);
}

void Monitor::on_excluded(std::uint32_t component) {
  end_term(component, false);
  end_term(component, true);
  if (checks().reads_joins) ++components_[component].joins;
}

void Monitor::end_term(std::uint32_t component, bool forgets) {
  ComponentState& state = components_[component];
  if (!std::exchange(state.terms[forgets ? 1 : 0], {}).is_open) return;
  if (forgets) state.renewals = 0;
  const std::vector<Cell>& cells = checks().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].view == View::Member && cells[i].forgets == forgets) {
      state.cells[i] = Value{Value::List{}};
    }
  }
}

void Monitor::update_terms(std::uint32_t component, const Standing& standing) {
  ComponentState& state = components_[component];
  const std::uint64_t renewals = standing.renewals(component);
  if (state.renewals != renewals) end_term(component, true);
  if (!standing.is_full_for_good(component) || follows_lost_root(component, standing)) {
    // If nothing was lost, then the component was excluded, possibly together with its domain.
    if (state.terms[1].is_open) end_term(component, false);
    end_term(component, true);
    return;
  }
  state.renewals = renewals;
  for (Term& term : state.terms) {
    if (!term.is_open) term = {.is_open = true, .joined_after = greatest_};
  }
}

bool Monitor::follows_lost_root(std::uint32_t component, const Standing& standing) const {
  const std::uint64_t root = standing.root_generation();
  if (root == 0) return generation_ > 0;
  return root > 1 && standing.generation(component) != root;
}

void Monitor::follow_generation(std::uint64_t generation) {
  if (generation <= generation_) return;
  generation_ = generation;
  if (generation == 1) return;
  const std::vector<Cell>& cells = checks().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (!cells[i].forgets) continue;
    anywhere_[i] = Value{Value::List{}};
    for (ComponentState& state : components_) state.cells[i] = anywhere_[i];
  }
}

void Monitor::note_number(const Call& input, const Standing& standing) {
  const Value& number = input.arguments.front();
  if (fresh_after_ >= 0 && number.number() > fresh_after_) add_member(fresh_, &number);
  if (number.number() <= greatest_) return;
  if (checks().reads_joined_after || checks().reads_member) {
    for (const std::uint32_t component : setting_->components) update_terms(component, standing);
  }
  if (checks().reads_joined_after || checks().reads_fresh) greatest_ = number.number();
}

void Monitor::record(std::uint32_t component, std::uint32_t history, const Value* member,
                     const Standing& standing) {
  const auto& cells = checks().histories[history].cells;
  const auto& member_cells = cells[static_cast<std::size_t>(View::Member)];
  if (member_cells[0] != nowhere) update_terms(component, standing);
  ComponentState& state = components_[component];
  for (const auto& of_view : cells) {
    for (const std::uint32_t number : of_view) {
      if (number == nowhere) continue;
      const Cell& cell = checks().cells[number];
      if (cell.forgets && generation_ > 1 && standing.generation(component) != generation_)
        continue;
      if (cell.view == View::Member && !state.terms[cell.forgets ? 1 : 0].is_open) continue;
      Value& stored = cell.view == View::Anywhere ? anywhere_[number] : state.cells[number];
      if (cell.view != View::Latest) {
        add_member(stored, member);
        continue;
      }
      const std::int64_t calls = stored.list().empty() ? 0 : stored.list().front().number();
      stored = Value{Value::List{member == nullptr ? Value{calls + 1} : *member}};
    }
  }
}

void Monitor::check_clause(std::uint32_t invariant, const Clause& clause, const Call& call,
                           Evaluation& evaluation, Outcome& outcome) const {
  const mommie::Definition& definition = checks().program.definitions[clause.definition];
  evaluation.enter(definition.frame, &call);
  if (evaluation.holds(definition.value)) return;
  const Invariant& declared = checks().invariants[invariant];
  evaluation.set_forgets(declared.unless_loss);
  if (declared.unless_loss && (follows_lost_root(call.component, evaluation.standing()) ||
                               evaluation.holds(definition.value))) {
    outcome.excused.push_back(invariant);
  } else {
    outcome.violated.push_back({declared.name, "at " + call_text(checks(), call, names()) + " of " +
                                                   names()[call.component] + ", the invariant is " +
                                                   evaluation.explain(definition.value)});
  }
  evaluation.set_forgets(false);
}

void Monitor::on_call(const Call& call, Evaluation& evaluation, Outcome& outcome) {
  const Standing& standing = evaluation.standing();
  const Method& method = checks().methods[call.method];
  follow_generation(standing.generation(call.component));
  if (!method.is_output && method.takes_number()) note_number(call, standing);
  for (std::uint32_t i = 0; i < checks().invariants.size(); ++i) {
    for (const Clause& clause : checks().invariants[i].clauses) {
      if (clause.method == call.method) check_clause(i, clause, call, evaluation, outcome);
    }
  }
  // All clauses see the histories as they were before the call.
  std::vector<std::pair<std::uint32_t, Value>> additions;
  for (const Derived& derived : checks().derived) {
    for (const Clause& clause : derived.clauses) {
      if (clause.method != call.method) continue;
      const mommie::Definition& definition = checks().program.definitions[clause.definition];
      evaluation.enter(definition.frame, &call);
      if (std::optional<Value> set = evaluation.value(definition.value)) {
        additions.emplace_back(derived.history, *std::move(set));
        continue;
      }
      outcome.violated.push_back({checks().histories[derived.history].name,
                                  "the history is " + evaluation.explain(definition.value)});
    }
  }
  evaluation.leave();
  for (const auto& [history, set] : additions) {
    for (const Value& member : set.list()) record(call.component, history, &member, standing);
  }
  const std::optional<Value> member = member_of(call);
  record(call.component, call.refused ? method.refused : method.history,
         member ? &*member : nullptr, standing);
}

Outcome Monitor::on_calls(std::span<const Call> calls, const Standing& standing) {
  Outcome outcome;
  Evaluation evaluation{*this, standing};
  for (std::size_t i = 0; i < calls.size() && outcome.violated.empty(); ++i) {
    on_call(calls[i], evaluation, outcome);
    const bool ends_run = i + 1 == calls.size() || calls[i + 1].component != calls[i].component;
    if (!ends_run && outcome.violated.empty()) continue;
    for (Violated& violated : check_state(evaluation, &calls[i])) {
      violated.message = "after " + call_text(checks(), calls[i], names()) + " of " +
                         names()[calls[i].component] + ", " + violated.message;
      outcome.violated.push_back(std::move(violated));
    }
  }
  return outcome;
}

void Monitor::on_unacknowledged(const Call& input) {
  const std::optional<Value> member = member_of(input);
  const auto& cells = checks().histories[checks().methods[input.method].history].cells;
  for (const View view : {View::Ever, View::Anywhere}) {
    std::vector<Value>& stored =
        view == View::Ever ? components_[input.component].cells : anywhere_;
    for (const std::uint32_t cell : cells[static_cast<std::size_t>(view)]) {
      if (cell != nowhere) add_member(stored[cell], member ? &*member : nullptr);
    }
  }
}

void Monitor::begin_fresh() {
  end_fresh();
  if (checks().reads_fresh) fresh_after_ = greatest_;
}

void Monitor::end_fresh() {
  fresh_after_ = -1;
  fresh_ = Value{Value::List{}};
}

/// With `latest`, it evaluates only what that call can have changed.
std::vector<Violated> Monitor::check_state(Evaluation& evaluation, const Call* latest) const {
  std::vector<Violated> violated;
  for (const Invariant& invariant : checks().invariants) {
    if (invariant.state == nowhere) continue;
    const mommie::Definition& definition = checks().program.definitions[invariant.state];
    evaluation.enter(definition.frame);
    const bool holds = latest != nullptr && invariant.is_pointwise
                           ? evaluation.holds_at(definition.value, latest->component)
                           : evaluation.holds(definition.value);
    if (holds) continue;
    violated.push_back(
        {invariant.name, "the invariant is " + evaluation.explain(definition.value)});
  }
  return violated;
}

std::vector<Violated> Monitor::check_state(const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  return check_state(evaluation, nullptr);
}

/// Extends `bound` by each combination of the candidates, and adds the cases that are open.
void Monitor::collect(Obligation& bound, Evaluation& evaluation, std::span<const Value> candidates,
                      std::vector<Obligation>& open) const {
  if (!candidates.empty()) {
    for (const Value& value : candidates.front().list()) {
      bound.values.push_back(value);
      collect(bound, evaluation, candidates.subspan(1), open);
      bound.values.pop_back();
    }
    return;
  }
  const mommie::Property& property = checks().program.properties[bound.property];
  evaluation.enter(property, bound.values);
  if (evaluation.value(property.parts[0]).value_or(Value::boolean(true)).truth()) {
    open.push_back(bound);
  }
}

std::vector<Obligation> Monitor::obligations(const Standing& standing,
                                             std::set<std::uint32_t>* caused) const {
  Evaluation evaluation{*this, standing};
  std::vector<Obligation> open;
  for (std::uint32_t number = 0; number < checks().program.properties.size(); ++number) {
    const mommie::Property& property = checks().program.properties[number];
    if (property.kind != mommie::PropertyKind::LeadsTo) continue;
    Value::List candidates;
    for (const mommie::Binding& binding : property.binders) {
      candidates.push_back(evaluation.candidates(property, binding));
    }
    Obligation bound{.property = number};
    std::vector<Obligation> cases;
    collect(bound, evaluation, candidates, cases);
    if (caused != nullptr && !cases.empty()) caused->insert(number);
    for (std::size_t i = 0; i < property.binders.size(); ++i) {
      if (uses_slot(property.parts[1], property.binders[i].slot)) continue;
      for (Obligation& obligation : cases) obligation.values[i] = Value{};
    }
    std::ranges::sort(cases, std::less{});
    cases.erase(std::unique(cases.begin(), cases.end()), cases.end());
    for (Obligation& obligation : cases) {
      evaluation.enter(property, obligation.values);
      if (!evaluation.holds(property.parts[1])) open.push_back(std::move(obligation));
    }
  }
  return open;
}

bool Monitor::is_met(const Obligation& obligation, const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  const mommie::Property& property = checks().program.properties[obligation.property];
  evaluation.enter(property, obligation.values);
  return evaluation.holds(property.parts[1]);
}

std::string Monitor::describe(const Obligation& obligation, const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  const mommie::Property& property = checks().program.properties[obligation.property];
  evaluation.enter(property, obligation.values);
  std::string bound;
  for (const mommie::Binding& binding : property.binders) {
    if (uses_slot(property.parts[1], binding.slot)) evaluation.append_slot(bound, binding.slot);
  }
  return property.name + (bound.empty() ? "" : " (" + bound + ')') + ": the consequence is " +
         evaluation.explain(property.parts[1]);
}

bool Monitor::is_reached(std::uint32_t property, const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  const mommie::Property& declared = checks().program.properties[property];
  evaluation.enter(declared.frame);
  return evaluation.holds(declared.parts[0]);
}

std::optional<Value> Monitor::value_of(std::uint32_t definition, const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  const mommie::Definition& declared = checks().program.definitions[definition];
  evaluation.enter(declared.frame);
  return evaluation.value(declared.value);
}

std::vector<Call> Monitor::answers(const Reaction& reaction, const Call& output,
                                   const Standing& standing) const {
  Evaluation evaluation{*this, standing};
  const mommie::Definition& definition = checks().program.definitions[reaction.clause.definition];
  evaluation.enter(definition.frame, &output);
  const std::optional<Value> value = evaluation.value(definition.value);
  std::vector<Call> calls;
  if (!value) return calls;
  const auto add = [&](const Value& answer) {
    const Value::List& fields = answer.list();
    const std::uint32_t destination = fields.front().as_principal().value;
    if (!std::ranges::binary_search(setting_->components, destination)) return;
    calls.push_back({destination, reaction.input, {fields.begin() + 1, fields.end()}});
  };
  if (!reaction.chooses) add(*value);
  if (reaction.chooses) {
    for (const Value& choice : value->list()) add(choice.list().back());
  }
  return calls;
}

void Monitor::encode(Writer& out) const {
  const std::vector<Cell>& cells = checks().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].view == View::Anywhere) {
      encode_value(anywhere_[i], out);
      continue;
    }
    for (const ComponentState& state : components_) encode_value(state.cells[i], out);
  }
  for (const ComponentState& state : components_) {
    for (const Term& term : state.terms) {
      out.varint(term.is_open ? static_cast<std::uint64_t>(term.joined_after) + 1 : 0);
    }
    out.varint(state.renewals);
    out.varint(static_cast<std::uint64_t>(state.joins));
  }
  out.varint(generation_);
  out.varint(static_cast<std::uint64_t>(greatest_));
  out.varint(static_cast<std::uint64_t>(fresh_after_) + 1);
  encode_value(fresh_, out);
}

}  // namespace parley::checks
