// SPDX-License-Identifier: Apache-2.0
//
// The histories that the checks read, as the variable `past`, and the steps that add calls to them.
// It follows checks/monitor.cc.
#include "apps/lang/properties/tla/tla_checks.h"

namespace parley::properties {
namespace {

using checks::View;

/// The rules represent a pair as a tuple, and the checks represent it as a record.
Term converted(const Type& type, const Term& value, bool for_checks) {
  if (type.kind != TypeKind::Pair) return value;
  const Term first = converted(type.arguments[0],
                               for_checks ? applied(value, "1") : field(value, "fst"), for_checks);
  const Term second = converted(type.arguments[1],
                                for_checks ? applied(value, "2") : field(value, "snd"), for_checks);
  return for_checks ? record({{"fst", first}, {"snd", second}}) : tuple({first, second});
}

}  // namespace

std::string TlaChecks::cell_name(std::uint32_t cell) const {
  constexpr const char* views[] = {"Component_", "Ever_", "Member_", "Latest_", "Anywhere_"};
  const checks::Cell& of = checks_.cells[cell];
  return views[static_cast<std::size_t>(of.view)] + checks_.histories[of.history].name;
}

/// The substitution for the variable of one role of the checks.
std::string TlaChecks::view(View view) {
  const auto role = static_cast<std::size_t>(view);
  const std::vector<mommie::Variable>& variables = checks_.program.roles[role].variables;
  if (variables.empty()) return {};
  Terms values;
  if (view == View::Hierarchy) values = {"up", "full \\cap up", named("$past.fresh")};
  for (std::size_t i = 0; view != View::Hierarchy && i < checks_.histories.size(); ++i) {
    const std::uint32_t cell = checks_.histories[i].cells[role][0];
    if (cell == checks::nowhere) {
      values.emplace_back("Undefined");
      continue;
    }
    const Term stored = field(named("$past"), cell_name(cell));
    values.push_back(view == View::Anywhere ? stored : applied(stored, "self"));
  }
  if (view == View::Component) {
    values.push_back(
        if_else("self \\in full", named("$past.joined_after[self]"), named("$past.greatest")));
    values.emplace_back("1");
    values.emplace_back(named("$past.joins[self]"));
  }
  NamedTerms fields;
  for (std::size_t i = 0; i < variables.size(); ++i) {
    const bool is_read = values[i].layout.text(1'000) != "Undefined";
    if (is_read) fields.emplace_back(tla_field(variables[i].name), values[i]);
  }
  const Layout substitution = library_.variables[role] + " <- " +
                              function("self", "Components", tla::record(fields)).layout.aligned();
  return ',' + (Layout::line() + substitution).indented().text(100);
}

std::string TlaChecks::histories() {
  NamedTerms first = {{"happened", "{}"},
                      {"greatest", "0"},
                      {"fresh_after", "-1"},
                      {"fresh", "{}"},
                      {"joined_after", function("self", "Components", "0")},
                      {"joins", function("self", "Components", "1")}};
  for (std::uint32_t i = 0; i < checks_.cells.size(); ++i) {
    const checks::Cell& cell = checks_.cells[i];
    if (cell.forgets) continue;
    const Term none = cell.view == View::Latest ? "<<>>" : "{}";
    first.emplace_back(cell_name(i),
                       cell.view == View::Anywhere ? none : function("self", "Components", none));
  }
  std::string text = named("$Expression == INSTANCE ") + module_ + "_expressions WITH\n  " +
                     library_.constants.front() +
                     named(" <- Components,\n  InOrder <- $InOrder,\n  happened <- $past.happened");
  for (std::size_t role = 0; role <= static_cast<std::size_t>(View::Hierarchy); ++role) {
    text += view(static_cast<View>(role));
  }
  return text + "\n\n" + defined("$NoPast", tla::record(first)) +
         "\n\\* The histories after a component has crashed.\n" +
         defined("$Forgotten(self)", forgotten()) + '\n';
}

Term TlaChecks::forgotten() {
  NamedTerms changes = {{"!.happened", filtered("event", "@", "event[1] # self")},
                        {"!.joined_after[self]", "0"}};
  for (std::uint32_t i = 0; i < checks_.cells.size(); ++i) {
    const checks::Cell& cell = checks_.cells[i];
    if (cell.forgets || cell.view == View::Ever || cell.view == View::Anywhere) continue;
    changes.emplace_back("!." + cell_name(i) + "[self]", cell.view == View::Latest ? "<<>>" : "{}");
  }
  return except(named("$past"), changes);
}

Terms TlaChecks::arguments_of(std::uint32_t method) const {
  Terms arguments;
  for (const Type& type : checks_.methods[method].encoded) {
    arguments.push_back(
        converted(type, applied("event", std::to_string(arguments.size() + 2)), true));
  }
  return arguments;
}

Terms TlaChecks::event_of(std::uint32_t method, const Term& member) const {
  const checks::Method& of = checks_.methods[method];
  if (of.encoded.size() == 1) return {tla_string(of.name), converted(of.encoded[0], member, false)};
  Terms event = {tla_string(of.name)};
  for (std::size_t i = 0; i < of.encoded.size(); ++i) {
    event.push_back(
        converted(of.encoded[i], field(member, tla_field(of.parameters[i].name)), false));
  }
  return event;
}

Term TlaChecks::evaluated(const checks::Clause& clause) {
  Terms arguments = arguments_of(clause.method);
  arguments.insert(arguments.begin(), "self");
  return call(definition(clause.definition), arguments);
}

void TlaChecks::record(NamedTerms& changes, std::uint32_t history, const Term& members,
                       const Term& latest) {
  for (const auto& cells : checks_.histories[history].cells) {
    if (cells[0] == checks::nowhere) continue;
    const View view = checks_.cells[cells[0]].view;
    const Term more = view == View::Latest ? tuple({latest}) : infix("@", "\\cup", members);
    changes.emplace_back("!." + cell_name(cells[0]) + (view == View::Anywhere ? "" : "[self]"),
                         view == View::Member ? if_else("self \\in full", more, "@") : more);
  }
}

void TlaChecks::record_call(NamedTerms& changes, std::uint32_t method, bool refused) {
  const checks::Method& of = checks_.methods[method];
  const std::uint32_t history = refused ? of.refused : of.history;
  Terms arguments = arguments_of(method);
  NamedTerms fields;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    fields.emplace_back(tla_field(of.parameters[i].name), arguments[i]);
  }
  if (arguments.empty()) {
    record(changes, history, "{Cardinality(@) + 1}", if_else("@ = <<>>", "1", "@[1] + 1"));
  } else {
    const Term member = arguments.size() == 1 ? arguments.front() : tla::record(fields);
    record(changes, history, set({member}), member);
  }
  if (refused || checks_.histories[history].cells[0][0] == checks::nowhere) return;
  arguments.insert(arguments.begin(), {"self", tla_string(library_.events[method])});
  changes.emplace_back("!.happened", infix("@", "\\cup", set({tuple(arguments)})));
}

/// The action that records `event`, which is a call of the method.
Term TlaChecks::recorded(std::uint32_t method, bool refused) {
  const checks::Method& of = checks_.methods[method];
  NamedTerms changes;
  if (!of.is_output && of.takes_number() && (checks_.reads_fresh || checks_.reads_joined_after)) {
    changes.emplace_back("!.greatest", if_else("event[2] > @", "event[2]", "@"));
    changes.emplace_back("!.fresh", if_else(named("$past.fresh_after \\in 0..(event[2] - 1)"),
                                            "@ \\cup {event[2]}", "@"));
  }
  for (const checks::Derived& derived : checks_.derived) {
    for (const checks::Clause& clause : derived.clauses) {
      if (clause.method == method) record(changes, derived.history, evaluated(clause), {});
    }
  }
  record_call(changes, method, refused);
  const Term past = changes.empty() ? Term{named("$past")} : except(named("$past"), changes);
  NamedTerms choices;
  Terms answers = {named("$answers")};
  for (const checks::Reaction& reaction : checks_.reactions) {
    if (reaction.clause.method != method) continue;
    const std::string choice = named("$choice" + std::to_string(choices.size() + 1));
    const Term value = evaluated(reaction.clause);
    choices.emplace_back(choice,
                         reaction.chooses ? call(named("$OneOf"), {value}) : set({set({value})}));
    const std::string one = named("$one");
    Terms event = {tla_string(checks_.methods[reaction.input].name)};
    for (const mommie::Slot& parameter : checks_.methods[reaction.input].parameters) {
      event.push_back(converted(checks_.methods[reaction.input].encoded[event.size() - 1],
                                field(one, tla_field(parameter.name)), false));
    }
    answers.push_back(image(tuple({field(one, "the_destination"), tuple(event)}), {{one, choice}}));
  }
  return conjunction({infix(named("$past'"), "=", past),
                      quantified("\\E", choices, infix(named("$answers'"), "=", united(answers)))});
}

std::string TlaChecks::observe() {
  Terms cases;
  for (std::uint32_t i = 0; i < checks_.methods.size(); ++i) {
    const checks::Method& method = checks_.methods[i];
    Term action = recorded(i, false);
    if (method.refused != checks::nowhere) {
      // A question carries its answer after its arguments.
      action = if_else("event[Len(event)]", action, recorded(i, true));
    }
    cases.emplace_back(bullets({infix("event[1]", "=", tla_string(method.name)), action}));
  }
  const Term does = bullets(
      {"has[self].calls # <<>>", "has' = [has EXCEPT ![self].calls = Tail(@)]",
       cases.empty() ? Term{"FALSE"} : Term{bullets(cases, "\\/ ")},
       named("UNCHANGED <<heard, said, announced, full, up, epoch, yes, $given, $faults>>")});
  return "\\* The oldest call of a component enters the histories.\n" +
         defined("$Observe(self)", let({{"event", "Head(has[self].calls)"}}, does)) + '\n';
}

}  // namespace parley::properties
