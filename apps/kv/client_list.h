// SPDX-License-Identifier: Apache-2.0
//
// The text of CLIENT LIST and CLIENT INFO. Pure.
#pragma once

#include "apps/kv/client_control.h"

namespace parley::resp {

/// The fields of Redis 7, in its order. Those of buffers that Parley does not have are 0.
std::string client_lines(const std::vector<ClientInfo>& clients, const PortFacts& facts);
/// `peers` are the replies of the other nodes to the same words.
CommandReply list_clients(const PortFacts& facts, std::vector<ClientInfo> clients,
                          const Words& words, std::span<const CommandReply> peers,
                          const ControlCaller& caller = {});

}  // namespace parley::resp
