// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/language.h"

#include "apps/lang/properties/token.h"

namespace parley {

Language language_of(const SourceText& source) {
  if (source.name.ends_with(".pf")) return Language::Properties;
  if (source.name.ends_with(".mommie")) return Language::Mommie;
  Diagnostics unsaid;
  const bool is_protocol = properties::tokenize(source, unsaid).tokens.front().is("protocol");
  return is_protocol ? Language::Properties : Language::Mommie;
}

}  // namespace parley
