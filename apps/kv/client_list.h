// SPDX-License-Identifier: Apache-2.0
//
// The text of CLIENT LIST and CLIENT INFO, and the filters that select connections. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

/// The fields of Redis 7, in its order. Those of buffers that Parley does not have are 0.
std::string client_lines(const std::vector<ClientInfo>& clients, const std::string& port_address);
/// Keeps the clients of that type. Returns an error if there is no such type.
std::optional<CommandReply> keep_client_type(std::vector<ClientInfo>& clients,
                                             const std::string& type);
/// CLIENT LIST [TYPE type | ID id ...]. `peers` are the replies of the other nodes to the same
/// words.
CommandReply list_clients(const PortFacts& facts, std::vector<ClientInfo> clients,
                          const Words& words, std::span<const CommandReply> peers);

}  // namespace parley::resp
