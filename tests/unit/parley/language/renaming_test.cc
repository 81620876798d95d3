// SPDX-License-Identifier: Apache-2.0
//
// An editor that gives something another name finds every place where it is used: the program is
// as right as before.
#include "apps/parley/language/document.h"
#include "tests/support/repetitions.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::language {
namespace {

/// Where a place is in the text.
std::size_t offset_of(const std::string& text, SourcePlace place) {
  std::size_t at = 0;
  for (std::uint32_t line = 1; line < place.line; ++line) at = text.find('\n', at) + 1;
  for (std::uint32_t column = 1; column < place.column; ++column) {
    do ++at;
    while ((static_cast<unsigned char>(text[at]) & 0xC0) == 0x80);
  }
  return at;
}

/// The source in which whatever is declared there has a longer name.
SourceText renamed(const Document& document, const SourceSpan& declaration) {
  SourceText source = document.source();
  std::vector<SourceSpan> uses = document.uses_of_name_at(declaration.begin);
  EXPECT_FALSE(uses.empty());
  for (auto use = uses.rbegin(); use != uses.rend(); ++use) {
    source.text.insert(offset_of(source.text, use->end), "_again");
  }
  return source;
}

/// Whoever calls an object knows its methods by their names (M0115).
bool has_errors(const Document& document) {
  return std::any_of(document.diagnostics().begin(), document.diagnostics().end(),
                     [](const Diagnostic& diagnostic) {
                       return diagnostic.severity == Severity::Error && diagnostic.code != "M0115";
                     });
}

template <class Symbols>
void expect_renames(const Document& document, const Symbols& symbols) {
  std::uint64_t declared = 0;
  for (const auto& symbol : symbols) {
    if (!symbol.span.somewhere() || symbol.span.source != 0) continue;
    if (declared++ % 10 >= repetitions(10)) continue;  // ASan renames every tenth symbol.
    const Document again{renamed(document, symbol.span)};
    EXPECT_FALSE(has_errors(again)) << symbol.description << '\n'
                                    << render_diagnostics(again.diagnostics(), again.files());
  }
}

TEST(RenamingTest, ProgramsStayRight) {
  for (const std::filesystem::path& file : mommie::programs_below("apps/examples")) {
    const Document document{{file.string(), mommie::file_content(file)}};
    expect_renames(document, document.program()->analysis.symbols.symbols);
  }
}

TEST(RenamingTest, ProtocolsStayRight) {
  for (const SourceText& source : properties::good_sources()) {
    const Document document{source};
    expect_renames(document, document.protocols()->analysis.symbols.symbols);
  }
}

}  // namespace
}  // namespace parley::language
