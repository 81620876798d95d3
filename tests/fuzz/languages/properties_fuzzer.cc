// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <fstream>
#include <sstream>

#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/format.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/support/directories.h"

namespace parley::fuzz {
namespace {

/// Of what the layout must keep. `local X` and `local.X` are the same.
std::vector<std::string> protocol_words_of(const SourceText& source) {
  Diagnostics unsaid;
  std::vector<std::string> words;
  for (const Token& token : properties::tokenize(source, unsaid).tokens) {
    if (!token.is(".")) words.push_back(token.text);
  }
  return words;
}

/// 0, or which property of the layout is broken.
int broken_protocol_layout(const SourceText& source) {
  Diagnostics diagnostics;
  const std::optional<std::string> text = properties::format(source, diagnostics);
  if (!text) return 0;
  const SourceText laid_out{source.name, *text};
  if (protocol_words_of(laid_out) != protocol_words_of(source)) return 4;
  Diagnostics again;
  return properties::format(laid_out, again) == text ? 0 : 5;
}

}  // namespace

int fuzz_properties(ByteView bytes) {
  const SourceText source{"fuzzed.pf", std::string(text_of(bytes))};
  Diagnostics diagnostics;
  const properties::CompiledSource compiled = properties::compile(source, diagnostics);
  const std::vector<Diagnostic> found = diagnostics.sorted();
  for (const Diagnostic& diagnostic : found) {
    if (diagnostic.message.empty() || diagnostic.code.size() != 5) return 1;
  }
  if (compiled.ok == diagnostics.has_errors()) return 2;
  if (!found.empty() && render_diagnostics(found, properties::files_of(source)).empty()) return 3;
  if (const int broken = broken_protocol_layout(source)) return broken;
  return compiled.ok ? accepted : refused;
}

/// One a file, so that a mutant changes a protocol and not a whole collection.
std::vector<Bytes> properties_seeds() {
  std::vector<Bytes> seeds;
  const std::filesystem::path root = source_root() + "/tests";
  for (const char* file : {"fixtures/properties/multicast.pf", "fixtures/properties/agreement.pf",
                           "golden/properties/figure_1.pf", "golden/properties/figure_6.pf"}) {
    std::ifstream in{root / file, std::ios::binary};
    std::ostringstream text;
    text << in.rdbuf();
    seeds.push_back(to_bytes(text.str()));
  }
  seeds.push_back(to_bytes("protocol A : B { }\n#pragma pl file \"b.pf\"\nprotocol B { }"));
  return seeds;
}

}  // namespace parley::fuzz
