// SPDX-License-Identifier: Apache-2.0
//
// The [backup] section of a deployment. The kernel carries it without reading it.
#pragma once

#include <string>
#include <vector>

#include "core/base/duration.h"

namespace parley {

struct BackupSettings {
  std::string directory{};
  Duration interval{};
  Duration base_every{};
  Duration retention{};
  std::vector<std::string> objects{};  ///< Empty: all.
  std::vector<std::string> nodes{};    ///< Empty: all that have a replica.

  friend bool operator==(const BackupSettings&, const BackupSettings&) = default;
};

}  // namespace parley
