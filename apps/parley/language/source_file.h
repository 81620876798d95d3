// SPDX-License-Identifier: Apache-2.0
//
// Sources of programs as files.
#pragma once

#include <string>

#include "apps/text/diagnostics.h"
#include "core/base/result.h"

namespace parley::language {

/// "-" is stdin. Reads one byte more than a source may have, so that the compiler can refuse it.
Result<SourceText> read_source(const std::string& name);

/// What a source uses that an editor has open, and which is named by a URI.
Result<std::string> read_used_uri(const std::string& uri);

/// Effect: the file has this text, or is as it was. Its mode stays.
Status replace_source(const std::string& name, const std::string& text);

}  // namespace parley::language
