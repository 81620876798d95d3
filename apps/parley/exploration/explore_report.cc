// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/exploration/explore_report.h"

#include <fmt/format.h>

#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"

#include "apps/text/comma_separated.h"

namespace parley {
namespace {

std::string story_as_text(const Counterexample& story) {
  std::string text =
      fmt::format("violated: {}\n  {}\n", story.violation.invariant, story.violation.message);
  const auto tell = [&](std::string_view number, const Counterexample::Step& step) {
    text += fmt::format("{:>4}  {} {}\n", number, step.principal, step.event);
    for (const std::string& effect : step.effects) text += fmt::format("        {}\n", effect);
  };
  text += fmt::format("shortest counterexample, {}:\n", quantity(story.steps.size(), "step"));
  for (const Counterexample::Step& start : story.starts) tell("0", start);
  for (std::size_t i = 0; i < story.steps.size(); ++i) tell(std::to_string(i + 1), story.steps[i]);
  return text;
}

void write_steps(JsonWriter& out, const std::vector<Counterexample::Step>& steps) {
  out.begin_array();
  for (const Counterexample::Step& step : steps) {
    out.begin_object();
    out.key("principal").text(step.principal);
    out.key("event").text(step.event);
    out.key("effects").texts(step.effects);
    out.end_object();
  }
  out.end_array();
}

void write_story(JsonWriter& out, const Counterexample& story) {
  out.begin_object();
  out.key("invariant").text(story.violation.invariant);
  out.key("message").text(story.violation.message);
  out.key("starts");
  write_steps(out, story.starts);
  out.key("steps");
  write_steps(out, story.steps);
  out.end_object();
}

const char* verdict(const Exploration& found) {
  if (found.counterexample) return "counterexample";
  return found.exhausted() ? "exhausted" : "undecided";
}

}  // namespace

double ExploreReport::states_per_second() const {
  return seconds > 0 ? static_cast<double>(found.states) / seconds : 0;
}

std::string as_text(const ExploreReport& report) {
  const Exploration& found = report.found;
  if (report.instance.empty()) {
    return fmt::format("undecided: bounds were hit ({}) while the deployment was loaded\n",
                       comma_separated(found.bounds_hit));
  }
  const bool program = report.backend == "program";
  std::string text =
      fmt::format("explored {} ({}) with {} {}{}\n", report.instance, report.backend,
                  report.clients, program ? "input" : "client", report.clients == 1 ? "" : "s");
  text += fmt::format("  {}, {}, depth {}\n", quantity(found.states, "distinct state"),
                      quantity(found.transitions, "transition"), found.depth);
  if (!found.asymmetric_step.empty()) {
    text += fmt::format(
        "  --symmetric was ignored, because exchanging the members changes what happens when {}\n",
        found.asymmetric_step);
  } else if (report.symmetric) {
    text += fmt::format("  representing {} without symmetry\n",
                        quantity(found.states_unreduced, "state"));
  }
  if (program) {
    text += fmt::format("  {} of the variables\n",
                        quantity(found.program_states, "distinct valuation"));
  }
  if (!report.left_out.empty()) {
    text += fmt::format(
        "  not checked, because they read more than variables (use `parley check`): {}\n",
        comma_separated(report.left_out));
  }
  if (!report.properties_left_out.empty()) {
    text += fmt::format("  not checked by this command (use `parley check` or `simulate`): {}\n",
                        comma_separated(report.properties_left_out));
  }
  text +=
      fmt::format("  {}, {}, {} unexplored\n", quantity(found.local_states, "local state"),
                  quantity(found.messages, "distinct message"), quantity(found.frontier, "state"));
  text += fmt::format("  {:.2f} s, {:.0f} states per second, {} MiB\n", report.seconds,
                      report.states_per_second(), found.memory_bytes >> 20);
  if (found.counterexample) return story_as_text(*found.counterexample) + text;
  if (found.exhausted()) return "no violation: every behaviour was explored\n" + text;
  return fmt::format("undecided: bounds were hit ({}); no violation so far\n",
                     comma_separated(found.bounds_hit)) +
         text;
}

std::string as_json(const ExploreReport& report) {
  const Exploration& found = report.found;
  JsonWriter out;
  out.begin_object();
  out.key("result").text(verdict(found));
  out.key("instance").text(report.instance);
  out.key("backend").text(report.backend);
  out.key("clients").number(report.clients);
  out.key("states").number(found.states);
  out.key("states_without_symmetry").number(found.states_unreduced);
  out.key("asymmetric_step");
  found.asymmetric_step.empty() ? out.null() : out.text(found.asymmetric_step);
  out.key("initial_states").number(found.initial_states);
  out.key("transitions").number(found.transitions);
  out.key("depth").number(found.depth);
  out.key("frontier").number(found.frontier);
  out.key("local_states").number(found.local_states);
  out.key("messages").number(found.messages);
  out.key("variable_states").number(found.program_states);
  out.key("invariants_left_out").texts(report.left_out);
  out.key("properties_left_out").texts(report.properties_left_out);
  out.key("memory_bytes").number(found.memory_bytes);
  out.key("microseconds").number(static_cast<std::int64_t>(report.seconds * 1e6));
  out.key("states_per_second").number(static_cast<std::int64_t>(report.states_per_second()));
  out.key("bounds_hit").texts(found.bounds_hit);
  out.key("counterexample");
  if (found.counterexample) {
    write_story(out, *found.counterexample);
  } else {
    out.null();
  }
  out.end_object();
  return out.take();
}

std::string story_as_json(const Counterexample& counterexample) {
  JsonWriter out;
  write_story(out, counterexample);
  return out.take();
}

}  // namespace parley
