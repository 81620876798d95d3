// SPDX-License-Identifier: Apache-2.0
//
// What emitted plugins have in common, whatever language they are compiled from.
#pragma once

#include "apps/lang/cpp/cpp_text.h"
#include "apps/text/diagnostics.h"

namespace parley {

/// A literal for a plugin's description, which has columns with bars between them.
std::string cpp_column(std::string text);

/// The literal of a compiled plugin's version. It depends on the source alone, so that a later
/// release of Parley gives the same source the same version.
std::string cpp_version(const SourceText& source);

/// That line of the source without its indentation, from 1.
std::string source_line(const SourceText& source, std::uint32_t number);

/// Effect: the plugin carries its source, for tools that read the file without running it. It is
/// `source_text`.
void write_cpp_source(const SourceText& source, CppText& out);

/// Effect: a factory has source(), which returns that.
void write_cpp_source_function(CppText& out);

}  // namespace parley
