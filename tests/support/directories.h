// SPDX-License-Identifier: Apache-2.0
//
// Where the source tree and the build tree are, as absolute paths without a trailing slash. They
// are functions so that no other object file depends on the location of the clone, and ccache can
// share those files between clones.
#pragma once

#include <string>

namespace parley {

std::string source_root();
std::string build_root();

}  // namespace parley
