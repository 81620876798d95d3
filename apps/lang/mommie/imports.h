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

/// The source and all that it imports or succeeds, directly or not. Reports what cannot be read.
/// Files that the text already contains are not read again.
SourceText with_imports(SourceText source, const ReadSourceFile& read, Diagnostics& diagnostics);

/// Each program of a joined text with only its own imports: the source's, then the one that it
/// names in `SUCCEEDS "file";`, and so on. Reports missing files and cycles.
std::vector<SourceText> programs_in(const SourceText& joined, Diagnostics& diagnostics);

struct ParsedFiles {
  TokenList tokens{};                  ///< Of the source's own file.
  syntax::Program tree{};              ///< Of all files.
  std::vector<std::string> imports{};  ///< As Program::imports.
};

/// Parses a joined text. Reports cycles, and imports that the text does not contain.
ParsedFiles parse_files(const SourceText& joined, bool needs_header, Diagnostics& diagnostics);

}  // namespace parley::mommie
