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

/// The position of NAME in a PARLEY.CALL with that second word.
std::size_t position_of_called_name(const PortFacts& facts, std::string_view second);
/// What a user's rules must permit if the command reaches an object, a DApp or a program. Empty for
/// any other command. `used` is the object that the connection has chosen.
Words words_for_rules(const PortFacts& facts, const OwnCommand& command, WordViews words,
                      std::string_view used);

/// The user that the words of AUTH or HELLO name.
std::string_view user_named_by(const Words& words);
/// Whether the command is checked against rules that a linearizable read has just returned. For a
/// harmless one, the rules in the node's replica suffice.
bool needs_current_rules(OwnCommandId command, WordViews words);

}  // namespace parley::resp
