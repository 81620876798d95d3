// SPDX-License-Identifier: Apache-2.0
//
// Finds the checks of running protocols, whether they are interpreted or compiled. A compiled
// plugin has no code for its checks, but it carries its source.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "apps/lang/properties/checks/checks.h"
#include "core/api/agent.h"

namespace parley::checks {

/// One entry for each protocol of a program. Null: the protocol has no checks.
using ProtocolChecks = std::vector<std::shared_ptr<const Checks>>;

/// `source` is that of the program (ProgramFactory::source), and may be empty.
ProtocolChecks of_protocols(const Protocols& protocols, std::string_view source = {});

}  // namespace parley::checks
