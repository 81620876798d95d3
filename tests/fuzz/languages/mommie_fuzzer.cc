// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <set>

#include "apps/lang/ado/compile.h"
#include "apps/lang/mommie/format.h"
#include "apps/lang/mommie/front/parser.h"
#include "apps/parley/language/frame_reader.h"
#include "apps/parley/language/server.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

std::vector<std::string> words_of(const SourceText& source) {
  Diagnostics unsaid;
  std::vector<std::string> words;
  for (const mommie::Token& token : mommie::tokenize(source, unsaid).tokens) {
    words.push_back(source.text.substr(token.begin, token.end - token.begin));
  }
  return words;
}

/// 0, or which property of the layout is broken.
int broken_layout(const SourceText& source) {
  Diagnostics diagnostics;
  const std::optional<std::string> text = mommie::format(source, diagnostics);
  if (!text) return 0;
  const SourceText laid_out{source.name, *text};
  if (words_of(laid_out) != words_of(source)) return 4;
  Diagnostics again;
  return mommie::format(laid_out, again) == text ? 0 : 5;
}

/// Whether each procedure has the inputs, transitions and outputs that its steps need.
bool has_documented_form(const ado::Module& module) {
  for (const ado::DApp& dapp : module.dapps) {
    for (const ado::Procedure& procedure : dapp.procedures) {
      const mommie::Role& role = module.program.roles.at(procedure.role);
      const std::size_t steps = procedure.steps.size();
      if (role.inputs.size() != steps + 1 || role.transitions.size() != steps + 1 ||
          role.outputs.size() != steps + 2) {
        return false;
      }
    }
  }
  return true;
}

int fuzz_ado(const SourceText& source) {
  Diagnostics diagnostics;
  const ado::CompiledSource compiled = ado::compile(source, diagnostics);
  for (const Diagnostic& diagnostic : diagnostics.sorted()) {
    if (diagnostic.message.empty() || diagnostic.code.size() != 5) return 6;
  }
  if (compiled.ok == diagnostics.has_errors()) return 7;
  for (const mommie::SymbolUse& use : compiled.symbols.uses) {
    if (use.symbol >= compiled.symbols.symbols.size() || !use.span.somewhere()) return 8;
  }
  if (!compiled.ok || compiled.module.objects.empty()) return refused;
  return has_documented_form(compiled.module) ? accepted : 9;
}

}  // namespace

/// The .ado front end extends MOMMIE's, so both get every text.
int fuzz_mommie(ByteView bytes) {
  const SourceText source{"fuzzed.mommie", std::string(text_of(bytes))};
  Diagnostics diagnostics;
  const mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  const std::vector<Diagnostic> found = diagnostics.sorted();
  for (const Diagnostic& diagnostic : found) {
    if (diagnostic.message.empty() || diagnostic.code.size() != 5) return 1;
  }
  if (compiled.ok == diagnostics.has_errors()) return 2;
  if (!found.empty() && render_diagnostics(found, split_files(source)).empty()) return 3;
  if (const int broken = broken_layout(source)) return broken;
  const int as_ado = fuzz_ado(source);
  return as_ado == refused && compiled.ok ? accepted : as_ado;
}

/// The programs that come with Parley, each with its imports.
std::vector<Bytes> mommie_seeds() {
  std::vector<Bytes> seeds;
  for (const std::filesystem::path& file : mommie::programs_below("apps/examples")) {
    if (file.parent_path().filename() == "checks") continue;  // They only add TESTs to a program.
    seeds.push_back(to_bytes(mommie::program_at(file).text));
  }
  std::set<std::filesystem::path> applications;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator{source_root() + "/apps/examples"}) {
    if (entry.path().extension() == ".ado") applications.insert(entry.path());
  }
  for (const auto& file : applications) seeds.push_back(to_bytes(mommie::file_content(file)));
  return seeds;
}

int fuzz_language_server(ByteView bytes) {
  language::FrameReader frames;
  language::Server server;
  frames.feed(text_of(bytes));
  bool answered = false;
  while (const std::optional<std::string> message = frames.next()) {
    for (const std::string& answer : server.receive(*message)) {
      if (!answer.starts_with("{\"jsonrpc\":")) return 1;
      answered = answered || answer.find("\"result\"") != std::string::npos;
    }
  }
  return answered ? accepted : refused;
}

std::vector<Bytes> language_server_seeds() {
  const std::string document = R"("textDocument":{"uri":"a","text":"PROGRAM P;\nROLE N : N { }"})";
  std::string script = language::framed(R"({"id":1,"method":"initialize","params":{}})");
  script += language::framed(R"({"method":"textDocument/didOpen","params":{)" + document + "}}");
  for (const char* method : {"hover", "definition", "completion", "formatting", "documentSymbol"}) {
    script += language::framed(R"({"id":"x","method":"textDocument/)" + std::string{method} +
                               R"(","params":{"textDocument":{"uri":"a"},)" +
                               R"("position":{"line":1,"character":5}}})");
  }
  script += language::framed(
      R"({"method":"textDocument/didOpen","params":{"textDocument":{"uri":"b.pf",)"
      R"("text":"protocol P { properties { int N = 0; } rules { N := children(min).N; } }"}}})");
  for (const char* method : {"hover", "completion", "documentSymbol"}) {
    script += language::framed(R"({"id":"x","method":"textDocument/)" + std::string{method} +
                               R"(","params":{"textDocument":{"uri":"b.pf"},)" +
                               R"("position":{"line":0,"character":30}}})");
  }
  return {to_bytes(script)};
}

}  // namespace parley::fuzz
