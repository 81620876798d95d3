// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/building/compile_command.h"

#include <fmt/format.h>

#include <cctype>
#include <filesystem>
#include <optional>
#include <sstream>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lang/ado/compile.h"
#include "apps/lang/ado/cpp/cpp.h"
#include "apps/lang/language.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/cpp/cpp.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/cpp/cpp.h"
#include "apps/parley/building/plugin_build.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/progress_line.h"
#include "core/text/text.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

/// Whether every error is in a BODY CPP: the compiler places those in the program's source.
bool is_authors_fault(const std::string& words, const std::string& source) {
  std::istringstream lines{words};
  std::size_t errors = 0;
  for (std::string line; std::getline(lines, line);) {
    if (line.find(" error: ") == std::string::npos) continue;
    if (!line.starts_with(source + ':')) return false;
    ++errors;
  }
  return errors > 0;
}

int build(const CompileRequest& request, const std::string& cpp) {
  const fs::path file = fs::path{request.output}.replace_extension(".parley.cc");
  if (Status written = write_output_file(file, cpp); !written)
    return fail(written.error(), request.json);
  BuildRequest build{.source = file, .output = request.output};
  if (request.checked) build.options.emplace_back("-DPARLEY_CHECK_BODIES");
  const Result<std::string> refused =
      with_progress("compiling the plugin", [&] { return build_plugin(build); });
  std::error_code ignored;
  if (refused && !refused->empty()) {
    fmt::print(stderr, "{}", *refused);
    if (is_authors_fault(*refused, request.source)) {
      fs::remove(file, ignored);
      return exit_code::bad_source;
    }
    fmt::print(stderr,
               "parley: the program is valid, but the generated C++ does not compile. This is a "
               "bug in Parley.\n"
               "Please report it with {} and {}\n",
               request.source, file.string());
    return exit_code::check_failed;
  }
  fs::remove(file, ignored);
  return refused ? exit_code::ok : fail(refused.error(), request.json);
}

/// Effect: the program has that name; in its source, too, which a plugin carries along.
/// Precondition: it is right.
void rename(const std::string& name, mommie::CompiledSource& compiled, SourceText& source) {
  const mommie::Token& now = compiled.tokens.tokens[1];  // Behind PROGRAM.
  source.text.replace(now.begin, now.end - now.begin, name);
  compiled.analysis.program.name = name;
}

// Nothing: the source is wrong.

std::optional<std::string> cpp_of_program(const CompileRequest& request, SourceText& source,
                                          Diagnostics& diagnostics) {
  source = mommie::with_imports(std::move(source), read_used_file, diagnostics);
  mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  if (!compiled.ok) return std::nullopt;
  if (!request.name.empty()) rename(request.name, compiled, source);
  return mommie::emit_cpp(compiled.analysis.program, source);
}

/// A source has several protocols, so the plugin is called as the file is.
std::optional<std::string> cpp_of_protocols(const CompileRequest& request, SourceText& source,
                                            Diagnostics& diagnostics) {
  source = properties::with_files(std::move(source), read_used_file, diagnostics);
  const properties::CompiledSource compiled = properties::compile(source, diagnostics);
  if (!compiled.ok) return std::nullopt;
  const std::string name =
      request.name.empty() ? snake_case(fs::path{source.name}.stem().string()) : request.name;
  return properties::emit_cpp(compiled.analysis.unit, source,
                              is_snake_case(name) ? name : "protocols");
}

int write_output(const CompileRequest& request, const std::string& cpp) {
  if (!request.output.ends_with(".cc")) return build(request, cpp);
  const Status written = write_output_file(request.output, cpp);
  return written ? exit_code::ok : fail(written.error(), request.json);
}

/// "DVec[Bytes]" becomes "d_vec_bytes".
std::string plugin_name_of(const std::string& ado) {
  std::string name;
  for (const char c : snake_case(ado)) {
    const bool is_kept = std::isalnum(static_cast<unsigned char>(c)) != 0;
    if (is_kept || !name.ends_with('_')) name += is_kept ? c : '_';
  }
  if (name.ends_with('_')) name.pop_back();
  return is_snake_case(name) ? name : "ado" + name;
}

int compile_ado(const CompileRequest& request, const SourceText& source) {
  Diagnostics diagnostics;
  const bool is_valid = ado::compile(source, diagnostics).ok;
  say_what_is_wrong(diagnostics.sorted(), {&source, 1}, request.json);
  if (!is_valid) return exit_code::bad_source;
  const Result<ado::CompiledObject> compiled = ado::compile_object(source, request.ado);
  if (!compiled) {
    return fail(exit_code::usage,
                "--ado: " + compiled.error().message +
                    "\nName one ADO with its type arguments, as in --ado 'DVec[Bytes]'. A DApp "
                    "runs from its source.",
                request.json);
  }
  const std::string name =
      request.name.empty() ? plugin_name_of(compiled->type().name) : request.name;
  const int code = write_output(request, ado::emit_cpp(*compiled, source, name));
  if (code == exit_code::ok && !request.json && request.name.empty()) {
    fmt::print("{}: use it in an [[object]] as type = \"{}\"\n", request.output, name);
  }
  return code;
}

}  // namespace

int compile_program(const CompileRequest& request) {
  Result<SourceText> source = language::read_source(request.source);
  if (!source) return fail(source.error(), request.json);
  if (language_of(*source) == Language::Ado) return compile_ado(request, *source);
  if (!request.ado.empty()) {
    return fail(exit_code::usage, "--ado applies only to .ado sources", request.json);
  }
  Diagnostics diagnostics;
  const std::optional<std::string> cpp = language_of(*source) == Language::Properties
                                             ? cpp_of_protocols(request, *source, diagnostics)
                                             : cpp_of_program(request, *source, diagnostics);
  say_what_is_wrong(diagnostics.sorted(), split_files(*source), request.json);
  return cpp ? write_output(request, *cpp) : exit_code::bad_source;
}

}  // namespace parley
