// SPDX-License-Identifier: Apache-2.0
//
// Where the running executable, or the library parley::node, finds the files that belong to it.
#pragma once

#include <filesystem>

namespace parley {

/// The build tree or the installation prefix: the parent of bin/ and lib/.
std::filesystem::path own_prefix();

}  // namespace parley
