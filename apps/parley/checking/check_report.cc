// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/check_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/lab/check/values_of.h"
#include "apps/parley/checking/story_json.h"
#include "apps/parley/server/output_screen.h"
#include "apps/text/json_writer.h"
#include "apps/text/text_table.h"

namespace parley {
namespace {

using mommie::check::ActionCount;
using mommie::check::FailedInvariant;
using mommie::check::Fault;
using mommie::check::PropertyResult;
using mommie::check::Report;
using mommie::check::StoryStatement;
using mommie::check::StoryStep;
using CheckViolation = mommie::check::Violation;

std::string per_second(std::uint64_t states, double seconds) {
  return fmt::format("{:.0f}", seconds > 0 ? static_cast<double>(states) / seconds : 0);
}

std::string symmetry_text(const Report& found) {
  if (found.ways_to_exchange > 1) {
    return fmt::format("{} permutations of members, representing {} states", found.ways_to_exchange,
                       found.states_unreduced);
  }
  return found.asymmetry.empty() ? "none" : "none, because of " + found.asymmetry;
}

/// The reductions of a .mommie program's model, or the gaps in that of a .pf protocol.
std::string model_text(const Report& found) {
  if (!found.properties.empty()) return {};
  if (found.counts_pools)
    return "  compositional search: each member's private states are kept as a set\n";
  if (found.left_out.empty()) {
    return fmt::format(
        "  symmetry: {}; reduction: {}\n", symmetry_text(found),
        found.reduces ? fmt::format("on, applied in {} states", found.reduced) : "off");
  }
  const std::string text = fmt::format("  left out: {}\n", found.left_out);
  if (found.excused == 0) return text;
  return text + fmt::format("  excused by UNLESS LOSS: {} outputs\n", found.excused);
}

/// "line 7", or "line 7 of FILE" in an imported file.
std::string line_text(std::string_view source, const SourceSpan& span) {
  const std::string file = file_with(source, span).name;
  return fmt::format("line {}{}{}", span.begin.line, file.empty() ? "" : " of ", file);
}

std::string violation_text(const CheckViolation& violation, std::string_view source) {
  if (!violation.described.empty()) return violation.described.front().second;
  const std::string name = violation.property != nullptr ? violation.property->name
                           : violation.in_bound          ? "a BOUND"
                                                         : "a step";
  switch (violation.fault) {
    case Fault::Property:
      if (violation.property != nullptr && violation.property->kind == mommie::PropertyKind::Step) {
        return name + " does not hold for the last step";
      }
      return name + " does not hold in the last state";
    case Fault::Undefined:
      return fmt::format("the expression at {}, column {} is undefined or out of range, in {}",
                         line_text(source, violation.undefined_at),
                         violation.undefined_at.begin.column, name);
    case Fault::Promise:
      return name + " is still pending in a state where no further step has to happen";
  }
  return name;
}

/// The source text of a span, up to the end of its first line.
std::string excerpt_of(std::string_view joined, const SourceSpan& span) {
  const SourceText file = file_with(joined, span);
  std::string_view source = file.text;
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (source.starts_with(byte_order_mark)) source.remove_prefix(byte_order_mark.size());
  for (std::uint32_t line = 1; line < span.begin.line; ++line) {
    source.remove_prefix(source.find('\n') + 1);
  }
  const bool is_one_line = span.end.line == span.begin.line;
  std::string text;
  std::uint32_t column = 0;
  for (const char byte : source.substr(0, source.find_first_of("\r\n"))) {
    if ((byte & 0xC0) != 0x80) ++column;
    if (column >= span.begin.column && (!is_one_line || column < span.end.column)) text += byte;
  }
  return is_one_line ? text : text + " ...";
}

/// Names the part of an invariant that fails, and the values for which it does.
std::string failure_text(const FailedInvariant& failure, std::string_view source) {
  const std::string witness =
      failure.witness.empty() ? "" : fmt::format(" for {}", fmt::join(failure.witness, ", "));
  if (!failure.part.somewhere()) return fmt::format("  it fails{}\n", witness);
  const char* value = failure.undefined ? "undefined" : failure.value ? "true" : "false";
  return fmt::format("  {}: `{}` is {}{}\n", line_text(source, failure.part),
                     excerpt_of(source, failure.part), value, witness);
}

std::string step_text(std::size_t number, const StoryStep& step, std::string_view source) {
  std::string text = fmt::format("{:>4}  {} {}", number, step.member, step.title);
  if (step.span.somewhere()) text += fmt::format("  ({})", line_text(source, step.span));
  text += '\n';
  const auto detail = [&](std::string_view word, std::string_view what) {
    text += fmt::format("        {:<8} {}\n", word, what);
  };
  for (const StoryStatement& one : step.heard) {
    detail("because", fmt::format("{} published {}", fmt::join(one.issuers, ", "), one.text));
  }
  for (const std::string& call : step.calls) detail("calls", call);
  if (!step.result.empty()) detail("gives", step.result);
  for (const std::string& change : step.changes) detail("changes", change);
  for (const StoryStatement& one : step.said) {
    detail("sends", fmt::format("{} to {}", one.text, fmt::join(one.others, ", ")));
  }
  for (const std::string& output : step.outputs) detail("outputs", output);
  if (step.undefined) {
    detail("fault", fmt::format("an expression on {} is undefined or out of range",
                                line_text(source, step.undefined_at)));
  }
  return text;
}

const char* violated_text(bool is_expected) {
  return is_expected ? "violated, as expected" : "violated";
}

std::string failures_text(const CheckViolation& violation, std::string_view source) {
  const char* word = violated_text(violation.is_expected);
  std::string text;
  if (violation.invariants.empty())
    text = fmt::format("{}: {}\n", word, violation_text(violation, source));
  for (const FailedInvariant& failure : violation.invariants) {
    const CheckViolation one{.fault = failure.undefined ? Fault::Undefined : Fault::Property,
                             .property = failure.property,
                             .undefined_at = failure.part};
    text +=
        fmt::format("{}: {}\n{}", word, violation_text(one, source), failure_text(failure, source));
  }
  for (std::size_t i = 1; i < violation.described.size(); ++i) {
    text += fmt::format("violated: {}\n", violation.described[i].second);
  }
  return text;
}

std::string story_text(const CheckViolation& violation, std::string_view source) {
  std::string text;
  if (!violation.faulty.empty()) {
    text +=
        fmt::format("  Byzantine (may publish anything): {}\n", fmt::join(violation.faulty, ", "));
  }
  if (!violation.stopped.empty()) {
    text += fmt::format("  stops for ever after its last step (a member of FAULTY): {}\n",
                        fmt::join(violation.stopped, ", "));
  }
  const std::size_t steps = violation.story.size();
  text += fmt::format("{}counterexample, {} step{}:\n", violation.is_shortest ? "shortest " : "",
                      steps, steps == 1 ? "" : "s");
  for (std::size_t i = 0; i < violation.story.size(); ++i) {
    text += step_text(i + 1, violation.story[i], source);
  }
  return text;
}

void write_invariants(JsonWriter& out, const CheckViolation& violation, std::string_view source) {
  out.begin_array();
  for (const auto& [name, message] : violation.described) {
    if (violation.fault == Fault::Promise) break;
    out.begin_object();
    out.key("name").text(name);
    out.key("message").text(message);
    out.end_object();
  }
  for (const FailedInvariant& failure : violation.invariants) {
    out.begin_object();
    out.key("name").text(failure.property->name);
    write_line(out, source, failure.part);
    out.key("expression").text(failure.part.somewhere() ? excerpt_of(source, failure.part) : "");
    out.key("value");
    failure.undefined ? out.null() : out.boolean(failure.value);
    out.key("witness").texts(failure.witness);
    out.end_object();
  }
  out.end_array();
}

void write_violation(JsonWriter& out, const CheckViolation& violation, std::string_view source) {
  out.begin_object();
  out.key("message").text(violation_text(violation, source));
  out.key("property");
  if (!violation.described.empty()) {
    out.text(violation.described.front().first);
  } else {
    violation.property == nullptr ? out.null() : out.text(violation.property->name);
  }
  out.key("invariants");
  write_invariants(out, violation, source);
  out.key("shortest").boolean(violation.is_shortest);
  out.key("faulty").texts(violation.faulty);
  out.key("stopped").texts(violation.stopped);
  out.key("steps");
  write_story_steps(out, violation.story, source);
  out.end_object();
}

const char* verdict_text(const PropertyResult& property) {
  if (property.verdict == PropertyResult::Verdict::Holds) return "holds";
  return property.verdict == PropertyResult::Verdict::Violated ? "violated" : "undecided";
}

void write_application(JsonWriter& out, const CheckReport& report) {
  out.key("dapp").text(report.program);
  out.key("properties").begin_array();
  for (const PropertyResult& property : report.found.properties) {
    out.begin_object();
    out.key("name").text(property.name);
    out.key("verdict").text(verdict_text(property));
    out.key("expected").boolean(property.is_expected);
    out.end_object();
  }
  out.end_array();
  out.key("violations").begin_array();
  for (const CheckViolation& one : report.found.violations)
    write_violation(out, one, report.source);
  out.end_array();
}

void write_report(JsonWriter& out, const CheckReport& report) {
  const Report& found = report.found;
  out.begin_object();
  out.key("test").text(report.test);
  out.key("verdict").text(report.verdict());
  out.key("bounds").texts(report.bounds);
  out.key("assumptions").texts(report.assumptions);
  if (!found.left_out.empty()) {
    out.key("protocol").text(report.program);
    out.key("left_out").text(found.left_out);
    out.key("excused").number(found.excused);
  }
  if (!found.properties.empty()) write_application(out, report);
  out.key("compositional").boolean(found.counts_pools);
  out.key("states").number(found.states);
  out.key("states_without_symmetry").number(found.states_unreduced);
  out.key("states_reduced").number(found.reduced);
  out.key("initial_states").number(found.initial_states);
  out.key("steps").number(found.steps);
  out.key("depth").number(found.depth);
  out.key("ends").number(found.ends);
  out.key("states_beyond_bound").number(found.beyond);
  out.key("frontier").number(found.frontier);
  out.key("member_states").number(found.member_states);
  out.key("memory_bytes").number(found.memory_bytes);
  out.key("microseconds").number(static_cast<std::int64_t>(report.seconds * 1e6));
  out.key("limits_hit").texts(found.limits_hit);
  out.key("never_happened").begin_array();
  for (const mommie::Property* property : found.never_happened) out.text(property->name);
  out.end_array();
  out.key("cut_by_bound").begin_array();
  for (const mommie::Property* property : found.cut_by_bound) out.text(property->name);
  out.end_array();
  out.key("pending_in_cycle").begin_array();
  for (const mommie::Property* property : found.pending_in_cycle) out.text(property->name);
  out.end_array();
  out.key("never_fired").texts(found.never_fired);
  out.key("actions").begin_array();
  for (const ActionCount& action : found.actions) {
    out.begin_object();
    out.key("name").text(action.name);
    out.key("steps").number(action.steps);
    out.key("states").number(action.states);
    out.end_object();
  }
  out.end_array();
  out.key("violation");
  found.violation ? write_violation(out, *found.violation, report.source)
                  : static_cast<void>(out.null());
  out.end_object();
}

/// The bounds of the search, and its size.
std::string search_text(const CheckReport& report, bool counts) {
  const Report& found = report.found;
  std::string text = fmt::format("  bounds: {}\n", fmt::join(report.bounds, ", "));
  text += model_text(found);
  if (!found.not_compositional.empty()) {
    text += fmt::format("  no compositional search, because {}\n", found.not_compositional);
  }
  text += found.counts_pools
              ? fmt::format("  {} distinct sets of published statements, {} steps between them\n",
                            found.states, found.steps)
              : fmt::format("  {} distinct states, {} steps, diameter {}, {} terminal states\n",
                            found.states, found.steps, found.depth, found.ends);
  text += fmt::format("  {:.2f} s, {} states per second, {} MiB; {} member states, {} runs\n",
                      report.seconds, per_second(found.states, report.seconds),
                      found.memory_bytes >> 20, found.member_states, found.performed);
  if (counts) {
    TextTable table{.columns = {{"states", 11, true}, {"steps", 11, true}, {"action"}},
                    .indent = 2};
    for (const ActionCount& action : found.actions) {
      if (action.steps == 0) continue;
      table.rows.push_back(
          {{std::to_string(action.states), std::to_string(action.steps), action.name}});
    }
    text += table_text(table, output_screen());
  }
  if (found.chance_of_omission > 0) {
    text += fmt::format("  states compared by hash: the chance that one was missed is {:.1e}\n",
                        found.chance_of_omission);
  }
  if (!found.never_fired.empty()) {
    text += fmt::format("  never enabled: {}\n", fmt::join(found.never_fired, ", "));
  }
  return text;
}

/// The names of the properties of an .ado TEST that have this verdict.
std::vector<std::string> names_with(const Report& found, PropertyResult::Verdict verdict,
                                    std::optional<bool> is_expected = {}) {
  std::vector<std::string> names;
  for (const PropertyResult& property : found.properties) {
    if (property.verdict != verdict || is_expected == !property.is_expected) continue;
    names.push_back(property.name);
  }
  return names;
}

const char* application_verdict(const Report& found) {
  using enum PropertyResult::Verdict;
  if (!names_with(found, Violated, false).empty()) return "violated";
  if (!names_with(found, Holds, true).empty()) return "failed";
  if (!found.limits_hit.empty() || !names_with(found, Undecided).empty()) return "undecided";
  return names_with(found, Violated).empty() ? "holds" : "expected";
}

std::string limit_text(const CheckReport& report) {
  const Report& found = report.found;
  if (found.range_too_large.somewhere()) {
    return fmt::format(
        "the range `{}` on {} has more than 2^20 numbers, which Parley cannot evaluate",
        excerpt_of(report.source, found.range_too_large),
        line_text(report.source, found.range_too_large));
  }
  // The successors that the search has not stored yet are not counted, so 0 would mislead.
  return fmt::format("limit reached ({})", fmt::join(found.limits_hit, ", ")) +
         (found.frontier == 0 ? "" : fmt::format(" with {} states unexplored", found.frontier));
}

/// Every counterexample of an .ado TEST, and then its verdict.
std::string application_text(const CheckReport& report) {
  using enum PropertyResult::Verdict;
  const Report& found = report.found;
  std::string text;
  for (auto one = found.violations.begin(); one != found.violations.end(); ++one) {
    text += failures_text(*one, report.source);
    const std::string story = story_text(*one, report.source);
    const bool is_shared =
        one + 1 != found.violations.end() && story == story_text(one[1], report.source);
    if (!is_shared) text += story;
  }
  const auto list = [&](std::string_view format, const std::vector<std::string>& names) {
    if (!names.empty()) text += fmt::format(fmt::runtime(format), fmt::join(names, ", "));
  };
  for (const std::string& name : names_with(found, Violated)) {
    if (std::ranges::count(found.never_happened, name, &mommie::Property::name) == 0) continue;
    const bool is_expected = std::ranges::count(names_with(found, Violated, true), name) > 0;
    text += fmt::format("{}: {} never happens\n", violated_text(is_expected), name);
  }
  const std::string_view verdict = report.verdict();
  list(verdict == "holds" ? "  checked: {}\n" : "  not violated: {}\n", names_with(found, Holds));
  list("  not decided: {}\n", names_with(found, Undecided));
  if (verdict == "holds") return text + "holds within these bounds\n";
  if (verdict == "undecided") return text + fmt::format("undecided: {}\n", limit_text(report));
  if (verdict == "expected") {
    list("passes: only what EXPECT names is violated: {}\n", names_with(found, Violated));
  }
  list("failed: expected, but not violated within these bounds: {}\n",
       names_with(found, Holds, true));
  if (found.violations.size() > 1) list("violated: {}\n", names_with(found, Violated, false));
  return text;
}

}  // namespace

const char* CheckReport::verdict() const {
  if (found.violation) return "violated";
  if (!found.properties.empty()) return application_verdict(found);
  if (!found.limits_hit.empty() || found.states == 0) return "undecided";
  if (!found.never_happened.empty()) return "violated";
  return found.cut_by_bound.empty() ? "holds" : "undecided";
}

std::string as_text(const CheckReport& report, bool counts) {
  const Report& found = report.found;
  const std::string_view verdict = report.verdict();
  std::string text = fmt::format("test {} of {}: {}\n", report.test, report.program,
                                 verdict == "expected" ? "passes" : verdict);
  if (found.initial_states == 0 && !found.limits_hit.empty()) {
    return fmt::format("{}undecided: limit reached ({}) before the first state was explored\n",
                       report.test.empty() ? "" : text, fmt::join(found.limits_hit, ", "));
  }
  text += search_text(report, counts);
  if (!found.properties.empty()) return text + application_text(report);
  if (found.complete() && found.states == 0) {
    return text + "undecided: a BOUND excludes every initial state, so no step was explored\n";
  }
  if (found.violation) {
    return text + failures_text(*found.violation, report.source) +
           story_text(*found.violation, report.source);
  }
  for (const mommie::Property* property : found.never_happened) {
    text += fmt::format("{}: {} never happens\n", found.complete() ? "violated" : "not seen",
                        property->name);
  }
  for (const std::string& assumption : report.assumptions) {
    text += fmt::format("  assumes that {}\n", assumption);
  }
  if (found.range_too_large.somewhere()) {
    return text + fmt::format("undecided: {}\n", limit_text(report));
  }
  if (!found.byzantine_incomplete.empty()) {
    text += fmt::format(
        "undecided: Byzantine members can send too many different {} (more than {}), so only some "
        "were tried; list fewer values, or name the type of a set with TYPE and list its values\n",
        fmt::join(found.byzantine_incomplete, ", "), mommie::check::values_max);
    if (found.limits_hit.size() == 1) return text;
  }
  for (const mommie::Property* property : found.pending_in_cycle) {
    text += fmt::format(
        "undecided: {} is still pending while condition transitions can fire for ever, or would "
        "start a timer again although no variable has changed\n",
        property->name);
  }
  if (!found.pending_in_cycle.empty()) return text;
  if (!found.complete()) {
    return text + fmt::format("undecided: {}; no violation so far\n", limit_text(report));
  }
  if (!found.never_happened.empty()) return text;
  for (const mommie::Property* property : found.cut_by_bound) {
    text += fmt::format(
        "undecided: {} is still pending where a BOUND or the limit of a TIMEOUT ends a behaviour\n",
        property->name);
  }
  if (!found.cut_by_bound.empty()) return text;
  return text + "holds within these bounds" +
         (report.assumptions.empty() ? "\n" : " and assumptions\n");
}

std::vector<Diagram> diagrams_of(const CheckReport& report) {
  const Report& found = report.found;
  std::vector<Diagram> diagrams;
  const auto add = [&](const std::string& title, const auto& run) -> Diagram& {
    return diagrams.emplace_back(
        Diagram{.title = report.test + ": " + title,
                .remarks = {fmt::format("Within {}", fmt::join(report.bounds, ", "))},
                .faulty = run.faulty,
                .stopped = run.stopped,
                .steps = run.story,
                .source = std::string{report.source}});
  };
  const auto add_violation = [&](const CheckViolation& violation) {
    Diagram& diagram = add(violation_text(violation, report.source), violation);
    diagram.ending = failures_text(violation, report.source);
    diagram.is_failure = !violation.is_expected;
    if (violation.is_expected) diagram.title += ", as expected";
  };
  // The list of an .ado TEST includes `violation`.
  if (found.violation && found.violations.empty()) add_violation(*found.violation);
  std::ranges::for_each(found.violations, add_violation);
  for (const mommie::check::Witness& witness : found.witnesses)
    add(witness.property->name + " is reached", witness);
  return diagrams;
}

std::string as_json(const std::vector<CheckReport>& reports) {
  JsonWriter out;
  out.begin_array();
  for (const CheckReport& report : reports) write_report(out, report);
  out.end_array();
  return out.take();
}

}  // namespace parley
