// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/plugins/validation.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <sstream>

#include "apps/host/keys/system_entropy.h"
#include "apps/host/os/child.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/symbol_clashes.h"
#include "apps/lab/conformance/conformance.h"
#include "apps/parley/matrix/suite_report.h"
#include "apps/text/json_writer.h"
#include "core/base/codec.h"
#include "core/base/digest.h"
#include "core/loader/loader.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr const char* rule_static = "the file is a plugin that this Parley may load";
constexpr const char* rule_load = "the plugin loads and agrees with its note";
constexpr const char* rule_symbols = "the plugin's functions and variables are its own";
constexpr const char* rule_ends = "the plugin's process ends by itself";
constexpr const char* rule_deploys = "the file can be deployed as the backend of a key-value store";

/// The child's report: findings one after the other, each `1 passed rule detail steps`, and
/// last `0 nonce`. Between them, `2 rule` announces the rule that runs next. A plugin that ends the
/// process early, with whatever exit status, does not come to that.
constexpr std::uint8_t tag_end = 0;
constexpr std::uint8_t tag_finding = 1;
constexpr std::uint8_t tag_rule = 2;

Bytes encoded(const Finding& finding) {
  Bytes out;
  Writer writer{out};
  writer.u8(tag_finding);
  writer.u8(finding.passed ? 1 : 0);
  writer.text(finding.rule);
  writer.text(finding.detail);
  writer.text(finding.steps);
  return out;
}

Bytes encoded(std::uint8_t tag, std::string_view text) {
  Bytes out;
  Writer writer{out};
  writer.u8(tag);
  writer.text(text);
  return out;
}

struct ChildFindings {
  Findings findings;
  std::string running;    ///< The rule that was announced last.
  bool complete = false;  ///< Up to the nonce, with the rule that every plugin is put to.
};

/// A dying child may leave half a finding.
ChildFindings read_findings(const std::string& output, const std::string& nonce) {
  ChildFindings read;
  Reader reader{view_of(output)};
  for (std::uint8_t tag = reader.u8(); tag == tag_finding || tag == tag_rule; tag = reader.u8()) {
    if (tag == tag_rule) {
      const std::string_view rule = reader.text();
      if (reader.ok()) read.running = rule;
      continue;
    }
    const bool passed = reader.u8() == 1;
    const std::string rule{reader.text()};
    const std::string detail{reader.text()};
    const std::string steps{reader.text()};
    if (!reader.ok() || (!passed && (detail.empty() || steps.empty()))) return read;
    read.findings.push_back(passed ? Finding::kept(rule, detail)
                                   : Finding::broken(rule, {detail, steps}));
  }
  const bool ended = reader.text() == nonce && reader.finished();
  const auto is_load = [](const Finding& finding) { return finding.rule == rule_load; };
  read.complete = ended && std::any_of(read.findings.begin(), read.findings.end(), is_load);
  return read;
}

/// Why the child did not end as it should; empty if it did.
std::string how_it_ended(const ChildReport& child, bool complete) {
  if (!child.failure.empty()) return child.failure;
  if (child.exit_status != exit_code::ok) {
    return "exit status " + std::to_string(child.exit_status);
  }
  return complete ? "" : "ended before its suite did";
}

Findings validate_file(const PluginFile& file, const ValidationOptions& options) {
  Findings findings;
  if (!file.usable()) {
    const std::string reason = PluginRefusal{file.path, *file.refusal}.reason();
    add_finding(findings, Finding::broken(rule_static,
                                          {reason, "the file is read, but none of its code runs"}));
    return findings;
  }
  add_finding(findings, Finding::kept(rule_static));
  if (!options.suite.scenarios.empty()) return findings;
  const Result<Bytes> nonce = system_entropy(16);
  if (!nonce) {
    add_finding(findings, Finding::broken(
                              rule_ends, {nonce.error().message, "the child process is prepared"}));
    return findings;
  }

  const std::string word = to_hex(*nonce);
  const ChildReport child =
      run_self({"plugins", "validate", "--child", word, file.path.string()}, options.time_limit);
  ChildFindings read = read_findings(child.output, word);
  std::move(read.findings.begin(), read.findings.end(), std::back_inserter(findings));
  std::string how = how_it_ended(child, read.complete);
  if (!read.complete && !read.running.empty()) {
    how += " while checking the rule \"" + read.running + "\"";
  }
  const std::string steps = "a child process loads the plugin, and finishes " +
                            std::to_string(read.findings.size()) + " checks of its suite";
  add_finding(findings,
              how.empty() ? Finding::kept(rule_ends) : Finding::broken(rule_ends, {how, steps}));
  return findings;
}

bool all_passed(const Findings& findings) {
  for (const Finding& finding : findings) {
    if (!finding.passed) return false;
  }
  return true;
}

/// A detail may span lines; TAP's diagnostics are lines that start with '#'.
void print_detail(const char* heading, const std::string& detail) {
  fmt::print("#   {}:\n", heading);
  std::istringstream lines{detail};
  for (std::string line; std::getline(lines, line);) fmt::print("#     {}\n", printable(line));
}

void print_tap(const PluginFile& file, const Findings& findings, std::size_t& number) {
  fmt::print("# {}\n", printable(file.path.string()));
  for (const Finding& finding : findings) {
    fmt::print("{} {} - {}\n", finding.passed ? "ok" : "not ok", ++number, finding.rule);
    if (finding.passed) continue;
    print_detail("seen", finding.detail);
    print_detail("steps", finding.steps);
  }
  std::fflush(stdout);
}

void write_report(JsonWriter& json, const PluginFile& file, const Findings& findings,
                  const matrix::Cells& cells) {
  json.begin_object().key("file").text(file.path.string());
  json.key("valid").boolean(all_passed(findings) && matrix::all_pass(cells));
  if (file.facts) {
    json.key("kind").text(kind_words(file.facts->kind)).key("name").text(file.facts->name);
  }
  json.key("findings").begin_array();
  for (const Finding& finding : findings) {
    json.begin_object().key("rule").text(finding.rule).key("passed").boolean(finding.passed);
    json.key("detail").text(finding.detail).key("steps").text(finding.steps).end_object();
  }
  json.end_array();
  matrix::write_cells(json, cells);
  json.end_object();
}

/// Runs the cluster scenarios if the options or the kind of the file call for them.
matrix::Cells validate_in_cluster(const PluginFile& file, const ValidationOptions& options,
                                  Findings& findings) {
  const bool is_source = matrix::is_source(file.path);
  if (!is_source && (options.suite.cluster.empty() || !file.usable())) return {};
  const Result<matrix::Cells> cells =
      matrix::run_suite(file.path, options.suite, options.time_limit);
  const char* const steps = "a deployment file for a store on this backend is written and checked";
  add_finding(findings, cells ? Finding::kept(rule_deploys)
                              : Finding::broken(rule_deploys, {cells.error().message, steps}));
  return cells ? *cells : matrix::Cells{};
}

}  // namespace

int validate_plugins(const ValidationOptions& options) {
  bool valid = true;
  std::size_t number = 0;
  JsonWriter reports;
  reports.begin_object().key("files").begin_array();
  if (!options.json) fmt::print("TAP version 13\n");
  for (const std::filesystem::path& path : options.files) {
    const PluginFile file = scan_plugin(path);
    Findings findings = matrix::is_source(file.path) ? Findings{} : validate_file(file, options);
    const matrix::Cells cells = validate_in_cluster(file, options, findings);
    valid = valid && all_passed(findings) && matrix::all_pass(cells);
    if (options.json) {
      write_report(reports, file, findings, cells);
    } else {
      print_tap(file, findings, number);
      if (options.suite.cluster.empty() && file.facts && file.facts->kind == PARLEY_KIND_BACKEND) {
        fmt::print("# The cluster scenarios were not run; add `--cluster simulated`.\n");
      }
      if (!options.suite.scenarios.empty() && file.usable())
        fmt::print("# The conformance suite was not run; leave out `--scenario`.\n");
      matrix::print_cells(cells, number);
    }
  }
  if (options.json) {
    fmt::print("{}", reports.end_array().key("valid").boolean(valid).end_object().take());
  } else {
    fmt::print("1..{}\n", number);
  }
  return valid ? exit_code::ok : exit_code::check_failed;
}

int validate_in_child(const std::filesystem::path& path, const std::string& nonce) {
  // Not in the parent's process group, hence not reached by the terminal's SIGINT.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The report keeps the pipe; whatever the plugin prints goes to stderr.
  std::FILE* report = ::fdopen(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3), "w");
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  if (report == nullptr) return exit_code::io;
  const auto write = [&](const Bytes& bytes) {
    std::fwrite(bytes.data(), 1, bytes.size(), report);
    std::fflush(report);
  };
  const auto say = [&](const Finding& finding) { write(encoded(finding)); };
  const auto announce = [&](std::string_view rule) { write(encoded(tag_rule, rule)); };
  const SuiteObserver observer{announce, say};

  PluginFile file = scan_plugin(path);
  if (!file.usable()) return exit_code::configuration;
  announce(rule_load);
  file.load_copy = true;
  const auto loaded = load_isolated(file);
  if (const auto* refusal = std::get_if<PluginRefusal>(&loaded)) {
    say(Finding::broken(rule_load, {refusal->reason(), "a child process loads the file"}));
  } else {
    say(Finding::kept(rule_load));
    const LoadedBuild build = *find_loaded_build(std::get<Plugin>(loaded).build);
    if (!build.clashes.empty())
      say(Finding::broken(rule_symbols, {build.clashes, "a child process loads the file"}));
    if (!build.allocators.empty()) {
      say(Finding::kept(fmt::format("the process's allocator replaces the plugin's own {}",
                                    fmt::join(build.allocators, ", "))));
    }
    run_conformance(std::get<Plugin>(loaded), &observer);
    // A plugin may open a library only when it is first called.
    if (const std::string clashes = describe_clashes_outside_build(file.path); !clashes.empty())
      say(Finding::broken(rule_symbols, {clashes, "a child process runs the suite"}));
  }
  write(encoded(tag_end, nonce));
  return exit_code::ok;
}

}  // namespace parley
