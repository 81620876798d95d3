// SPDX-License-Identifier: Apache-2.0
//
// Where behaviours begin, the steps that no transition describes, and the whole of them.
#include <algorithm>

#include "apps/lang/mommie/start_priority.h"
#include "apps/lang/mommie/tla/tla_writer.h"

namespace parley::mommie {

std::string TlaWriter::initially() {
  Terms all;
  const auto is = [&](const std::string& variable, const Term& value) {
    all.push_back(infix(variable, "=", value));
  };
  const auto for_nodes = [&](const Term& value) { return function("self", "Nodes", value); };
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    if (program_.roles[role].variables.empty()) continue;
    NamedTerms fields;
    for (const Variable& variable : program_.roles[role].variables) {
      fields.emplace_back(tla_field(variable.name), alone(variable.first, role, variable.type));
    }
    is(names_.roles[role].variable, function("self", members(role), record(fields)));
  }
  if (needs_.lies) {
    const Term few = infix(call("Cardinality", {"liars"}), "<=", field("Budget", "byzantine"));
    all.push_back(infix("byzantine", "\\in", filtered("liars", "SUBSET MayLie", few)));
  }
  if (needs_.stops) {
    const Term few = infix(call("Cardinality", {"members"}), "<=", field("Budget", "stopping"));
    const Term among = needs_.lies ? infix("MayStop", "\\", "byzantine") : "MayStop";
    all.push_back(infix("stopping", "\\in", filtered("members", prefixed("SUBSET ", among), few)));
  }
  NamedTerms pool;
  NamedTerms known;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    const std::string type = tla_field(program_.records[number].name);
    if (needs_.said[number]) pool.emplace_back(type, set({}));
    if (needs_.shape.watched[number]) known.emplace_back(type, set({}));
  }
  is("pool", needs_.lies ? call("WithLies", {record(pool)}) : record(pool));
  if (needs_.known) is("known", for_nodes(record(known)));
  is("fired", set({}));
  if (needs_.timers) is("timers", for_nodes(set({})));
  if (needs_.events) is("happened", set({}));
  NamedTerms counts;
  for (const TlaNames::OfRole& role : names_.roles) {
    for (const auto* events : {&role.inputs, &role.timers}) {
      for (const std::string& event : *events) counts.emplace_back(event, for_nodes("0"));
    }
  }
  if (needs_.events || needs_.timers) is("counts", record(counts));
  if (needs_.crashes) is("lives", for_nodes("0"));
  if (needs_.forgets) is("forgotten", set({}));
  if (!needs_.shape.sites.empty()) is("publications", set({}));
  if (needs_.auditors) is("audited", set({}));
  const std::string ready = this->ready();
  return ("Init ==" + (Layout::new_line() + bullets(all)).indented()).text(columns) + "\n\n" +
         ready;
}

/// Whatever else a node does waits for these.
std::string TlaWriter::ready() {
  if (!needs_.lies && !needs_.begins) return {};
  Terms all;
  if (needs_.lies) all.push_back(infix("self", "\\notin", "byzantine"));
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const auto& transitions = program_.roles[role].transitions;
    for (std::uint32_t i = 0; i < transitions.size(); ++i) {
      if (!has_start_priority(program_, needs_.shape, program_.roles[role], transitions[i]))
        continue;
      Place place = this->place(transitions[i].frame, role);
      const Trigger trigger = this->trigger(transitions[i], i, place);
      Terms conditions{infix("self", "\\in", members(role))};
      conditions.insert(conditions.end(), trigger.of_state.begin(), trigger.of_state.end());
      conditions.push_back(under(trigger.heads, conjunction(trigger.conditions)));
      all.push_back(negated(conjunction(conditions)));
    }
  }
  const std::string what =
      needs_.begins ? "\\* ON START and ON RECOVER run before any other step.\n" : "";
  return what + defined("Ready(self)", conjunction(all)) + "\n";
}

std::string TlaWriter::deliveries() {
  if (!needs_.known) return {};
  Terms any;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (!needs_.shape.watched[number]) continue;
    const std::string type = tla_field(program_.records[number].name);
    const Term known = field(applied("known", "self"), type);
    const std::string arriving = deliveries_hear() ? "arriving" : "pool";
    Place place;
    const Term addressed = heard(number, call(uses("For"), {"self", field(arriving, type)}));
    const Term missing = infix(unforgotten(number, addressed, place), "\\", known);
    const Term received =
        except("known", {{"![self]." + type, infix("@", "\\cup", set({"statement"}))}});
    any.push_back(quantified("\\E", {{"statement", missing}}, infix("known'", "=", received)));
  }
  Terms all;
  if (needs_.lies || needs_.begins) all.push_back(call("Ready", {"self"}));
  all.push_back(any.size() == 1 ? any.front() : Term{bullets(any, "\\/ ")});
  all.push_back(unchanged({"known"}));
  return "\\* A node receives a statement whose delivery is modelled explicitly.\n" +
         step("Deliver", all, deliveries_hear());
}

bool TlaWriter::deliveries_hear() const {
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (needs_.shape.watched[number] && needs_.may_miss(number)) return true;
  }
  return false;
}

std::string TlaWriter::crash() {
  if (!needs_.crashes) return {};
  Terms all;
  std::set<std::string> changed{"lives", "fired"};
  const auto becomes = [&](const std::string& variable, const NamedTerms& changes) {
    changed.insert(variable);
    all.push_back(infix(variable + "'", "=", except(variable, changes)));
  };
  if (needs_.lies || needs_.begins) all.push_back(call("Ready", {"self"}));
  all.push_back(infix(call(uses("Sum"), {"Nodes", "lives"}), "<", field("Budget", "crashes")));
  all.push_back(infix("lives'", "=", except("lives", {{"![self]", "@ + 1"}})));
  Terms forgotten;
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    NamedTerms first;
    for (const Variable& variable : program_.roles[role].variables) {
      if (!variable.is_volatile) continue;
      first.emplace_back("![self]." + tla_field(variable.name),
                         alone(variable.first, role, variable.type));
    }
    const std::string& name = names_.roles[role].variable;
    if (!first.empty()) {
      changed.insert(name);
      const Term again = except(name, first);
      const Term next = program_.roles.size() == 1
                            ? again
                            : if_else(infix("self", "\\in", members(role)), again, name);
      all.push_back(infix(name + "'", "=", next));
    }
    const auto& transitions = program_.roles[role].transitions;
    for (std::size_t i = 0; i < transitions.size(); ++i) {
      const TriggerForm form = transitions[i].trigger;
      if (transitions[i].durable || form == TriggerForm::Input || form == TriggerForm::Timeout ||
          form == TriggerForm::Condition) {
        continue;
      }
      forgotten.push_back('"' + names_.roles[role].transitions[i] + '"');
    }
  }
  if (forgotten.empty()) {
    changed.erase("fired");
  } else {
    const Term kept =
        infix(infix("event[1]", "#", "self"), "\\/", infix("event[2]", "\\notin", set(forgotten)));
    all.push_back(infix("fired'", "=", filtered("event", "fired", kept)));
  }
  NamedTerms lost;
  for (std::uint32_t number = 0; number < program_.records.size(); ++number) {
    if (!needs_.shape.watched[number] || !program_.records[number].is_volatile) continue;
    lost.emplace_back("![self]." + tla_field(program_.records[number].name), set({}));
  }
  if (!lost.empty()) becomes("known", lost);
  if (needs_.forgets) {
    changed.insert("forgotten");
    const Term kept = infix(infix("event[1]", "#", "self"), "\\/", "event[5]");
    all.push_back(infix("forgotten'", "=", filtered("event", "forgotten", kept)));
  }
  if (needs_.timers) becomes("timers", {{"![self]", set({})}});
  if (changed.size() < state_.size()) all.push_back(unchanged(changed));
  return "\\* A crash resets whatever the node has not made durable to its initial value.\n" +
         step("Crash", all);
}

std::string TlaWriter::step(const std::string& name, const Terms& conjuncts, bool hears) const {
  const Layout inside = conjuncts.size() == 1 ? conjuncts.front().layout : bullets(conjuncts);
  return (name + (hears ? "(self, arriving) ==" : "(self) ==") +
          (Layout::new_line() + inside).indented())
             .text(columns) +
         "\n\n";
}

namespace {

/// One a line.
Term for_each(const char* quantifier, const Term& nodes, const Terms& list, const char* bullet) {
  const Layout inside = list.size() == 1 ? " " + list.front().layout
                                         : (Layout::new_line() + bullets(list, bullet)).indented();
  return std::string{quantifier} + " self \\in " + nodes.layout + " :" + inside;
}

struct NamedAction {
  std::string name{};
  bool hears = false;  ///< Which statements may arrive is a parameter.
  bool is_fair = true;
};

}  // namespace

std::string TlaWriter::next() {
  const std::string others = deliveries() + crash();
  Terms steps;
  Terms fair;
  bool some_hear = false;
  const auto add = [&](const Term& nodes, const std::vector<NamedAction>& actions) {
    Terms possible;
    Terms sure;
    for (const NamedAction& action : actions) {
      const auto hearing = [&](const std::string& statements) {
        return action.name + (action.hears ? "(self, " + statements + ')' : "(self)");
      };
      possible.emplace_back(hearing(all_arriving("self")));
      if (!action.is_fair) continue;
      some_hear |= action.hears;
      sure.emplace_back(std::string{"WF_vars("} +
                        (needs_.stops ? "self \\notin stopping /\\ " : "") +
                        hearing("Sincere(self)") + ')');
    }
    if (!possible.empty()) steps.push_back(for_each("\\E", nodes, possible, "\\/ "));
    if (!sure.empty()) fair.push_back(for_each("\\A", nodes, sure, "/\\ "));
  };
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    std::vector<NamedAction> actions;
    const auto& transitions = program_.roles[role].transitions;
    for (std::size_t i = 0; i < transitions.size(); ++i) {
      actions.push_back({names_.roles[role].transitions[i], hears(transitions[i]),
                         transitions[i].trigger != TriggerForm::Input &&
                             transitions[i].trigger != TriggerForm::Free});
    }
    add(members(role), actions);
  }
  std::vector<NamedAction> of_all;
  if (needs_.known) of_all.push_back({"Deliver", deliveries_hear()});
  if (needs_.crashes) of_all.push_back({.name = "Crash", .is_fair = false});
  add("Nodes", of_all);
  const auto block = [&](const char* name, const Terms& terms, const char* bullet) {
    return (std::string{name} + " ==" + (Layout::new_line() + bullets(terms, bullet)).indented())
               .text(columns) +
           "\n\n";
  };
  std::string text = others + block("Next", steps, "\\/ ") + "Spec == Init /\\ [][Next]_vars\n\n";
  if (fair.empty()) return text + "FairSpec == Spec\n\n";
  return text + (some_hear ? sincere() : "") +
         "\\* A step that stays enabled eventually happens; inputs and faults never have to.\n" +
         block("Fairness", fair, "/\\ ") + "FairSpec == Spec /\\ Fairness\n\n";
}

}  // namespace parley::mommie
