// SPDX-License-Identifier: Apache-2.0
//
// A transition as an action: what must be so, and what is so afterwards.
#include <algorithm>
#include <utility>

#include "apps/lang/mommie/start_priority.h"
#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// Each name on a line of its own, and the rest below them.
Layout heads_above(const std::vector<Head>& heads, const Layout& rest) {
  if (heads.empty()) return rest;
  Layout all;
  for (std::size_t i = 0; i < heads.size(); ++i) {
    const Layout value = heads[i].value.layout.aligned();
    if (heads[i].exists) {
      all += "\\E " + heads[i].name + " \\in " + value + " :";
    } else {
      const bool goes_on = i > 0 && !heads[i - 1].exists;
      const bool ends = i + 1 == heads.size() || heads[i + 1].exists;
      all += (goes_on ? "    " : "LET ") + heads[i].name + " == " + value;
      if (ends) all += Layout::new_line() + "IN";
    }
    all += Layout::new_line();
  }
  return (all + "  " + rest).aligned();
}

/// Whether it speaks of what clauses or inputs bound, or binds names itself.
bool uses_names(const Expr& guard) {
  bool found = false;
  for_each_expression(guard, [&](const Expr& part) { found |= part.op == Op::Local; });
  return found;
}

bool can_fire_again(const Transition& transition) {
  return transition.trigger == TriggerForm::Input || transition.trigger == TriggerForm::Timeout ||
         transition.trigger == TriggerForm::Condition || transition.trigger == TriggerForm::Free;
}

}  // namespace

/// Effect: the trigger has what an event asks for, before anything is bound by clauses.
void TlaWriter::event(const Transition& transition, Place& place, Trigger& trigger) {
  const TlaNames::OfRole& names = names_.roles[place.role];
  Terms& conditions = trigger.of_state;
  const auto within_budget = [&](const std::string& event) {
    conditions.push_back(
        infix(applied(field("counts", event), place.self), "<", field("Budget", event)));
  };
  switch (transition.trigger) {
    case TriggerForm::Statements:
    case TriggerForm::Condition:
      break;
    case TriggerForm::Free:
      for (const std::uint32_t slot : transition.parameters) {
        trigger.heads.push_back(
            {place.slots[slot].layout.text(0), values(transition.frame[slot].type), true});
      }
      break;
    case TriggerForm::Input: {
      within_budget(names.inputs[transition.event]);
      const Signature& input = program_.roles[place.role].inputs[transition.event];
      for (std::size_t i = 0; i < transition.parameters.size(); ++i) {
        trigger.heads.push_back({place.slots[transition.parameters[i]].layout.text(0),
                                 values(input.parameters[i].type), true});
      }
      break;
    }
    case TriggerForm::Timeout: {
      const std::string& timer = names.timers[transition.event];
      if (transition.parameters.empty()) {
        conditions.push_back(infix(timer_term(place.role, transition.event, {}), "\\in",
                                   applied("timers", place.self)));
      } else {
        trigger.heads.push_back(
            {place.slots[transition.parameters.front()].layout.text(0),
             call(uses("RunningKeys"), {applied("timers", place.self), '"' + timer + '"'}), true});
      }
      within_budget(timer);
      break;
    }
    case TriggerForm::Start:
      if (needs_.crashes) conditions.push_back(infix(applied("lives", place.self), "=", "0"));
      break;
    case TriggerForm::Recover:
      conditions.push_back(infix(applied("lives", place.self), ">", "0"));
      trigger.identity.push_back(applied("lives", place.self));
      break;
  }
}

/// `in_order`: the conditions so far must be evaluated before the clause, and only if they hold
/// is the clause evaluated.
void TlaWriter::clause(const TriggerOrder::Part& part, bool in_order, Place& place,
                       Trigger& trigger) {
  const auto append = [](auto& from, auto& into) {
    std::move(from.begin(), from.end(), std::back_inserter(into));
  };
  PatternTerms terms = pattern(part.pattern, place, true);
  if (in_order && !trigger.conditions.empty()) {
    Term& candidates = terms.heads.front().value;
    candidates = if_else(conjunction(std::exchange(trigger.conditions, {})), candidates, set({}));
  }
  append(terms.heads, trigger.heads);
  append(terms.conditions, trigger.conditions);
  append(terms.identity, trigger.identity);
  for (const Expr& condition : part.then) trigger.conditions.push_back(guard(condition, place));
}

Trigger TlaWriter::trigger(const Transition& transition, std::uint32_t number, Place& place) {
  Trigger result{
      .identity = {place.self, '"' + names_.roles[place.role].transitions[number] + '"'}};
  event(transition, place, result);
  bool in_order = false;
  for_each_condition(transition,
                     [&](const Expr& part) { in_order = in_order || is_partial(part); });
  const TriggerOrder order{transition};
  for (const Expr& condition : order.first) {
    const bool must_wait = uses_names(condition) || (in_order && !result.conditions.empty());
    (must_wait ? result.conditions : result.of_state).push_back(guard(condition, place));
  }
  for (const TriggerOrder::Part& part : order.parts) clause(part, in_order, place, result);
  for (const Unless& unless : transition.unless) {
    result.conditions.push_back(negated(exists(unless.pattern, place)));
  }
  if (can_fire_again(transition)) {
    result.identity.clear();
  } else {
    result.conditions.push_back(infix(tuple(result.identity), "\\notin", "fired"));
  }
  return result;
}

std::string TlaWriter::action(std::uint32_t role, std::uint32_t number) {
  const Transition& transition = program_.roles[role].transitions[number];
  const TlaNames::OfRole& names = names_.roles[role];
  Place place = this->place(transition.frame, role);
  const bool hears = this->hears(transition);
  if (hears) place.arriving = "arriving";
  Trigger trigger = this->trigger(transition, number, place);
  if (needs_.lies || needs_.begins) {
    const bool begins =
        has_start_priority(program_, needs_.shape, program_.roles[role], transition);
    const Term ready = begins ? infix("self", "\\notin", "byzantine") : call("Ready", {place.self});
    if (needs_.lies || !begins) {
      trigger.of_state.insert(trigger.of_state.begin(), ready);
    }
  }

  Changes changes;
  std::vector<Head> inner;
  place.changes = &changes;
  place.heads = &inner;
  place.body = &transition.body;
  place.durable = transition.durable;
  if (transition.trigger == TriggerForm::Timeout) {
    std::optional<Term> key;
    if (!transition.parameters.empty()) key = place.slots[transition.parameters.front()];
    set_timer(transition.event, key, false, place);
  }
  if (transition.trigger == TriggerForm::Input) {
    Terms event{place.self, '"' + names.inputs[transition.event] + '"'};
    for (const std::uint32_t slot : transition.parameters) event.push_back(place.slots[slot]);
    changes.happened.members.push_back(tuple(event));
  }
  block(transition.body, place);
  Terms updates = effects(transition, trigger.identity, place);
  if (!inner.empty()) updates = {heads_above(inner, bullets(updates))};

  // What the state alone decides comes first: TLC then looks no further.
  Terms conjuncts = std::move(trigger.of_state);
  Terms rest = std::move(trigger.conditions);
  std::move(updates.begin(), updates.end(), std::back_inserter(rest));
  if (trigger.heads.empty()) {
    std::move(rest.begin(), rest.end(), std::back_inserter(conjuncts));
  } else {
    conjuncts.push_back(heads_above(trigger.heads, bullets(rest)));
  }
  return "\\* " + place_of(transition.span) + "\n" +
         step(names.transitions[number], conjuncts, hears);
}

bool TlaWriter::hears(const Transition& transition) const {
  const auto& clauses = transition.clauses;
  return transition.trigger != TriggerForm::Input &&
         std::any_of(clauses.begin(), clauses.end(), [&](const Pattern& clause) {
           return !needs_.shape.watched[clause.record] && needs_.may_miss(clause.record);
         });
}

/// What is so after the step, for each variable.
Terms TlaWriter::effects(const Transition& transition, const Terms& identity, Place& place) {
  const TlaNames::OfRole& names = names_.roles[place.role];
  const Changes& changes = *place.changes;
  Terms updates;
  if (!changes.evaluated.empty()) {
    updates.push_back(infix("FALSE", "\\notin", changes.evaluated.set()));
  }
  std::set<std::string> changed;
  const auto becomes = [&](const std::string& variable, const Term& value) {
    changed.insert(variable);
    updates.push_back(infix(variable + "'", "=", value));
  };
  if (!changes.variables.empty()) {
    NamedTerms fields;
    for (const auto& [variable, change] : changes.variables) {
      fields.emplace_back(
          "![self]." + tla_field(program_.roles[place.role].variables[variable].name),
          change.from_old);
    }
    becomes(names.variable, except(names.variable, fields));
  }
  NamedTerms said;
  std::map<std::uint32_t, Term> watched;
  for (const auto& [record, added] : changes.published) {
    const std::string type = tla_field(program_.records[record].name);
    Term all = added.set();
    if (needs_.shape.watched[record]) {
      // What a node says to itself, too, it knows at once.
      const std::string name = bind("new" + type, place);
      place.heads->push_back({name, all});
      all = name;
      watched[record] = all;
    }
    said.emplace_back("!." + type, infix("@", "\\cup", all));
  }
  if (!said.empty()) {
    const Term larger = except("pool", said);
    becomes("pool", needs_.lies ? call("WithLies", {larger}) : larger);
  }
  for (const auto& [variable, added] : changes.logged) {
    becomes(variable, infix(variable, "\\cup", added.set()));
  }
  const NamedTerms heard = known_changes(transition, watched, place);
  if (!heard.empty()) becomes("known", except("known", heard));
  if (!identity.empty()) becomes("fired", infix("fired", "\\cup", set({tuple(identity)})));
  if (changes.timers)
    becomes("timers", except("timers", {{"![self]", changes.timers->now.from_old}}));
  if (!changes.happened.empty()) {
    becomes("happened", infix("happened", "\\cup", changes.happened.set()));
  }
  const bool input = transition.trigger == TriggerForm::Input;
  if (input || transition.trigger == TriggerForm::Timeout) {
    const std::string& event = (input ? names.inputs : names.timers)[transition.event];
    becomes("counts", except("counts", {{"!." + event + "[self]", "@ + 1"}}));
  }
  if (changed.size() < state_.size()) updates.push_back(unchanged(changed));
  return updates;
}

Term TlaWriter::unchanged(const std::set<std::string>& changed) const {
  Terms same;
  for (const std::string& variable : state_) {
    if (!changed.contains(variable)) same.push_back(variable);
  }
  return "UNCHANGED " + (same.size() == 1 ? same.front() : tuple(same)).layout;
}

}  // namespace parley::mommie
