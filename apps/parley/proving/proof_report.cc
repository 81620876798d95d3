// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/proof_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/lang/joined_files.h"
#include "apps/parley/proving/z3_process.h"
#include "apps/text/comma_separated.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley {
namespace {

using mommie::prover::FailedGoal;
using ProofVerdict = mommie::prover::Verdict;

bool is_of_model(const ProofResult& result) {
  return mommie::prover::is_generated_model(result.program);
}

std::string proof_place(const ProofResult& result, const SourceSpan& span) {
  return fmt::format("{}:{}", file_of(result.program, span, result.source.name), span.begin.line);
}

std::vector<std::string> proof_assumptions(const ProofResult& result) {
  std::vector<std::string> lines = result.assumptions;
  for (const SourceSpan& span : assumption_places(result.program))
    lines.push_back(line_with_place(result.source, span));
  if (!result.report.has_byzantine && !is_of_model(result))
    lines.emplace_back("no member is Byzantine");
  lines.emplace_back("arithmetic on constants does not overflow 64 bits");
  for (const SourceSpan& span : result.report.counters) {
    lines.push_back(proof_place(result, span) + ": the arithmetic does not overflow 64 bits");
  }
  for (const SourceSpan& span : result.report.ranges)
    lines.push_back(proof_place(result, span) + ": the range has at most 2^20 members");
  for (const mommie::Role& role : result.program.roles) {
    for (const mommie::Transition& transition : role.transitions) {
      if (transition.cpp)
        lines.push_back(proof_place(result, transition.cpp_span) +
                        ": the C++ body does what the abstract body does");
    }
  }
  lines.erase(std::unique(lines.begin(), lines.end()), lines.end());
  return lines;
}

std::vector<std::string> covered_names(const ProofResult& result, bool are_lemmas) {
  std::vector<std::string> names;
  for (const std::uint32_t number : result.report.properties) {
    const mommie::Property& property = result.program.properties[number];
    if (property.is_lemma == are_lemmas && property.span.somewhere())
      names.push_back(property.name);
  }
  return names;
}

std::vector<std::string> uncovered_names(const ProofResult& result) {
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < result.program.properties.size(); ++i) {
    if (!std::ranges::contains(result.report.properties, i))
      names.push_back(result.program.properties[i].name);
  }
  for (const mommie::Audit& audit : result.program.audits) names.push_back(audit.name);
  names.insert(names.end(), result.uncovered.begin(), result.uncovered.end());
  return names;
}

/// The heading stands beside the first line.
std::string proof_section(std::string_view heading, const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) {
    if (!line.empty())
      text += fmt::format("  {:<12}{}\n", text.empty() ? heading : "", printable(line));
  }
  return text;
}

std::string overflow_hint(const mommie::prover::ProofReport& report) {
  if (std::ranges::none_of(report.failures, &FailedGoal::is_overflow)) return "";
  return report.has_byzantine
             ? "A Byzantine member can send any number, so limit the fields with WHERE. Add\n"
               "--assume-no-overflow only for numbers that it cannot influence.\n"
             : "If the numbers stay small in practice, add --assume-no-overflow.\n";
}

/// "FILE:LINE:COLUMN: text" for each open conjunct, with the text in one line.
std::vector<std::string> open_conjuncts(const ProofResult& result, const FailedGoal& goal) {
  const std::vector<SourceText> files = split_files(result.source);
  std::vector<std::string> lines;
  for (const SourceSpan& span : goal.conjuncts) {
    std::string text = fmt::format("{}:{}: ", proof_place(result, span), span.begin.column);
    SourcePlace place{1, 0};
    for (const char byte : files[span.source < files.size() ? span.source : 0].text) {
      if ((byte & 0xC0) != 0x80) ++place.column;
      const bool is_space = byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
      if (span.begin <= place && place < span.end && (!is_space || text.back() != ' '))
        text += is_space ? ' ' : byte;
      if (byte == '\n') place = {place.line + 1, 0};
    }
    lines.push_back(std::move(text));
  }
  return lines;
}

std::string undecided_advice(const ProofResult& result) {
  const mommie::prover::ProofReport& report = result.report;
  if (!report.missing_assumptions.empty()) {
    const std::string condition = fmt::format("{}", fmt::join(report.missing_assumptions, " AND "));
    return "The open goals are proved if " + condition + ". If no deployment needs other values, " +
           (is_of_model(result) ? "narrow the types of the constants.\n"
                                : "add:\nASSUME " + condition + ";\n");
  }
  if (report.reason == time_limit_reason)
    return "Raise --time-limit. The prover looks for the cause only after its last attempt.\n";
  if (report.causes.empty()) return "";
  return is_of_model(result)
             ? "Split a property into smaller lemmas.\n"
             : "Split a property into smaller lemmas, or name those that it needs with USING.\n";
}

std::string found_text(const ProofResult& result) {
  if (result.found.empty()) return "";
  return fmt::format(
      "The prover found these lemmas. To repeat the proof without the search, append them to "
      "{}:\n{}",
      printable(result.source.name), fmt::join(result.found, ""));
}

std::string not_inductive_text(const ProofResult& result) {
  const FailedGoal& goal = result.report.failures.front();
  const mommie::prover::Counterexample& example = *goal.counterexample;
  std::vector<std::string> step = example.bindings;
  if (goal.step_span.somewhere())
    step.insert(step.begin(), line_with_place(result.source, goal.step_span));
  std::string text =
      "not inductive: " + goal_text(goal) + '\n' +
      proof_section("at",
                    {goal.span.somewhere() ? line_with_place(result.source, goal.span) : ""}) +
      proof_section("constants", example.constants) + proof_section("before", example.before) +
      proof_section("step", step) + proof_section("after", example.after) +
      proof_section("search", {result.search}) +
      "If this cannot happen, exclude it with a LEMMA about the state or " +
      (is_of_model(result) ? "a narrower type for the\n" : "an ASSUME about the\n") +
      "constants. Otherwise the program or the property is wrong.\n";
  if (result.report.has_byzantine && result.program.fault_assumptions.empty()) {
    text +=
        "A TEST has BYZANTINE, so any number of members may be. Add ASSUME CARD(FAULTY) <= F;\n";
  }
  return text;
}

}  // namespace

std::string goal_text(const FailedGoal& goal) {
  if (!goal.property.empty()) return goal.step + " can violate " + goal.property;
  return fmt::format("line {} can be undefined in {}, because {}", goal.span.begin.line, goal.step,
                     goal.fault);
}

std::vector<SourceSpan> assumption_places(const mommie::Program& program) {
  std::vector<SourceSpan> places;
  for (const auto* list : {&program.assumptions, &program.fault_assumptions}) {
    for (const mommie::Expr& assumption : *list) places.push_back(assumption.span);
  }
  std::sort(places.begin(), places.end());
  return places;
}

std::string proof_as_text(const ProofResult& result, bool verbose) {
  const mommie::prover::ProofReport& report = result.report;
  const std::string details = proof_section("derived", report.axioms) +
                              (verbose ? proof_section("inferred", report.routine_lemmas) : "");
  if (report.verdict == ProofVerdict::NotInductive)
    return not_inductive_text(result) + overflow_hint(report) + (verbose ? details : "");
  if (report.verdict == ProofVerdict::Undecided) {
    std::vector<std::string> goals;
    for (const FailedGoal& goal : report.failures) {
      goals.push_back("whether " + goal_text(goal));
      for (const std::string& line : open_conjuncts(result, goal)) goals.push_back("  at " + line);
    }
    return "undecided: " +
           (report.reason.empty() ? "the solver found neither a proof nor a small counterexample"
                                  : printable(report.reason)) +
           '\n' + proof_section("open", goals) + proof_section("cause", report.causes) + details +
           overflow_hint(report) + undecided_advice(result);
  }
  const std::string invariants = comma_separated(covered_names(result, false));
  return fmt::format("proved: {} of {}, for all constants that satisfy the assumptions\n",
                     invariants.empty() ? "the lemmas" : invariants, result.program.name) +
         proof_section("lemmas", {comma_separated(covered_names(result, true))}) +
         proof_section("assumes", proof_assumptions(result)) + details +
         proof_section("never fires", {comma_separated(report.dead_transitions)}) +
         proof_section("not covered", {comma_separated(uncovered_names(result))}) +
         found_text(result);
}

std::string proof_as_json(const ProofResult& result) {
  const mommie::prover::ProofReport& report = result.report;
  const char* verdict = report.verdict == ProofVerdict::Proved         ? "proved"
                        : report.verdict == ProofVerdict::NotInductive ? "not inductive"
                                                                       : "undecided";
  JsonWriter out;
  out.begin_object().key("verdict").text(verdict).key("program").text(result.program.name);
  out.key("reason").text(report.reason).key("causes").texts(report.causes);
  out.key("missing_assumptions").texts(report.missing_assumptions);
  out.key("invariants").texts(covered_names(result, false));
  out.key("lemmas").texts(covered_names(result, true));
  out.key("found").texts(result.found).key("search").text(result.search);
  out.key("not_covered").texts(uncovered_names(result));
  out.key("assumptions").texts(proof_assumptions(result));
  out.key("derived").texts(report.axioms).key("inferred").texts(report.routine_lemmas);
  out.key("never_fires").texts(report.dead_transitions).key("queries").number(report.queries_count);
  out.key("failures").begin_array();
  for (const FailedGoal& goal : report.failures) {
    out.begin_object().key("property").text(goal.property).key("undefined").text(goal.fault);
    out.key("at").text(proof_place(result, goal.span)).key("step").text(goal.step);
    out.key("conjuncts").texts(open_conjuncts(result, goal));
    if (const auto& example = goal.counterexample) {
      out.key("constants").texts(example->constants).key("before").texts(example->before);
      out.key("bindings").texts(example->bindings).key("after").texts(example->after);
    }
    out.end_object();
  }
  return out.end_array().end_object().take();
}

}  // namespace parley
