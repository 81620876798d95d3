// SPDX-License-Identifier: Apache-2.0
//
// Keeps an object equal to the replication stream of a Redis server. A snapshot is imported, and
// writes go through the Redis ports with request ids, so each is applied once across failovers of
// the cluster.
#pragma once

#include "apps/libraries/parley/client.h"
#include "apps/parley/migration/replication_link.h"
#include "apps/parley/migration/write_batch.h"

namespace parley::migration {

class ClusterCopy {
 public:
  /// `served` outlives it.
  ClusterCopy(Served& served, const client::Options& cluster, bool may_replace);

  // These return the exit code, after printing why it is not 0.
  int load_snapshot(ReplicationEvent snapshot);
  int apply_writes(std::string_view bytes);

  bool has_snapshot() const { return stream_.has_value(); }
  /// How far the cluster has committed the stream.
  std::uint64_t offset() const { return stream_ ? snapshot_offset_ + stream_->consumed() : 0; }
  /// Counts the snapshots and the writes of the server's clients, but not expiry.
  std::uint64_t changes() const { return changes_; }

 private:
  int send_batch();
  int import_mirror(const std::string& description);
  CommandReply commit(std::span<const RedisWrite> commands);

  Served& served_;
  client::Client client_;
  client::RequestId id_;
  bool may_replace_;
  RedisMirror mirror_;
  WriteBatch batch_{mirror_};
  std::optional<WriteStream> stream_;
  std::uint64_t snapshot_offset_ = 0;
  std::uint64_t changes_ = 0;
  int refusals_ = 0;  ///< Of batches, in a row.
};

}  // namespace parley::migration
