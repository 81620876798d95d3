// SPDX-License-Identifier: Apache-2.0
//
// The digests of a deployment file's text, which `digests_of_file` in apps/host/startup computes.
// All of them ignore the comment that names the file's base revision.
#pragma once

#include <string>

namespace parley {

struct FileDigests {
  /// Nodes report and compare this one. It ignores `founding`.
  std::string shared{};
  /// This one covers `founding` and the paths of the host. A reload must name it.
  std::string exact{};
  bool omits_host_paths = false;  ///< `shared` ignores them too, as in a grown store.
};

}  // namespace parley
