// SPDX-License-Identifier: Apache-2.0
//
// The empty file OBJECT.frozen in a node's directory. It says that the object's snapshot is of a
// frozen state, so that other code may try to start from it. The start itself verifies this.
#pragma once

#include <string>

#include "apps/control/file_path.h"

namespace parley {

inline FilePath frozen_marker(const FilePath& directory, const std::string& object) {
  return directory / (object + ".frozen");
}

inline bool is_marked_frozen(const FilePath& directory, const std::string& object) {
  return frozen_marker(directory, object).is_file();
}

}  // namespace parley
