// SPDX-License-Identifier: Apache-2.0
//
// Decides from INFO whether a server still has the data that was copied from it, and how far its
// primary has got. A server that has lost writes must never overwrite the copy.
#pragma once

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

struct StreamPosition {
  std::string history{};  ///< A replication ID.
  std::uint64_t offset = 0;

  static StreamPosition of(const CommandReply& info);
};

/// Whether the server's history includes all writes up to `copied`. After a failover, or a restart
/// from a snapshot, a server remembers where it left its previous history.
bool continues_history(const CommandReply& info, const StreamPosition& copied);
bool is_replica_server(const CommandReply& info);
/// Why the server may lack writes of its primary; empty if it knows of no reason.
std::string staleness_of(const CommandReply& info);
/// Asks the server's primary, if it has one, and that one's in turn.
Result<std::uint64_t> offset_of_primary(const RedisAddress& server, CommandReply info);

}  // namespace parley::migration
