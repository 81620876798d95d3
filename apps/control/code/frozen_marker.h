// SPDX-License-Identifier: Apache-2.0
//
// The empty file OBJECT.frozen in a node's directory. It says that the object's snapshot is of a
// frozen state, so that other code may try to start from it. The start itself verifies this.
#pragma once

#include <string>

#include "apps/control/records/record.h"

namespace parley {

inline records::Record frozen_marker(const FilePath& directory, const std::string& object) {
  return {directory, records::Kind::Frozen, object};
}

inline bool is_marked_frozen(const FilePath& directory, const std::string& object) {
  return frozen_marker(directory, object).exists();
}

}  // namespace parley
