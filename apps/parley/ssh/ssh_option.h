// SPDX-License-Identifier: Apache-2.0
//
// The option --ssh. It passes a command's other options on as they are, so those commands need not
// know of it.
#pragma once

#include "apps/parley/verbs/verbs.h"

namespace parley::ssh {

/// Adds it to `plan`, `apply`, `status` and `objects export`, which `app` must have, and adds the
/// hidden command that it runs on the hosts.
void add_ssh_option(CLI::App& app, verbs::Action& action);

}  // namespace parley::ssh
