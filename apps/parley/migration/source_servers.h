// SPDX-License-Identifier: Apache-2.0
//
// The source as its clients see it: one server, or the primaries of a Redis Cluster. It notices
// when one of them is replaced, so that what it lacks is not taken for a deletion.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

/// Returns a page of the keys of the selected database, and advances the cursor.
Words scan_page(RedisConnection& server, std::string& cursor);
/// Passes the keys of the selected database in pages, while `visit` returns true.
void scan_keys(RedisConnection& server, const std::function<bool(Words)>& visit);
/// The source code of all libraries of functions.
std::set<std::string> libraries_of(RedisConnection& server);
std::set<std::string> libraries_in(const CommandReply& function_list);
/// The counts of each command in INFO commandstats, which begin with "calls=".
std::map<std::string, std::string> command_statistics_of(RedisConnection& server);
std::map<std::string, std::string> command_statistics_in(const CommandReply& info);

class SourceServers {
 public:
  /// Finds the other shards if the server is in cluster mode.
  explicit SourceServers(const RedisAddress& address);

  /// The first failure of a connection. BadSource: a server was replaced.
  Status status() const;
  /// Opens the connections that have failed, and verifies all.
  void reconnect();
  /// Fails the connection of each server that is not the one that was found first.
  void verify();
  /// From now on the server counts as the same while it has this replication ID.
  void expect_history(std::string history) { history_ = std::move(history); }

  bool is_cluster() const { return !shard_of_slot_.empty(); }
  bool has_exact_deadlines() const { return has_exact_deadlines_; }
  std::size_t size() const { return shards_.size(); }
  RedisConnection& operator[](std::size_t shard) { return *shards_[shard].connection; }
  const RedisAddress& address_of(std::size_t shard) const { return shards_[shard].address; }
  std::size_t shard_of(std::string_view key) const;
  void select(std::int64_t database);
  std::set<std::int64_t> databases();
  std::set<std::string> libraries();
  /// A text that changes with every write, if the servers count them.
  std::string write_counts();

 private:
  struct Shard {
    RedisAddress address;
    std::unique_ptr<RedisConnection> connection;
    std::string identity{};
    bool has_run_id = false;
  };

  std::size_t add_shard(const RedisAddress& address);
  void find_shards(const RedisAddress& address);
  std::string identity_of(Shard& shard) const;

  std::deque<Shard> shards_;
  std::vector<std::size_t> shard_of_slot_;
  std::optional<std::string> history_;
  bool has_exact_deadlines_ = false;
};

}  // namespace parley::migration
