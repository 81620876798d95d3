// SPDX-License-Identifier: Apache-2.0
//
// `parley __host ACTION FOLDER`, which answers one request of host_messages.h.
#pragma once

#include <string>

namespace parley::ssh {

/// Returns the exit code. A refusal is a reply too, and exits with 0.
int serve_request(const std::string& action, const std::string& folder);

}  // namespace parley::ssh
