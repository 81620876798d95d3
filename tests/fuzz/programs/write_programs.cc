// SPDX-License-Identifier: Apache-2.0
//
// write_programs OUTPUT mommie|pf SEED COUNT FILE...: the C++ of so many random programs and of
// those files, as one source for compiled_programs.h.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/cpp/cpp.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/cpp/cpp.h"
#include "core/text/text.h"
#include "tests/fixtures/properties/source_files.h"
#include "tests/fuzz/programs/random_program.h"
#include "tests/fuzz/programs/random_protocol.h"

namespace parley::fuzz {
namespace {

/// The C++ of one source.
struct Emitted {
  std::string text;
  std::string space;  ///< Of its factory; empty: there is none to run.
};

std::optional<Emitted> emit_program(const SourceText& source, Diagnostics& diagnostics) {
  const mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  if (!compiled.ok) return std::nullopt;
  const mommie::Program& program = compiled.analysis.program;
  // A backend is run by suites of its own; here it has to compile.
  const bool is_backend = std::any_of(program.roles.begin(), program.roles.end(),
                                      [](const auto& role) { return role.implements_object; });
  return Emitted{mommie::emit_cpp_unexported(program, source),
                 is_backend ? "" : mommie::plugin_namespace(program)};
}

std::optional<Emitted> emit_protocols(const SourceText& source, Diagnostics& diagnostics) {
  const properties::CompiledSource compiled =
      properties::compile(source, diagnostics, {.paper = true});
  if (!compiled.ok) return std::nullopt;
  const std::string name = snake_case(source.name.substr(0, source.name.find('.')));
  return Emitted{properties::emit_cpp_unexported(compiled.analysis.unit, source, name),
                 properties::plugin_namespace(name)};
}

class Output {
 public:
  explicit Output(bool is_pf) : is_pf_(is_pf) {}

  /// Returns whether the front end takes the source.
  bool add(const SourceText& source) {
    Diagnostics diagnostics;
    const std::optional<Emitted> emitted =
        is_pf_ ? emit_protocols(source, diagnostics) : emit_program(source, diagnostics);
    if (!emitted) {
      std::vector<Diagnostic> errors = diagnostics.sorted();
      std::erase_if(errors, [](const auto& one) { return one.severity != Severity::Error; });
      std::fprintf(stderr, "%s",
                   render_diagnostics(errors, properties::files_of(source), 2).c_str());
      return false;
    }
    text_ += emitted->text + '\n';
    if (emitted->space.empty()) return true;
    text_ += "namespace " + emitted->space + " {\nconst Factory factory;\n}\n\n";
    list_ += "    {&" + emitted->space + "::description, &" + emitted->space + "::factory},\n";
    return true;
  }

  bool add_random(const std::string& name, std::uint64_t seed) {
    return add({name + (is_pf_ ? ".pf" : ".mommie"),
                is_pf_ ? random_protocol(name, seed) : random_program(name, seed)});
  }

  std::string text() const {
    return "#include \"tests/fuzz/programs/compiled_programs.h\"\n\n" + text_ +
           "namespace parley::fuzz {\n\nstd::span<const CompiledProgram> compiled_programs() {\n"
           "  static const CompiledProgram list[] = {\n" +
           list_ + "  };\n  return list;\n}\n\n}  // namespace parley::fuzz\n";
  }

 private:
  bool is_pf_;
  std::string text_;
  std::string list_;
};

int write(const std::string& path, Output output, std::uint64_t seed, std::uint64_t count,
          const std::vector<std::string>& files) {
  std::uint64_t refused = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    if (output.add_random("Random" + std::to_string(i), seed + i)) continue;
    ++refused;
    std::fprintf(stderr, "refused: seed %llu\n", static_cast<unsigned long long>(seed + i));
  }
  // The generators know the types of their language, but not all that programs must not do.
  // A sample of fewer than ten says little about their rate.
  if (refused > (count < 10 ? count / 2 : count / 10)) {
    std::fprintf(stderr, "%llu of %llu random programs were refused\n",
                 static_cast<unsigned long long>(refused), static_cast<unsigned long long>(count));
    return 1;
  }
  std::set<std::string> names;
  for (const std::string& file : files) {
    SourceText source = with_its_files({file, content_of_file(file).value()});
    std::string name = file.substr(file.rfind('/') + 1);
    // What protocols become is called as their file is.
    while (!names.insert(name).second) name.insert(0, "other_");
    if (!output.add({name, std::move(source.text)})) return 1;
  }
  std::ofstream out{path, std::ios::binary};
  out << output.text();
  out.close();
  return out ? 0 : 1;
}

}  // namespace
}  // namespace parley::fuzz

int main(int count, char** words) {
  if (count < 5) return 2;
  return parley::fuzz::write(words[1], parley::fuzz::Output{words[2] == std::string{"pf"}},
                             std::stoull(words[3]), std::stoull(words[4]),
                             {words + 5, words + count});
}
