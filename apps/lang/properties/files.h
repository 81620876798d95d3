// SPDX-License-Identifier: Apache-2.0
//
// A source uses protocols of another file by `#pragma pl use "FILE"`. Together they are one text
// that stands alone, as plugins carry it: behind the source's own text, each file begins with
// `#pragma pl file "FILE"`. Names are relative to the folder of the file that says them, and of the
// source. Pure: whoever has files says how to read them.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/joined_files.h"
#include "apps/text/diagnostics.h"
#include "core/base/result.h"

namespace parley::properties {

using ReadFile = ReadSourceFile;

/// The source and all that it uses, directly or not, each file once. Reports what cannot be read.
SourceText with_files(SourceText source, const ReadFile& read, Diagnostics& diagnostics);

/// The files of such a text, the source's own first. These are what its diagnostics point into.
std::vector<SourceText> files_of(const SourceText& source);

/// Its name without the folder.
std::string file_name(const SourceText& file);

}  // namespace parley::properties
