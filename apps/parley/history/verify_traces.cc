// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/history/verify_traces.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <thread>
#include <utility>

#include "apps/host/deployment/text_file.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/lang/mommie/imports.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/traces/trace_check.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley {
namespace {

int fail(int code, const std::string& message) {
  fmt::print(stderr, "parley: {}\n", message);
  return code;
}

std::optional<std::string> content_of(const std::string& file) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (error || !std::filesystem::is_regular_file(file, error)) return std::nullopt;
  std::string bytes(static_cast<std::size_t>(size), '\0');
  std::ifstream in{file, std::ios::binary};
  in.read(bytes.data(), static_cast<std::streamsize>(size));
  if (!in) return std::nullopt;
  return bytes;
}

/// What the traces call their programs.
std::vector<std::string> programs_in(const std::vector<TraceFile>& files) {
  std::vector<std::string> names;
  for (const TraceFile& file : files) {
    const Result<TraceReader> reader = TraceReader::open(view_of(file.bytes));
    if (!reader) continue;  // It is refused when it is checked.
    for (const TraceHeader::Instance& instance : reader->header().instances) {
      const bool known = std::find(names.begin(), names.end(), instance.name) != names.end();
      if (!instance.is_object && !known) names.push_back(instance.name);
    }
  }
  return names;
}

/// Effect: `options` has the sources. Returns what to exit with if it cannot be so.
std::optional<int> read_sources(const VerifyTracesRequest& request,
                                const std::vector<TraceFile>& files, TraceOptions& options) {
  const std::vector<std::string> names = programs_in(files);
  for (const std::string& program : request.programs) {
    const std::size_t equals = program.find('=');
    std::string name = program.substr(0, equals == std::string::npos ? 0 : equals);
    const std::string path = program.substr(equals == std::string::npos ? 0 : equals + 1);
    if (name.empty() && names.size() == 1) name = names.front();
    if (std::find(names.begin(), names.end(), name) == names.end()) {
      return fail(exit_code::usage, fmt::format("--program: expected NAME=FILE, where NAME is a "
                                                "program in the traces{}{}, found '{}'",
                                                names.empty() ? ", which have none" : ": ",
                                                fmt::join(names, ", "), program));
    }
    if (path.ends_with(".ado")) {
      return fail(
          exit_code::usage,
          "--program: expected a .mommie source; `parley replay` checks the trace of an ADO");
    }
    std::optional<std::string> text = content_of(path);
    if (!text) return fail(exit_code::io, path + ": cannot be read");
    Diagnostics unsaid;  // The check compiles the source, and reports a missing import then.
    options.sources.insert_or_assign(
        name, mommie::with_imports({path, *std::move(text)}, read_used_file, unsaid));
  }
  return std::nullopt;
}

void print_finding(const TraceFinding& found) {
  const ProgramFinding& finding = found.finding;
  std::string where = found.file;
  if (found.event > 0) {
    where += fmt::format(": event {} at {:.6f}s", found.event,
                         std::chrono::duration<double>(found.at).count());
  }
  fmt::print("{}{}{}: {}\n", where, where.empty() ? "" : ": ",
             found.node.empty() ? "object " + printable(found.program)
                                : printable(found.node) + ", program " + printable(found.program),
             finding.what);
  const auto line = [](std::string_view name, const std::string& text) {
    if (!text.empty()) fmt::print("  {:<9} {}\n", name, text);
  };
  line("place", finding.place);
  line("on", found.input);
  line("expected", finding.expected);
  line("found", finding.found);
  line("help", finding.help);
}

void print_words(const TraceReport& report, std::size_t files_count, double seconds) {
  fmt::print("{} of {} in {:.2f} s", quantity(report.events, "event"),
             quantity(files_count, "trace"), seconds);
  if (!report.programs.empty()) {
    fmt::print("; {} of {}", quantity(report.firings, "firing"), fmt::join(report.programs, ", "));
  }
  if (report.invariants > 0) {
    fmt::print(", {} after each", quantity(report.invariants, "invariant"));
  }
  if (!report.objects.empty()) {
    fmt::print("; {} changes of {}", report.object_events, fmt::join(report.objects, ", "));
  }
  fmt::print(": {}\n", !report.findings.empty()    ? "not as specified"
                       : !report.unchecked.empty() ? "as specified, as far as they were checked"
                                                   : "as specified");
  for (const TraceFinding& found : report.findings) print_finding(found);
  for (const std::string& why : report.unchecked) fmt::print("not checked: {}\n", printable(why));
  for (const std::string& why : report.invariants_unchecked) {
    fmt::print("not checked: {}\n", printable(why));
  }
  for (const std::string& file : report.torn) fmt::print("{}: the last event is truncated\n", file);
}

void print_json(const TraceReport& report, double seconds) {
  JsonWriter out;
  out.begin_object().key("result").text(!report.findings.empty()    ? "violated"
                                        : !report.unchecked.empty() ? "undecided"
                                                                    : "conforms");
  out.key("events").number(report.events).key("firings").number(report.firings);
  out.key("object_events").number(report.object_events);
  out.key("invariants").number(report.invariants);
  out.key("milliseconds").number(static_cast<std::int64_t>(seconds * 1e3));
  out.key("programs").texts(report.programs).key("objects").texts(report.objects);
  out.key("unchecked").texts(report.unchecked).key("torn").texts(report.torn);
  out.key("invariants_unchecked").texts(report.invariants_unchecked);
  out.key("findings").begin_array();
  for (const TraceFinding& found : report.findings) {
    out.begin_object().key("file").text(found.file).key("event").number(found.event);
    out.key("at_ns").number(found.at.count()).key("node").text(found.node);
    out.key("instance").text(found.program).key("input").text(found.input);
    out.key("what").text(found.finding.what).key("place").text(found.finding.place);
    out.key("expected").text(found.finding.expected).key("found").text(found.finding.found);
    out.key("help").text(found.finding.help).end_object();
  }
  fmt::print("{}", out.end_array().end_object().take());
}

}  // namespace

int verify_traces(const VerifyTracesRequest& request) {
  const auto start = std::chrono::steady_clock::now();
  std::vector<TraceFile> files;
  for (const std::string& name : request.files) {
    std::optional<std::string> bytes = content_of(name);
    if (!bytes) return fail(exit_code::io, name + ": cannot be read");
    files.push_back({name, *std::move(bytes)});
  }
  TraceCheckOptions options;
  options.trusts_logs = request.trusts_logs;
  options.invariants = !request.skips_invariants;
  if (!request.invariants) options.invariants_time_limit = default_invariants_time_limit;
  options.threads = std::thread::hardware_concurrency();
  if (const auto exit = read_sources(request, files, options)) return *exit;
  Result<TraceReport> report =
      with_progress("checking the traces", [&] { return check_traces(files, options); });
  if (!report) return fail(exit_code::of(report.error().code), report.error().message);
  if (request.invariants) {
    for (std::string& why : std::exchange(report->invariants_unchecked, {})) {
      report->unchecked.push_back(std::move(why));
    }
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  if (request.json) {
    print_json(*report, took.count());
  } else {
    print_words(*report, files.size(), took.count());
  }
  if (!report->findings.empty()) return exit_code::check_failed;
  return report->unchecked.empty() ? exit_code::ok : exit_code::undecided;
}

}  // namespace parley
