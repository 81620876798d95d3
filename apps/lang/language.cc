// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/language.h"

#include "apps/lang/mommie/front/token.h"
#include "apps/lang/properties/front/token.h"

namespace parley {
namespace {

/// A MOMMIE source may use ADO as a name, but never at the start of a declaration.
bool declares_ado(const SourceText& source) {
  Diagnostics unsaid;
  const std::vector<Token> tokens = mommie::tokenize_ado(source, {}, unsaid).tokens;
  if (tokens.front().is("PROGRAM")) return false;
  int depth = 0;
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i].is("{")) ++depth;
    if (tokens[i].is("}")) --depth;
    const bool begins = depth == 0 && (i == 0 || tokens[i - 1].is(";") || tokens[i - 1].is("}"));
    const bool is_word = tokens[i].text == "ADO" || tokens[i].text == "DApp";
    if (begins && is_word && tokens[i + 1].kind == TokenKind::Name) return true;
  }
  return false;
}

}  // namespace

Language language_of(const SourceText& source) {
  if (source.name.ends_with(".pf")) return Language::Properties;
  if (source.name.ends_with(".mommie")) return Language::Mommie;
  if (source.name.ends_with(".ado")) return Language::Ado;
  Diagnostics unsaid;
  if (properties::tokenize(source, unsaid).tokens.front().is("protocol")) {
    return Language::Properties;
  }
  return declares_ado(source) ? Language::Ado : Language::Mommie;
}

}  // namespace parley
