// SPDX-License-Identifier: Apache-2.0
#include "tests/support/directories.h"

namespace parley {

std::string source_root() {
  return PARLEY_SOURCE_ROOT;
}

std::string build_root() {
  return PARLEY_BUILD_ROOT;
}

}  // namespace parley
