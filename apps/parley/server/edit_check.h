// SPDX-License-Identifier: Apache-2.0
//
// Judges a file on a machine that may have data of its cluster. The file then reaches the nodes by
// a restart or by `parley apply`, so this runs the checks of a start, and the nodes' own planner on
// their directories. It asks no node, and so knows neither the objects' states nor free memory.
#pragma once

#include "apps/host/revision/document.h"
#include "apps/host/startup/opened_deployment.h"

namespace parley {

struct EditedFile {
  std::filesystem::path path;
  std::vector<std::filesystem::path> plugin_directories;
  std::vector<std::string> nodes;  ///< As `parley run` would get them.
  const OpenedDeployment& opened;
  const revision::DocumentFiles& files;  ///< What `opened` was read from.
};

/// Returns notes for the user. It fails if neither a restart nor an apply could bring the file into
/// effect, or if the nodes would not start for a reason that no apply removes.
Result<std::vector<std::string>> check_edit(const EditedFile& file);

}  // namespace parley
