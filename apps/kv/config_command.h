// SPDX-License-Identifier: Apache-2.0
//
// CONFIG GET, SET and RESETSTAT. Most settings come from the deployment file, and CONFIG SET
// accepts only the value that they have. Others belong to this node, or are replicated in the
// store. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

/// Precondition: the words are CONFIG and a subcommand.
/// Returns the store's command for them, which is empty if no replicated setting is concerned.
Words config_query(const PortFacts& facts, SessionHost& host, const Words& words);
/// `stored` is the reply to that command.
CommandReply answer_config(const PortFacts& facts, SessionHost& host, const Words& words,
                           const std::optional<CommandReply>& stored);

}  // namespace parley::resp
