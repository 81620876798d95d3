// SPDX-License-Identifier: Apache-2.0
//
// Expands environment variables and home directories in the paths and addresses of a deployment.
// No shell is involved, and the value of a variable is never expanded again.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace parley {

/// Replaces ${NAME} and ${NAME:-default}; `$${` stands for a literal `${`. An empty variable counts
/// as unset, so that "${DATA}/parley" cannot become "/parley".
Result<std::string> expand_variables(std::string_view text);

/// Like expand_variables, and also replaces a leading `~` or `~user` with the home directory.
Result<std::string> expand_path(std::string_view text);

}  // namespace parley
