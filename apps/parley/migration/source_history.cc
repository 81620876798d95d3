// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/source_history.h"

namespace parley::migration {

StreamPosition StreamPosition::of(const CommandReply& info) {
  return {info_field(info, "master_replid"),
          static_cast<std::uint64_t>(leading_number(info_field(info, "master_repl_offset")))};
}

bool continues_history(const CommandReply& info, const StreamPosition& copied) {
  const StreamPosition now = StreamPosition::of(info);
  if (now.history == copied.history) return now.offset >= copied.offset;
  return info_field(info, "master_replid2") == copied.history &&
         leading_number(info_field(info, "second_repl_offset")) >
             static_cast<std::int64_t>(copied.offset);
}

bool is_replica_server(const CommandReply& info) {
  return !info_field(info, "master_host").empty();
}

std::string staleness_of(const CommandReply& info) {
  if (!is_replica_server(info) || info_field(info, "master_link_status") == "up") return {};
  return "it is a replica whose link to its primary is down";
}

Result<std::uint64_t> offset_of_primary(const RedisAddress& server, CommandReply info) {
  constexpr int chain_max = 8;
  const StreamPosition replica = StreamPosition::of(info);
  for (int hops = 1; is_replica_server(info); ++hops) {
    RedisConnection primary{
        server.at(info_field(info, "master_host"), info_field(info, "master_port"))};
    info = primary.require({"INFO", "replication"});
    if (hops == chain_max || StreamPosition::of(info).history != replica.history)
      primary.fail(ErrorCode::Unavailable, "it is not the origin of the replica's data");
    if (!primary.status()) return primary.status().error();
  }
  return std::max(replica.offset, StreamPosition::of(info).offset);
}

}  // namespace parley::migration
