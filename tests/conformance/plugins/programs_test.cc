// SPDX-License-Identifier: Apache-2.0
//
// The engine and the interpreter as a stranger's plugin would be judged.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "apps/lab/conformance/conformance.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

/// What a compiled program would have as its descriptor: constants as fields.
std::vector<parley_field> fields_of(const mommie::Program& program) {
  std::vector<parley_field> fields;
  for (const mommie::Constant& constant : program.constants) {
    const bool single = constant.type.kind == mommie::TypeKind::Principal;
    const bool group = single || constant.type.kind == mommie::TypeKind::Set;
    fields.push_back({.name = constant.name.c_str(),
                      .type = group ? PARLEY_FIELD_GROUP : PARLEY_FIELD_INT,
                      .required = 1,
                      .default_value = nullptr,
                      .min = 0,
                      .max = single ? 1 : 0,
                      .help = "A constant."});
  }
  return fields;
}

struct Compiled {
  SourceText source{};
  mommie::Program program{};
};

Compiled compiled(const std::filesystem::path& path) {
  Compiled result{.source = mommie::program_at(path)};
  Diagnostics diagnostics;
  mommie::CompiledSource compiled = mommie::compile(result.source, diagnostics);
  EXPECT_TRUE(compiled.ok) << path;
  result.program = std::move(compiled.analysis.program);
  return result;
}

Findings findings_of(const std::filesystem::path& path) {
  Compiled made = compiled(path);
  const auto factory =
      std::make_shared<mommie::InterpretedProgram>(std::move(made.source), std::move(made.program));
  const std::vector<parley_field> fields = fields_of(factory->program());
  std::vector<const NoteDeclaration*> notes;
  for (const NoteDeclaration& note : factory->notes()) notes.push_back(&note);
  parley_plugin descriptor{};
  descriptor.kind = PARLEY_KIND_PROGRAM;
  descriptor.name = "program";
  descriptor.fields = fields.data();
  descriptor.fields_count = static_cast<std::uint32_t>(fields.size());
  descriptor.notes = notes.data();
  descriptor.notes_count = static_cast<std::uint32_t>(notes.size());
  return check_program({&descriptor, factory});
}

TEST(ProgramsTest, EveryShippedProgramKeepsTheRulesOfItsKind) {
  std::size_t programs = 0;
  for (const std::filesystem::path& file : mommie::programs_below("apps/examples")) {
    if (file.parent_path().filename() == "checks") continue;  // It only adds properties and tests.
    if (file.string().ends_with("_proof.mommie")) continue;   // It only adds lemmas.
    // A Byzantine backend is a plugin of another kind, and needs the runtime of its object.
    if (std::ranges::any_of(compiled(file).program.roles, &mommie::Role::calls_object)) continue;
    ++programs;
    for (const Finding& finding : findings_of(file)) {
      EXPECT_TRUE(finding.passed) << file << ": " << finding.rule << "\n" << finding.detail;
    }
  }
  EXPECT_GE(programs, 5u);
}

TEST(ProgramsTest, ARoleThatImplementsObjectKeepsTheRulesOfABackend) {
  const auto factory = std::make_shared<mommie::InterpretedBackend>(
      compiled(source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie").program);
  std::vector<const NoteDeclaration*> notes;
  for (const NoteDeclaration& note : factory->notes()) notes.push_back(&note);
  parley_plugin descriptor{};
  descriptor.kind = PARLEY_KIND_BACKEND;
  descriptor.name = "multi_paxos";
  descriptor.notes = notes.data();
  descriptor.notes_count = static_cast<std::uint32_t>(notes.size());
  for (const Finding& finding : check_backend({&descriptor, factory})) {
    EXPECT_TRUE(finding.passed) << finding.rule << "\n" << finding.detail;
  }
}

}  // namespace
}  // namespace parley
