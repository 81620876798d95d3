// SPDX-License-Identifier: Apache-2.0
//
// CONFIG GET, SET and RESETSTAT. Most settings come from the deployment file, and CONFIG SET
// accepts only the value that they have. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

/// Precondition: the words are CONFIG and a subcommand.
CommandReply answer_config(const PortFacts& facts, SessionHost& host, const Words& words);

}  // namespace parley::resp
