// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/language/languages.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct FormatRequest {
  std::vector<std::string> files;
  bool check = false;
  bool json = false;
};

int format_file(const std::string& name, const FormatRequest& request) {
  const Result<SourceText> source = language::read_source(name);
  if (!source) return fail(source.error(), request.json);
  Diagnostics diagnostics;
  const std::optional<std::string> text = language::format(*source, diagnostics);
  if (!text) {
    say_what_is_wrong(diagnostics.sorted(), {&*source, 1}, request.json);
    return exit_code::bad_source;
  }
  if (name == "-" && !request.check) {
    fmt::print("{}", *text);
    return exit_code::ok;
  }
  if (*text == source->text) return exit_code::ok;
  if (!request.json) fmt::print("{}\n", name);
  if (request.check) return exit_code::check_failed;
  const Status written = language::replace_source(name, *text);
  return written ? exit_code::ok : fail(written.error(), request.json);
}

/// Goes on after a fault; the worst of all decides the exit code.
int format_files(const FormatRequest& request) {
  int worst = exit_code::ok;
  for (const std::string& name : request.files) {
    worst = std::max(worst, format_file(name, request));
  }
  return worst;
}

}  // namespace

void add_fmt(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("fmt", "Format .mommie, .pf and .ado sources");
  verb->footer(
      "Example:\n"
      "  parley fmt apps/examples/paxos/paxos.mommie\n\n"
      "Prints the names of the files that it changes, or with --check would change. A file with a\n"
      "syntax error is left unchanged. '-' reads stdin and writes stdout.\n"
      "Exit codes: 0 ok, 1 --check found an unformatted file, 65 an error in a source, 74 a file\n"
      "cannot be read or written.");
  auto request = std::make_shared<FormatRequest>();
  verb->add_option("files", request->files, "Sources")->required();
  verb->add_flag("--check", request->check, "Report unformatted files without changing them");
  verb->add_flag("--json", request->json, "Print errors as JSON");
  verb->callback([&action, request] { action = [request] { return format_files(*request); }; });
}

}  // namespace parley::verbs
