// SPDX-License-Identifier: Apache-2.0
//
// A source and the files that it uses, joined into one text that stands alone. Plugins and traces
// carry such a text. After the source's own text, each file begins with the line
// `#pragma pl file "FILE"`, where FILE is relative to the source's folder. SourceSpan::source is
// the position of a file in the text. This code is pure: the caller supplies the files.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/text/diagnostics.h"
#include "core/base/result.h"

namespace parley {

/// The text of a file, or at least one byte more of it than a source may have.
using ReadSourceFile = std::function<Result<std::string>(const std::string& name)>;

/// The most files that one source may use, directly or not.
inline constexpr std::size_t used_files_max = 50;

/// The name of a file that is called `name` in the file `from`.
std::string path_beside(std::string_view from, std::string_view name);

/// Appends a file to a joined text.
void append_file(SourceText& joined, std::string_view name, std::string_view text);

/// The files of a joined text, the source's own first. Diagnostics point into these.
std::vector<SourceText> split_files(const SourceText& joined);

/// "FILE:LINE: text of the line", for the line on which the span begins.
std::string line_with_place(const SourceText& joined, const SourceSpan& span);

}  // namespace parley
