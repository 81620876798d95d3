// SPDX-License-Identifier: Apache-2.0
//
// The systemd service parley@NODE on this host, through `systemctl`.
#pragma once

#include <string>

#include "core/base/result.h"

namespace parley::ssh {

/// Fails if systemd does not run, or does not know the service.
Result<bool> is_service_active(const std::string& node);
/// Enables the service, and starts it. One that runs is restarted, because it has read other files.
Status restart_service(const std::string& node);

}  // namespace parley::ssh
