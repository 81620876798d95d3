// SPDX-License-Identifier: Apache-2.0
//
// Files that people write, read as far as they may be long. An error's message is the reason alone.
#pragma once

#include <filesystem>
#include <string>

#include "core/base/result.h"

namespace parley {

/// Its text, or one byte more than `size_max` of it, so that a size check can refuse it.
Result<std::string> read_text_file(const std::filesystem::path& file, std::size_t size_max);

/// What a .pf source uses: a regular file, so that nothing is waited for.
Result<std::string> read_used_file(const std::string& name);

}  // namespace parley
