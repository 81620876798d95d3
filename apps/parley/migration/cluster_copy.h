// SPDX-License-Identifier: Apache-2.0
//
// The copy of a source: a mirror in this process, and the object that is kept equal to it. The
// mirror is imported once, and later changes go through the Redis ports with request ids, so each
// is applied once across failovers of the cluster.
#pragma once

#include "apps/parley/migration/large_keys.h"
#include "apps/parley/migration/source_servers.h"

namespace parley::migration {

class ClusterCopy {
 public:
  /// `served` outlives it.
  ClusterCopy(Served& served, const client::Options& cluster, bool may_replace);

  RedisMirror& mirror() { return mirror_; }
  WriteBatch& batch() { return batch_; }
  LargeKeys& large_keys() { return large_keys_; }
  const client::Options& cluster() const { return cluster_; }

  // These return the exit code, after printing why it is not 0.
  int import_mirror(const std::string& description);
  int send_batch();
  // Before the first import, these two change only the mirror. If the source fails, they stop and
  // return 0.
  int copy_keys(SourceServers& source, std::span<const DatabaseKey> keys);
  int copy_libraries(SourceServers& source);

 private:
  Status add_copy(const RedisWrite& write);
  Status copy_large_key(SourceServers& source, const DatabaseKey& key);
  CommandReply commit(std::span<const RedisWrite> commands);

  Served& served_;
  client::Options cluster_;
  client::Client client_;
  client::RequestId id_;
  bool may_replace_;
  bool has_imported_ = false;
  RedisMirror mirror_;
  WriteBatch batch_{mirror_};
  LargeKeys large_keys_{mirror_};
  int refusals_ = 0;  ///< Of batches, in a row.
};

}  // namespace parley::migration
