// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/solver.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

std::string_view take_line(std::string_view& rest) {
  const std::string_view line = rest.substr(0, rest.find('\n'));
  rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  return line;
}

/// Reads "((name value))".
std::string observed_value(std::string_view line) {
  std::string value{line.substr(line.find(' ') + 1)};
  std::erase_if(value, [](char one) { return one == '(' || one == ')' || one == ' '; });
  return value == "true" ? "1" : value == "false" ? "0" : value.substr(value.rfind('.') + 1);
}

}  // namespace

std::vector<Answer> Solver::ask(const Query& query, const Effort& effort,
                                const std::string& title) {
  std::vector<Answer> answers(query.answers_count(), Answer::Unknown);
  values_.clear();
  if (!failure_.empty()) return answers;
  std::string script = "; " + title + "\n(set-option :smt.random_seed " +
                       std::to_string(effort.seed) + ")\n(set-option :smt.mbqi " +
                       (effort.builds_models ? "true)\n" : "false)\n");
  // The limit applies to each check, and not to the commands between them.
  const std::string check =
      "(set-option :rlimit " + std::to_string(effort.steps) + ")(check-sat)(set-option :rlimit 0)";
  const std::string standard = query.script();
  for (std::string_view rest = standard; !rest.empty();) {
    const std::string_view line = take_line(rest);
    script.append(line == "(check-sat)" ? std::string_view{check} : line).append("\n");
  }
  const Result<std::string> output = options_.run_solver(script);
  if (!output) {
    failure_ = output.error().message;
    return answers;
  }
  std::string_view rest = *output;
  for (Answer& answer : answers) {
    const std::string_view line = take_line(rest);
    if (line == "sat" || line == "unsat") {
      answer = line == "sat" ? Answer::Satisfiable : Answer::Unsatisfiable;
    } else if (line != "unknown") {
      // After any other line, the answers may no longer correspond to the cases.
      const bool is_limit =
          line.empty() || line.contains("resource limit") || line.contains("canceled");
      has_abandoned_query_ |= line.empty();
      if (!is_limit) failure_ = "the solver answered: " + std::string{line};
      return answers;
    }
  }
  while (rest.starts_with("((")) values_.push_back(observed_value(take_line(rest)));
  return answers;
}

bool Solver::refutes(const Query& query, const Effort& effort, const std::string& title) {
  if (ask(query, effort, title).front() != Answer::Unsatisfiable) return false;
  record(query, title);
  return true;
}

void Solver::record(const Query& query, const std::string& title) {
  if (!is_recording_) return;
  recorded_count_ += query.answers_count();
  if (options_.keeps_scripts)
    scripts_.push_back("; " + title + "\n(set-logic ALL)\n" + query.script());
}

}  // namespace parley::mommie::prover
