// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/proof_diagram.h"

#include <algorithm>

#include "apps/lang/joined_files.h"
#include "apps/text/comma_separated.h"

namespace parley {
namespace {

/// A line of Counterexample::before or Counterexample::after.
struct StateLine {
  enum class Kind : std::uint8_t { Variable, Statement, Event };
  Kind kind = Kind::Variable;
  std::string member{};    ///< Empty in a generated model, which has a single one.
  std::string text{};      ///< `Role.name = value`, the record, or `TIMER name`.
  std::string verifier{};  ///< Of a statement, if a property asks for it.
};

/// The items of `Name(a, b)`, `[a, b]` or `{a, b}`. A text without brackets is one item.
std::vector<std::string> bracketed_items(const std::string& text) {
  const std::size_t open = text.find_first_of("([{");
  if (open == std::string::npos) return {text};
  std::vector<std::string> items(1);
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t i = open + 1; i + 1 < text.size(); ++i) {
    const std::string_view rest = std::string_view{text}.substr(i);
    if (!is_quoted && depth == 0 && rest.starts_with(", ")) {
      items.emplace_back();
      ++i;
      continue;
    }
    const bool is_pair =
        is_quoted ? rest.starts_with('\\') : rest.starts_with("<<") || rest.starts_with(">>");
    if (text[i] == '"') is_quoted = !is_quoted;
    if (!is_quoted && (rest.find_first_of("([{") == 0 || rest.starts_with("<<"))) ++depth;
    if (!is_quoted && (rest.find_first_of(")]}") == 0 || rest.starts_with(">>"))) --depth;
    items.back() += rest.substr(0, is_pair ? 2 : 1);
    if (is_pair) ++i;
  }
  if (items.back().empty()) items.pop_back();
  return items;
}

StateLine read_state_line(const std::string& line, bool is_model) {
  if (is_model) return {.text = line};
  const std::size_t open = line.find('[');
  const std::size_t close = line.find(']');
  if (line.starts_with("PUBLISHED [") && close != std::string::npos) {
    const std::vector<std::string> names = bracketed_items(line.substr(0, close + 1));
    return {StateLine::Kind::Statement, names.at(0), line.substr(close + 2),
            names.size() > 1 ? names[1] : ""};
  }
  if (open < close && close < line.find(' ')) {
    return {StateLine::Kind::Variable, line.substr(open + 1, close - open - 1),
            line.substr(close + 2)};
  }
  const std::size_t at = line.rfind(" AT ");
  if (at == std::string::npos) return {.text = line};
  return {StateLine::Kind::Event, line.substr(at + 4), line.substr(0, at)};
}

/// Splits `name = value`.
std::pair<std::string, std::string> name_and_value(const std::string& text) {
  const std::size_t sign = text.find(" = ");
  if (sign == std::string::npos) return {text, ""};
  return {text.substr(0, sign), text.substr(sign + 3)};
}

class InductionStory {
 public:
  InductionStory(const ProofResult& result, const mommie::prover::FailedGoal& goal)
      : program_(result.program), goal_(goal), example_(goal.counterexample.value()) {}

  std::vector<mommie::check::StoryStep> steps() const {
    if (goal_.step == "the initial state") return states(example_.after, "begins in this state");
    std::vector<mommie::check::StoryStep> all = states(example_.before, "is in this state");
    all.push_back(step());
    return all;
  }

 private:
  StateLine read(const std::string& line) const {
    StateLine state = read_state_line(line, mommie::prover::is_generated_model(program_));
    if (state.member.empty()) state.member = program_.name;
    return state;
  }

  static void add_statement(const StateLine& line, mommie::check::StoryStep& step) {
    auto same = std::ranges::find(step.said, line.text, &mommie::check::StoryStatement::text);
    if (same == step.said.end()) same = step.said.insert(same, {line.text, {line.member}});
    if (!line.verifier.empty()) same->others.push_back(line.verifier);
  }

  std::vector<mommie::check::StoryStep> states(const std::vector<std::string>& lines,
                                               const char* title) const {
    std::vector<mommie::check::StoryStep> rows;
    for (const std::string& text : lines) {
      const StateLine line = read(text);
      auto row = std::ranges::find(rows, line.member, &mommie::check::StoryStep::member);
      if (row == rows.end()) row = rows.insert(row, {line.member, title});
      if (line.kind == StateLine::Kind::Statement) {
        add_statement(line, *row);
      } else {
        row->details.emplace_back("has", line.text);
      }
    }
    return rows;
  }

  mommie::check::StoryStep step() const {
    mommie::check::StoryStep step{program_.name, goal_.step, goal_.step_span};
    for (const std::string& binding : example_.bindings) {
      if (const auto [name, value] = name_and_value(binding); name == "ME") {
        step.member = value;
      } else {
        step.details.emplace_back("with", binding);
      }
    }
    add_matches(step);
    for (const std::string& text : example_.after) {
      const StateLine line = read(text);
      if (line.kind == StateLine::Kind::Statement) {
        add_statement(line, step);
      } else if (line.kind == StateLine::Kind::Event) {
        step.details.emplace_back("adds", line.text);
      } else {
        const auto [cell, value] = name_and_value(text);
        step.changes.push_back(name_and_value(line.text).first + ": " + earlier_value(cell) +
                               " -> " + value);
      }
    }
    return step;
  }

  /// The report leaves out a variable whose earlier value does not matter.
  std::string earlier_value(const std::string& cell) const {
    for (const std::string& line : example_.before) {
      if (const auto [name, value] = name_and_value(line); name == cell) return value;
    }
    return "any value";
  }

  /// The bindings end with the clauses: for each its issuers, if it names them, and its record.
  void add_matches(mommie::check::StoryStep& step) const {
    for (const mommie::Role& role : program_.roles) {
      for (const mommie::Transition& transition : role.transitions) {
        if (role.name + '.' + transition.name != goal_.step) continue;
        std::size_t next = 1 + transition.parameters.size();
        const auto take = [&] {
          return next < example_.bindings.size() ? name_and_value(example_.bindings[next++]).second
                                                 : "";
        };
        for (const mommie::Pattern& clause : transition.clauses) {
          const std::string issuers = clause.names_issuers ? take() : "";
          const std::string record = with_any(take(), clause);
          step.heard.push_back({record, clause.names_issuers ? bracketed_items(issuers)
                                                             : publishers(record, clause)});
        }
      }
    }
    std::erase_if(step.heard, [](const auto& match) { return match.issuers.empty(); });
  }

  static std::string with_any(const std::string& record, const mommie::Pattern& clause) {
    std::vector<std::string> fields = bracketed_items(record);
    for (const std::uint32_t field : clause.any_fields) {
      if (field < fields.size()) fields[field] = "ANY";
    }
    return record.substr(0, record.find('(')) + '(' + comma_separated(fields) + ')';
  }

  std::vector<std::string> publishers(const std::string& record,
                                      const mommie::Pattern& clause) const {
    std::vector<std::string> names;
    for (const std::string& text : example_.before) {
      const StateLine line = read(text);
      if (line.kind == StateLine::Kind::Statement && with_any(line.text, clause) == record &&
          !std::ranges::contains(names, line.member))
        names.push_back(line.member);
    }
    return names;
  }

  const mommie::Program& program_;
  const mommie::prover::FailedGoal& goal_;
  const mommie::prover::Counterexample& example_;
};

Diagram induction_diagram(const ProofResult& result, const mommie::prover::FailedGoal& goal) {
  Diagram diagram{.title = "not inductive: " + goal_text(goal),
                  .steps = InductionStory{result, goal}.steps(),
                  .source = result.source.text,
                  .ending = goal.span.somewhere() ? line_with_place(result.source, goal.span) : "",
                  .is_failure = true};
  const std::vector<std::string>& constants = goal.counterexample->constants;
  if (!constants.empty()) diagram.remarks.push_back("Constants: " + comma_separated(constants));
  for (const std::string& constant : constants) {
    if (const auto [name, value] = name_and_value(constant); name == "FAULTY")
      diagram.faulty = bracketed_items(value);
  }
  if (!goal.counterexample->before.empty()) {
    diagram.remarks.emplace_back(
        "The solver chose the state before the last step. That state satisfies every lemma and "
        "invariant, but it may be unreachable. If it is, exclude it with a LEMMA.");
  }
  return diagram;
}

}  // namespace

Status draw_proofs(const std::vector<ProofResult>& results, const std::string& file) {
  if (file.empty()) return {};
  std::vector<Diagram> diagrams;
  for (const ProofResult& result : results) {
    for (const mommie::prover::FailedGoal& goal : result.report.failures) {
      if (goal.counterexample) diagrams.push_back(induction_diagram(result, goal));
    }
  }
  if (!diagrams.empty()) return write_diagrams(file, diagrams);
  say_nothing_was_drawn(file, "the prover found no counterexample");
  return {};
}

}  // namespace parley
