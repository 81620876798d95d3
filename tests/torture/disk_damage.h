// SPDX-License-Identifier: Apache-2.0
//
// Damages, copies and empties the directory of a node that is not running. The functions that
// damage a file choose it at random, and return what they did.
#pragma once

#include <filesystem>
#include <string>

#include "core/base/prng.h"
#include "core/base/result.h"

namespace parley::torture {

/// Flips one bit, or zeroes one block, in the used part of a file.
Result<std::string> rot_file(const std::filesystem::path& store, Prng& prng);
/// Removes a file, or truncates it within its used part.
Result<std::string> lose_file(const std::filesystem::path& store, Prng& prng);

/// Removes everything in the directory, which stays because it may be a mount point.
Status empty_directory(const std::filesystem::path& directory);
/// Makes `to` hold the same regular files and directories as `from`.
Status copy_directory(const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace parley::torture
