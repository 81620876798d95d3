// SPDX-License-Identifier: Apache-2.0
//
// The status of a deployment as text. A terminal gets the verdict, the nodes and the objects, and a
// pipe gets everything, in the form that scripts read. Control characters in what the nodes report
// are replaced.
#pragma once

#include <string>

#include "apps/control/status/status.h"
#include "apps/text/screen.h"

namespace parley {

struct StatusView {
  Screen screen{};
  bool is_verbose = false;
  /// The folder that has `docs`, for a terminal. Empty: unknown.
  std::string manual_folder{};
};

/// The view for standard output.
StatusView output_status_view(bool is_verbose);

std::string status_text(const dashboard::ClusterStatus& status, const StatusView& view);

}  // namespace parley
