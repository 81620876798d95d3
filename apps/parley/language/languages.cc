// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/language/languages.h"

#include "apps/lang/mommie/format.h"
#include "apps/lang/properties/format.h"

namespace parley::language {

std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics) {
  return language_of(source) == Language::Properties ? properties::format(source, diagnostics)
                                                     : mommie::format(source, diagnostics);
}

}  // namespace parley::language
