// SPDX-License-Identifier: Apache-2.0
//
// `IMPORT "file";` adds the declarations of another file to a program, once. The name is relative
// to the importing file. with_imports() joins the files into one text (apps/lang/joined_files.h),
// and the compiler reads nothing but that text.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/joined_files.h"
#include "apps/lang/mommie/front/parser.h"

namespace parley::mommie {

/// The source and all that it imports, directly or not. Reports what cannot be read. Files that
/// the text already contains are not read again.
SourceText with_imports(SourceText source, const ReadSourceFile& read, Diagnostics& diagnostics);

struct ParsedFiles {
  TokenList tokens{};                  ///< Of the source's own file.
  syntax::Program tree{};              ///< Of all files.
  std::vector<std::string> imports{};  ///< As Program::imports.
};

/// Parses a joined text. Reports cycles, and imports that the text does not contain.
ParsedFiles parse_files(const SourceText& joined, bool needs_header, Diagnostics& diagnostics);

}  // namespace parley::mommie
