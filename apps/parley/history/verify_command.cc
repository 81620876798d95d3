// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/history/verify_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <limits>
#include <optional>
#include <set>

#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/lab/history/check.h"
#include "apps/parley/history/verify_report.h"
#include "apps/parley/limit_watchdog.h"
#include "apps/parley/progress_line.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t piece_size = std::size_t{1} << 20;

std::optional<history::History> read(const std::string& file, Diagnostics& faults) {
  std::ifstream in{file, std::ios::binary};
  history::Reader reader{faults};
  std::string piece(piece_size, '\0');
  while (in && !reader.stopped()) {
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    reader.feed(std::string_view{piece}.substr(0, static_cast<std::size_t>(in.gcount())));
  }
  // The file was not opened, is a directory, or failed on the way.
  if (!in.eof() && !reader.stopped()) return std::nullopt;
  return reader.finish();
}

/// The lines that faults point at, at their places in an otherwise empty text:
/// the file may be far larger than what is wrong with it.
SourceText lines_with_faults(const std::string& file, const std::vector<Diagnostic>& faults) {
  std::set<std::uint32_t> wanted;
  for (const Diagnostic& fault : faults) {
    wanted.insert(fault.primary.span.begin.line);
    for (const SourceLabel& label : fault.related) wanted.insert(label.span.begin.line);
  }
  SourceText source{file, {}};
  // A pipe or a device cannot be read a second time.
  std::error_code ignored;
  if (wanted.empty() || !std::filesystem::is_regular_file(file, ignored)) return source;
  std::ifstream in{file, std::ios::binary};
  std::string line(history::line_size_max + 1, '\0');
  for (std::uint32_t number = 1; number <= *wanted.rbegin() && in.good(); ++number) {
    in.getline(line.data(), static_cast<std::streamsize>(line.size()));
    const auto size = static_cast<std::size_t>(in.gcount()) - (in.good() ? 1 : 0);
    if (wanted.contains(number)) source.text.append(line, 0, size);
    source.text += '\n';
    if (in.fail() && !in.eof() && number < *wanted.rbegin()) {  // The rest of a long line.
      in.clear();
      in.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
    }
  }
  if (source.text.starts_with("\xEF\xBB\xBF")) source.text.erase(0, 3);
  return source;
}

int refuse(const VerifyRequest& request, const Diagnostics& faults) {
  const std::vector<Diagnostic> sorted = faults.sorted();
  const SourceText source = lines_with_faults(request.file, sorted);
  if (request.json) {
    fmt::print("{}", diagnostics_json(sorted, {&source, 1}));
  } else {
    fmt::print(stderr, "{}", render_diagnostics(sorted, {&source, 1}));
  }
  return exit_code::bad_source;
}

void warn(const VerifyRequest& request, const Diagnostics& warnings) {
  const std::vector<Diagnostic> sorted = warnings.sorted();
  const SourceText source = lines_with_faults(request.file, sorted);
  fmt::print(stderr, "{}", render_diagnostics(sorted, {&source, 1}));
}

bool has_completed_operation(const history::History& history) {
  return std::any_of(
      history.operations.begin(), history.operations.end(),
      [](const history::Operation& operation) { return operation.answer.has_value(); });
}

history::Judgement judgement_of(const VerifyRequest& request, const history::History& history,
                                history::Problem& problem, const LimitWatchdog& watchdog) {
  history::Judgement judgement;
  if (!has_completed_operation(history)) {
    // Such a history is trivially linearizable, but it usually means that the test did not run.
    judgement.verdict = history::Verdict::Undecided;
    judgement.stopped_by = stopped_by_empty_history;
    return judgement;
  }
  judgement = history::check(problem, {request.states_max, request.memory_max,
                                       [&] { return watchdog.limit_reached().empty(); }});
  // The search attributes every stop by the callback to the time limit.
  if (judgement.stopped_by == "time") judgement.stopped_by = watchdog.limit_reached();
  return judgement;
}

/// Prints the report for a limit that was reached outside the search, such as while reading.
int give_up(const VerifyRequest& request, history::Model model, std::string_view limit,
            Clock::time_point start) {
  if (!request.json) {
    fmt::print("{}: undecided: limit reached ({}) before the check finished\n", request.file,
               limit);
    return exit_code::undecided;
  }
  const history::History nothing;
  history::Problem problem;
  problem.model = model;
  VerifyReport report{request.file, nothing, problem, {}};
  report.judgement.verdict = history::Verdict::Undecided;
  report.judgement.stopped_by = limit;
  report.seconds = std::chrono::duration<double>(Clock::now() - start).count();
  fmt::print("{}", as_json(report));
  return exit_code::undecided;
}

int code_of(history::Verdict verdict) {
  switch (verdict) {
    case history::Verdict::Linearizable:
      return exit_code::ok;
    case history::Verdict::Violated:
      return exit_code::check_failed;
    case history::Verdict::Undecided:
      return exit_code::undecided;
  }
  return exit_code::undecided;
}

}  // namespace

int verify_history(const VerifyRequest& request) {
  const std::optional<history::Model> model = history::model_named(request.model);
  if (!model) {
    const std::vector<std::string> names = history::model_names();
    const std::string found = request.model.empty() ? "none" : "'" + request.model + "'";
    const std::string meant = did_you_mean(request.model, names);
    return fail(exit_code::usage,
                fmt::format("verify history: --model: expected {}, found {}{}", listed(names),
                            found, meant.empty() ? "" : "; " + meant),
                request.json);
  }
  const auto start = Clock::now();
  ProgressLine progress{"checking the history"};
  std::optional<LimitWatchdog> watchdog;
  watchdog.emplace(ResourceLimits{request.time_limit, request.memory_max},
                   [&](std::string_view limit) {
                     progress.end();
                     return give_up(request, *model, limit, start);
                   });
  Diagnostics faults;
  const std::optional<history::History> history = read(request.file, faults);
  if (!history) {
    progress.end();
    return fail(exit_code::io, request.file + ": cannot be read", request.json);
  }
  history::Problem problem = history::understand(*history, *model, faults);
  if (faults.has_errors()) {
    watchdog.reset();
    progress.end();
    return refuse(request, faults);
  }
  progress.print_above([&] { warn(request, faults); });
  VerifyReport report{request.file, *history, problem, {}};
  report.judgement = judgement_of(request, *history, problem, *watchdog);
  watchdog.reset();
  progress.end();
  report.seconds = std::chrono::duration<double>(Clock::now() - start).count();
  if (!request.html.empty() && !write_output_file(request.html, as_html(report))) {
    return fail(exit_code::io, request.html + ": cannot be written", request.json);
  }
  fmt::print("{}", request.json ? as_json(report) : as_text(report));
  return code_of(report.judgement.verdict);
}

}  // namespace parley
