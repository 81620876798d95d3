// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/check/replay.h"
#include "apps/lang/ado/compile.h"
#include "apps/lang/ado/model/model.h"
#include "apps/lang/language.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/tla/tla.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/tla/tla.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct TlaRequest {
  std::string file;
  std::string directory;
  std::string way;  ///< A file by `parley check --emit-test`, or nothing.
};

Result<mommie::TlaWay> read_way(const std::string& file) {
  const Result<SourceText> source = language::read_source(file);
  if (!source) return source.error();
  Result<mommie::check::Recording> recording = mommie::check::read_recording(source->text);
  if (!recording) return Error{recording.error().code, file + ": " + recording.error().message};
  return mommie::TlaWay{.test = std::move(recording->test),
                        .violates = std::move(recording->violates),
                        .faulty = std::move(recording->faulty),
                        .stopped = std::move(recording->stopped),
                        .steps = std::move(recording->steps)};
}

int write_files(const std::vector<mommie::TlaFile>& files, const std::string& directory) {
  if (Status made = make_directory_durably(directory); !made) return fail(made.error());
  for (const mommie::TlaFile& file : files) {
    const std::filesystem::path path = std::filesystem::path{directory} / file.name;
    if (Status written = write_output_file(path, file.text); !written) return fail(written.error());
    fmt::print("{}\n", path.string());
  }
  return exit_code::ok;
}

int export_protocols(const TlaRequest& request, SourceText source) {
  if (!request.way.empty()) {
    return fail(
        exit_code::usage,
        "--way applies only to .mommie programs, for which `parley check` finds counterexamples");
  }
  Diagnostics diagnostics;
  source = properties::with_files(std::move(source), read_used_file, diagnostics);
  const properties::CompiledSource compiled = properties::compile(source, diagnostics);
  const std::vector<SourceText> sources = properties::files_of(source);
  say_what_is_wrong(diagnostics.sorted(), sources, false);
  if (!compiled.ok) return exit_code::bad_source;
  std::vector<tla::File> files;
  for (const properties::Protocol& protocol : compiled.analysis.unit.protocols) {
    if (protocol.is_base) continue;
    std::vector<tla::File> made = properties::to_tla(protocol, sources);
    const std::size_t modules = protocol.checks == nullptr ? 1 : 3;
    for (std::size_t i = 0; i < modules && request.directory.empty(); ++i) {
      fmt::print("{}", made[i].text);
    }
    for (tla::File& file : made) files.push_back(std::move(file));
  }
  return request.directory.empty() ? exit_code::ok : write_files(files, request.directory);
}

int export_application(const TlaRequest& request, const SourceText& source) {
  if (!request.way.empty()) return fail(exit_code::usage, "--way applies only to .mommie programs");
  Diagnostics diagnostics;
  const ado::CompiledSource compiled = ado::compile(source, diagnostics);
  const std::string name = std::filesystem::path{request.file}.filename().string();
  std::vector<tla::File> files;
  std::string specifications;
  for (std::size_t test = 0; compiled.ok && test < compiled.module.tests.size(); ++test) {
    const std::vector<tla::File> made = ado::to_tla(compiled.module, test, name, diagnostics);
    if (!made.empty()) specifications += made.front().text;
    files.insert(files.end(), made.begin(), made.end());
  }
  say_what_is_wrong(diagnostics.sorted(), std::vector{source}, false);
  if (diagnostics.has_errors()) return exit_code::bad_source;
  if (files.empty()) {
    return fail(exit_code::usage,
                request.file + ": expected a TEST, because a specification describes its clients");
  }
  if (!request.directory.empty()) return write_files(files, request.directory);
  fmt::print("{}", specifications);
  return exit_code::ok;
}

int export_program(const TlaRequest& request) {
  Result<SourceText> source = language::read_source(request.file);
  if (!source) return fail(source.error());
  if (language_of(*source) == Language::Properties) return export_protocols(request, *source);
  if (language_of(*source) == Language::Ado) return export_application(request, *source);
  std::optional<mommie::TlaWay> way;
  if (!request.way.empty()) {
    Result<mommie::TlaWay> read = read_way(request.way);
    if (!read) return fail(read.error());
    way = *std::move(read);
  }
  Diagnostics diagnostics;
  *source = mommie::with_imports(*std::move(source), read_used_file, diagnostics);
  const mommie::CompiledSource compiled = mommie::compile(*source, diagnostics);
  say_what_is_wrong(diagnostics.sorted(), split_files(*source), false);
  if (!compiled.ok) return exit_code::bad_source;
  const std::string name = std::filesystem::path{request.file}.filename().string();
  const std::vector<mommie::TlaFile> files =
      to_tla(compiled.analysis.program, name, way ? &*way : nullptr);
  if (!request.directory.empty()) return write_files(files, request.directory);
  fmt::print("{}", files.front().text);
  return exit_code::ok;
}

}  // namespace

void add_tla(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "tla", "Translate a .mommie, .pf or .ado program into a TLA+ specification");
  verb->footer(
      "Examples:\n"
      "  parley tla apps/examples/paxos/paxos.mommie\n"
      "  parley tla apps/examples/paxos/paxos.mommie -o /tmp/paxos\n"
      "  parley tla apps/examples/cleanup/cleanup.pf -o /tmp/cleanup\n\n"
      "Prints the specification. With -o, writes it together with a TLC model for each TEST.\n"
      "A .pf program also gets two models of small hierarchies. To check a model, run:\n"
      "  java -cp tla2tools.jar tlc2.TLC Paxos_two_proposers\n"
      "An .ado source has a specification for each TEST, whose model is DApp_test_MC.\n"
      "With --way, also writes a specification that replays a counterexample, "
      "Paxos_two_proposers_way.\n"
      "Exit codes: 0 ok, 2 usage error, 65 the program is invalid, 74 a file cannot be read or "
      "written.\n"
      "See docs/protocols/mommie-model.md, docs/protocols/properties-tla.md and\n"
      "docs/testing/checking-ado.md.");
  auto request = std::make_shared<TlaRequest>();
  verb->add_option("file", request->file, "Program")->required();
  CLI::Option* output =
      verb->add_option("-o,--output", request->directory, "Directory for all files");
  verb->add_option("--way", request->way,
                   "A counterexample file written by `parley check --emit-test`")
      ->needs(output);
  verb->callback([&action, request] { action = [request] { return export_program(*request); }; });
}

}  // namespace parley::verbs
