// SPDX-License-Identifier: Apache-2.0
//
// Reads and changes `[keys] epoch` in a deployment file, and keeps the rest of the file as it is.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "core/base/result.h"

namespace parley {

/// The default if the text has none.
std::uint64_t key_epoch_in(const std::string& text);

/// nullopt: the text is not TOML, or is written in a form that cannot be edited safely.
std::optional<std::string> with_key_epoch(std::string text, std::uint64_t epoch);

/// Replaces the file atomically, and keeps its mode and owner. Follows symbolic links.
Status set_key_epoch(const std::filesystem::path& file, std::uint64_t epoch);

}  // namespace parley
