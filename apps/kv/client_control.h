// SPDX-License-Identifier: Apache-2.0
//
// CLIENT KILL, UNBLOCK, PAUSE and UNPAUSE. Each node runs the command on its own connections, and
// the caller's node adds up the results. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

struct ControlCaller {
  std::optional<std::uint64_t> id{};  ///< nullopt: it is a client of another node.
  bool named_user_exists = true;
  bool is_killed = false;  ///< Set in place of disconnecting it, because it still gets its reply.
};

/// Whether the words are one of these commands, with enough arguments.
bool controls_clients(const Words& words);
/// The only client that the command can affect, if it names one by its id.
std::optional<std::uint64_t> controlled_client(const Words& words);
/// Returns the number of clients that were killed or unblocked, or an error.
CommandReply control_local_clients(const PortFacts& facts, SessionHost& host, const Words& words,
                                   ControlCaller& caller);
/// What stands for a node among the answers of SessionHost::ask_peers unless it sent such a number.
inline CommandReply unconfirmed_by(const std::string& node) {
  return failure(node);
}
CommandReply control_reply(const Words& words, const CommandReply& own,
                           std::span<const CommandReply> peers);

}  // namespace parley::resp
