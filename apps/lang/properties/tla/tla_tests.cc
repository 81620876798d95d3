// SPDX-License-Identifier: Apache-2.0
//
// A TEST of a protocol as a module that gives the constants their values, and as TLC
// configurations.
#include <algorithm>

#include "apps/lang/mommie/walk.h"
#include "apps/lang/properties/tla/tla_checks.h"

namespace parley::properties {
namespace {

/// A LEADSTO is checked for the numbers up to a little more than any that the test names.
std::int64_t greatest_number(const checks::Checks& checks, const checks::Test& test) {
  std::int64_t greatest = 1;
  std::vector<std::uint32_t> definitions = test.bounds;
  for (const checks::Test::Input& input : test.inputs) {
    if (input.values != checks::nowhere) definitions.push_back(input.values);
    greatest = std::max<std::int64_t>(greatest, input.limit.value_or(0));
  }
  for (const std::uint32_t definition : definitions) {
    mommie::for_each_expression(
        checks.program.definitions[definition].value, [&](const mommie::Expr& part) {
          if (part.op != mommie::Op::Literal || part.type.kind != mommie::TypeKind::Int) return;
          greatest = std::max(greatest, part.value.number());
        });
  }
  return greatest;
}

}  // namespace

/// Returns the value of Members, and appends the components and then the groups to `entities`.
std::string TlaChecks::members_of(const checks::Test& test, std::vector<std::string>& entities) {
  for (std::uint32_t i = 1; i <= test.components; ++i) {
    entities.push_back(named("$c" + std::to_string(i)));
  }
  std::string text;
  std::size_t begin = 0;
  for (bool is_root = false; !is_root;) {
    const std::size_t end = entities.size();
    is_root = end - begin <= test.fanout;
    for (; begin < end; begin = std::min(end, begin + test.fanout)) {
      Terms members;
      for (std::size_t i = begin; i < std::min(end, begin + test.fanout); ++i) {
        members.emplace_back(entities[i]);
      }
      const std::size_t group = entities.size() - test.components + 1;
      entities.push_back(named(is_root ? "$root" : "$group" + std::to_string(group)));
      if (!text.empty()) text += " @@\n  ";
      text += entities.back() + " :> " + tuple(members).layout.text(1'000);
    }
  }
  return text;
}

std::string TlaChecks::inputs_of(const checks::Test& test) {
  const std::string one = named("$one");
  Terms inputs;
  Terms numbers = {"{1}"};
  Terms strings;
  NamedTerms limits;
  for (const checks::Test::Input& input : test.inputs) {
    const checks::Method& method = checks_.methods[input.method];
    const Term values = input.values == checks::nowhere
                            ? infix("1", "..", std::to_string(input.limit.value_or(1)))
                            : Term{definition(input.values)};
    Terms event = event_of(input.method, one);
    for (std::size_t i = 0; i < method.encoded.size(); ++i) {
      const Term all = image(event[i + 1], {{one, values}});
      if (method.encoded[i].kind == TypeKind::Int) numbers.push_back(all);
      if (method.encoded[i].kind == TypeKind::String) strings.push_back(all);
    }
    if (method.encoded.empty()) event.emplace_back(one);  // Tells the calls apart.
    inputs.push_back(image(tuple(event), {{one, values}}));
    limits.emplace_back(tla_string(method.name), input.limit ? Term{std::to_string(*input.limit)}
                                                             : call("Cardinality", {values}));
  }
  std::string limit;
  for (const auto& [name, count] : limits) {
    limit += (limit.empty() ? "" : " @@ ") + name + " :> " + count.layout.text(1'000);
  }
  const std::string above = std::to_string(greatest_number(checks_, test) + 1);
  return defined("$MC_Inputs", united(inputs)) +
         defined("$MC_Limit", limit.empty() ? "<<>>" : limit) +
         defined("$MC_Numbers", united(numbers)) + defined("$MC_Strings", united(strings)) +
         defined("$MC_Observed", infix("0", "..", above));
}

std::vector<tla::File> TlaChecks::instance(const checks::Test& test, const std::string& module,
                                           const std::string& bound) {
  std::vector<std::string> entities;
  const std::string members = members_of(test, entities);
  std::string text = "---- MODULE " + module + " ----\n";
  if (test.span.somewhere()) text += base_.remark("", test.span);
  if (test.exclusions + test.joins > 0) {
    text +=
        "\\* The specification has no false suspicions and no late starts: EXCLUDE and JOIN are "
        "left out.\n";
  }
  text += "EXTENDS " + module_ + "_checks, TLC\n\nCONSTANTS ";
  std::string constants = "CONSTANTS\n  Undefined = Undefined\n";
  for (const std::string& entity : entities) {
    text += entity + (&entity == &entities.back() ? "\n\n" : ", ");
    constants.append("  ").append(entity).append(" = ").append(entity).append("\n");
  }
  text += named("$MC_Members ==\n  ") + members + '\n';
  text += defined("$MC_InOrder", tuple({entities.begin(), entities.begin() + test.components}));
  text += inputs_of(test);
  text += defined("$MC_Budget", tla::record({{"crashes", std::to_string(test.crashes)},
                                             {"restarts", std::to_string(test.restarts)}}));
  constants += named(R"(  Members <- $MC_Members
  Numbers <- $MC_Numbers
  Logged <- $Queued
  $InOrder <- $MC_InOrder
  $Inputs <- $MC_Inputs
  $Limit <- $MC_Limit
  $Budget <- $MC_Budget
  $Observed <- $MC_Observed
  $Strings <- $MC_Strings
CHECK_DEADLOCK FALSE
)");
  if (!bound.empty()) constants += "CONSTRAINT Bound\n";
  std::string invariants = "INVARIANTS\n";
  std::string properties;
  for (const std::string& name : invariant_names_) invariants += "  " + name + '\n';
  for (std::uint32_t i = 0; i < checks_.program.properties.size(); ++i) {
    if (test.skips(checks_.program.properties[i].name)) continue;
    if (checks_.program.properties[i].kind == mommie::PropertyKind::LeadsTo) {
      properties += "PROPERTY " + property_names_[i] + '\n';
    } else {
      invariants += named("  \\* $Never" + property_names_[i]) + '\n';
    }
  }
  std::vector<tla::File> files = {
      {module + ".tla", text + (bound.empty() ? "" : "\n") + bound + "\n====\n"},
      {module + ".cfg", named("SPECIFICATION $CheckedSpec\n") + constants + invariants}};
  if (properties.empty()) return files;
  files.push_back(
      {module + "_live.cfg", named("SPECIFICATION $FairSpec\n") + constants + properties});
  return files;
}

std::vector<tla::File> TlaChecks::instances() {
  if (checks_.tests.empty()) {
    checks::Test usual{.components = 3, .fanout = 3};
    for (std::uint32_t i = 0; i < checks_.callbacks; ++i) {
      const checks::Method& method = checks_.methods[i];
      if (method.encoded.size() > (method.takes_number() ? 1U : 0U)) continue;
      usual.inputs.push_back({.method = i, .limit = 1});
    }
    return instance(usual, module_ + "_default", base_.bound_of_numbers());
  }
  std::vector<tla::File> files;
  std::set<std::string> taken = {"group", "hierarchy", "checks", "expressions"};
  for (const checks::Test& test : checks_.tests) {
    std::string name = test.name;
    while (taken.contains(name) || taken.contains(name + "_live")) name += '_';
    taken.insert({name, name + "_live"});
    Terms bounds;
    for (const std::uint32_t bound : test.bounds) bounds.emplace_back(definition(bound));
    const std::string bound = bounds.empty() ? "" : defined("Bound", conjunction(bounds));
    std::ranges::move(instance(test, module_ + '_' + name, bound), std::back_inserter(files));
  }
  return files;
}

}  // namespace parley::properties
