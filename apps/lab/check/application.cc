// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/application.h"

#include <algorithm>
#include <map>

#include "apps/lab/check/value_text.h"

namespace parley::mommie::check {

std::unique_ptr<ApplicationTest> ApplicationTest::open(const ado::Module& module, std::size_t test,
                                                       Diagnostics& diagnostics) {
  std::optional<ado::Model> model = ado::build_model(module, test, true, diagnostics);
  if (!model) return nullptr;
  auto opened = std::make_unique<ApplicationTest>(module, test, *std::move(model));
  const Program& program = opened->model_.program;
  std::optional<Instance> instance = make_instance(program, program.tests.front(), diagnostics);
  if (!instance) return nullptr;
  instance->application = &opened->model_;
  opened->instance_.push_back(*std::move(instance));
  return opened;
}

ApplicationTest::ApplicationTest(const ado::Module& module, std::size_t test, ado::Model model)
    : module_(module), number_(test), model_(std::move(model)) {}

std::vector<std::string> ApplicationTest::bounds() const {
  std::vector<std::string> all;
  const auto add = [&](std::string name, std::string_view sign, const std::string& value) {
    all.push_back(std::move(name.append(sign).append(value)));
  };
  for (const ado::Test::Client& client : test().clients) {
    const std::size_t count = client.calls.size();
    add(client.name, " makes ", count == 1 ? "1 call" : std::to_string(count).append(" calls"));
  }
  for (std::size_t i = 0; i < dapp().parts.size(); ++i) {
    const ado::Part& part = dapp().parts[i];
    if (part.is_list) add(part.name, " = ", std::to_string(test().list_lengths[i]));
  }
  for (const Test::Given& given : module_.program.tests[number_].constants) {
    const Constant& constant = module_.program.constants[given.constant];
    const Value& value = instance().constants[given.constant];
    add(constant.name, " = ", value_text(model_.program, *instance().test, constant.type, value));
  }
  add("FAIL", " <= ", std::to_string(test().failures));
  add("CRASH", " <= ", std::to_string(test().crashes));
  const auto has_result = [&](const ado::Test::Call& call) {
    return dapp().procedures[call.procedure].signature.result.has_value();
  };
  const auto reads = [&](const ado::Test::Client& client) {
    return std::ranges::any_of(client.calls, has_result);
  };
  if (dapp().refines != nowhere && std::ranges::none_of(test().clients, reads)) {
    all.emplace_back("no call returns a result (REFINES needs one to notice a wrong state)");
  }
  return all;
}

Report ApplicationTest::search(Options options, const Progress& progress) const {
  // There is one member, so a second thread would have nothing to do. ENDS needs every state.
  options.together = Options{}.together;
  options.reduction = options.compact = false;
  // A loop can make every batch a single state, and a translation copies all counterexamples.
  constexpr std::uint64_t states_between_reports = 256;
  std::uint64_t next_report = 0;
  std::size_t violations = 0;
  const Progress translating = [&](const Report& so_far) {
    if (so_far.states < next_report && so_far.violations.size() == violations) return true;
    next_report = so_far.states + states_between_reports;
    violations = so_far.violations.size();
    return progress(translated(so_far, false));
  };
  return translated(check::search(instance(), options, progress ? translating : Progress{}), true);
}

Report ApplicationTest::translated(Report report, bool is_final) const {
  // While the search goes on, this is an incomplete copy of one of `violations`.
  if (!is_final) report.violation.reset();
  list_properties(report, is_final);
  merge_actions(report, is_final);
  if (report.violation) {
    // An undefined expression has ended the search. False invariants have their own entries.
    std::erase_if(report.violation->invariants, [](const auto& one) { return !one.undefined; });
    report.violations.push_back(*report.violation);
  }
  for (Violation& violation : report.violations) {
    if (violation.fault != Fault::Property) continue;
    const std::string& name = violation.property->name;
    if (name != ado::refines_property) continue;
    violation.invariants.clear();
    std::string message = "REFINES does not hold: no order of the calls on ";
    message.append(module_.objects[dapp().refines].name).append(" explains their results");
    violation.described = {{name, std::move(message)}};
  }
  const auto unexpected = std::ranges::find(report.violations, false, &Violation::is_expected);
  if (unexpected != report.violations.end()) report.violation = *unexpected;
  return report;
}

void ApplicationTest::list_properties(Report& report, bool is_final) const {
  using Verdict = PropertyResult::Verdict;
  const bool is_complete = is_final && report.complete();
  const auto verdict_of = [&](const Property& property) {
    if (property.kind == PropertyKind::Sometimes) {
      if (is_final && !std::ranges::contains(report.never_happened, &property))
        return Verdict::Holds;
      return is_complete ? Verdict::Violated : Verdict::Undecided;
    }
    if (std::ranges::contains(report.violations, &property, &Violation::property))
      return Verdict::Violated;
    return is_complete ? Verdict::Holds : Verdict::Undecided;
  };
  // The invariants of several parts with the same ADO have one name.
  const auto add = [&](const Property& property) {
    const auto same = std::ranges::find(report.properties, property.name, &PropertyResult::name);
    if (same == report.properties.end()) {
      report.properties.push_back(
          {property.name, verdict_of(property), model_.expects(property.name)});
    } else {
      same->verdict = std::max(same->verdict, verdict_of(property));
    }
  };
  for (const Property& property : instance().properties) add(property);
  add(model_.ends);
}

/// Adds up the transitions of all clients, and names the remote steps that no client reaches.
void ApplicationTest::merge_actions(Report& report, bool is_final) const {
  const auto with_line = [](std::string text, const SourceSpan& span) {
    return std::move(text.append(" (line ").append(std::to_string(span.begin.line)).append(")"));
  };
  const std::vector<ActionCount> counts = std::exchange(report.actions, {});
  report.never_fired.clear();
  if (!is_final) return;
  std::map<std::string, std::size_t> places;
  std::vector<bool> is_reached(model_.positions.size());
  for (std::size_t i = 0; i < model_.actions.size(); ++i) {
    const ado::Model::Action& action = model_.actions[i];
    if (counts[i].steps == 0) continue;
    if (action.position != nowhere) is_reached[action.position] = true;
    const auto [place, is_new] =
        places.try_emplace(with_line(action.title, action.span), report.actions.size());
    if (is_new) report.actions.push_back({place->first});
    report.actions[place->second].steps += counts[i].steps;
    report.actions[place->second].states += counts[i].states;
  }
  for (std::size_t i = 0; i < is_reached.size() && report.complete(); ++i) {
    const ado::Model::Position& position = model_.positions[i];
    if (is_reached[i] || !position.is_remote) continue;
    report.never_fired.push_back(with_line(position.text, position.span));
  }
}

}  // namespace parley::mommie::check
