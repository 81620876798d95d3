// SPDX-License-Identifier: Apache-2.0
//
// ACL and its subcommands. The users are in the replicated store, so most subcommands become one of
// its commands. Passwords are hashed before they leave the node. Pure.
#pragma once

#include "apps/kv/access/login.h"
#include "apps/kv/consultation.h"

namespace parley::resp {

/// The store's command for these words of ACL; empty if the node answers alone.
Words acl_query(const PortFacts& facts, const Words& words, std::uint32_t cluster_version);
CommandReply answer_acl(const PortFacts& facts, SessionHost& host, const Login& login,
                        const Consultation& asked);

/// The user that the words of AUTH or HELLO name.
std::string_view user_named_by(const Words& words);
/// Whether the command is checked against rules that a linearizable read has just returned. For a
/// harmless one, the rules in the node's replica suffice.
bool needs_current_rules(OwnCommandId command, WordViews words);

}  // namespace parley::resp
