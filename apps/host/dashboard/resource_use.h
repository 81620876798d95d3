// SPDX-License-Identifier: Apache-2.0
//
// Reads how much memory and disk a node uses. It makes a bounded number of system calls and opens
// none of the node's files. A figure that cannot be read is 0.
#pragma once

#include <filesystem>

#include "apps/control/status/status.h"

namespace parley::dashboard {

/// Sets the fields for memory and disk.
void read_resource_use(const std::filesystem::path& data_directory, NodeReport& report);

}  // namespace parley::dashboard
