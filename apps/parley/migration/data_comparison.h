// SPDX-License-Identifier: Apache-2.0
//
// Compares the data of a Redis server with that of the cluster, as a client of both. It reads all
// keys once while the source is still in use, and afterwards only those that either side reports
// as changed. README.md explains why that suffices.
#pragma once

#include "apps/parley/migration/change_watch.h"
#include "apps/parley/migration/cluster_check.h"
#include "apps/parley/migration/cluster_copy.h"

namespace parley::migration {

struct DataComparison {
  static constexpr std::size_t differences_max = 10;  ///< The comparison ends after so many.

  std::uint64_t keys = 0;
  /// Where the cluster does not have what was sent to it, as when another client has written.
  std::vector<std::string> differences{};
  /// The keys in which the mirror differs from the source too, with a fingerprint of the source's.
  std::map<DatabaseKey, std::size_t> outdated{};
  bool has_outdated_libraries = false;

  bool needs_copies() const { return !outdated.empty() || has_outdated_libraries; }
  /// Counts the outdated data as differences if copying it after `previous` has not helped.
  void give_up_if_same(const DataComparison& previous);
};

class DataComparer {
 public:
  /// The references outlive it. `has_stream` is that of ChangeWatch.
  DataComparer(SourceServers& source, ClusterCopy& copy, bool has_stream);

  ChangeWatch& watch() { return watch_; }
  /// Compares keys for about a tenth of a second. False: there was nothing to do.
  bool compare_some();
  /// The keys that `compare_some` has found outdated, unless they have changed since. The caller
  /// must copy them.
  std::vector<DatabaseKey> take_outdated();
  /// Compares all that is left. The result means something only if the source had no write
  /// meanwhile.
  Result<DataComparison> finish();

  /// Whether `finish` would read only the keys that have changed lately.
  bool has_compared_all() const;
  /// Why `finish` would fail although the writes have stopped, with the remedy; empty if nothing is
  /// known.
  std::string obstacle() const;
  std::string progress() const;

 private:
  /// A SCAN of one database, in the cluster or in one shard.
  struct Scan {
    std::int64_t database = 0;
    std::optional<std::size_t> shard{};
    std::string cursor = "0";
  };

  bool goes_on() const;
  void connect();
  void finish_keys();
  void check_cluster();
  bool compare_page();
  void advance_large_key(const DatabaseKey& key);
  std::map<std::int64_t, std::uint64_t> cluster_databases();
  std::set<std::int64_t> used_databases();
  void select(std::int64_t database);
  void begin_scans();
  void continue_scan();
  void compare_names(const Words& names);
  void compare_keys(const Words& keys);
  bool compares_in_parts(const std::string& key);
  void compare_whole(const Words& keys);
  Words compare_once(RedisConnection& server, const Words& keys, bool is_last);
  KeyContent mirrored(const std::string& key);
  void postpone(const std::string& key, const KeyContent& theirs, const KeyContent& ours);
  void report(const std::string& key, const KeyContent& theirs, const KeyContent& ours);
  void compare_libraries();

  SourceServers& source_;
  RedisMirror& mirror_;
  LargeKeys& large_;
  client::Options nodes_;
  bool has_stream_;
  ChangeWatch watch_;
  std::unique_ptr<RedisConnection> cluster_;
  std::int64_t database_ = 0;
  std::deque<Scan> scans_;
  std::uint64_t scanned_ = 0;
  bool has_backlog_ = false;  ///< Of the keys that have changed during the scans.
  /// They differed when they were last read, so `finish` reads them again.
  std::set<std::string> unequal_;
  /// The keys in which the cluster differs from the mirror, so that the follow will not repair
  /// them, and those that the source does not let its user read. Each has a description.
  std::map<DatabaseKey, std::string> damaged_;
  std::map<DatabaseKey, std::string> forbidden_;
  ClusterCheck cluster_check_;
  FollowClock::time_point checks_at_;
  std::map<DatabaseKey, std::size_t> outdated_;
  /// The fingerprints with which keys were taken as outdated, until they are found equal.
  std::map<DatabaseKey, std::size_t> copied_;
  std::optional<DataComparison> result_;  ///< While `finish` runs.
  FollowClock::time_point rests_until_;
};

}  // namespace parley::migration
