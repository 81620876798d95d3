// SPDX-License-Identifier: Apache-2.0
//
// Counts the keys in this node's replica of a store, without a call through the log.
#pragma once

#include <optional>

#include "apps/service/data_commands.h"

namespace parley {

class ObjectService;

/// The reply to PARLEY.KEYSPACE. Nullopt if the object does not have that command.
std::optional<CommandReply> local_keyspace(const Object& replica,
                                           const resp::DataCommands& commands);

/// The sum over all databases. Nullopt also if the node has no replica that follows a log.
std::optional<std::uint64_t> local_key_count(ObjectService& objects, InstanceId object);

}  // namespace parley
