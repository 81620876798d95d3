// SPDX-License-Identifier: Apache-2.0
//
// The hosts of a grown store have copies of one deployment file with different directories.
#pragma once

namespace parley {

/// The digest of a file with this comment omits comments and each host's own paths. That of any
/// other file covers the whole text, because nodes and commands of earlier releases compare it.
inline constexpr const char* host_directories_comment = "# parley: directories differ by host";

}  // namespace parley
