// SPDX-License-Identifier: Apache-2.0
//
// Gives the pure code in apps/control the files of this machine. Any thread may use them.
#pragma once

#include <filesystem>

#include "apps/control/file_path.h"

namespace parley {

FilePath local_file(const std::filesystem::path& path);

}  // namespace parley
