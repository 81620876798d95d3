// SPDX-License-Identifier: Apache-2.0
//
// The large keys of a follow with a replication stream. Each is read whole once, and afterwards
// only in the parts that the stream names. That suffices while every change of the key comes
// through the stream, which its version shows for the cluster, and the audit for the source.
#pragma once

#include "apps/parley/migration/changed_keys.h"
#include "apps/parley/migration/large_key.h"
#include "apps/parley/migration/replication_audit.h"
#include "apps/parley/migration/write_batch.h"

namespace parley::migration {

class LargeKeys {
 public:
  /// The mirror outlives it.
  explicit LargeKeys(RedisMirror& mirror) : mirror_(mirror) {}

  /// Precedes each write of the stream, which ends at `offset`.
  void on_write(const RedisWrite& write, std::span<const DatabaseKey> keys, std::uint64_t offset);
  /// The cluster has not got the last write of this key.
  void on_skipped(const DatabaseKey& key);
  /// All writes up to `offset` have been passed.
  void on_offset(std::uint64_t offset);
  /// Commits the writes that were passed since the last call, and follows their keys' versions.
  CommandReply commit(std::span<const RedisWrite> commands, const WriteBatch::Commit& commit_all);
  /// Any key may have changed.
  void clear();

  /// If the key is large, this class takes over its comparison from the caller.
  bool take(const DatabaseKey& key);
  /// A key for which `advance` has something to do.
  std::optional<DatabaseKey> next_due() const;
  /// False: the caller must compare the key whole, because it differs or cannot be read.
  bool advance(ComparedSides sides, const DatabaseKey& key);
  /// Whether the parts show that the key is equal, provided that the source has had no write that
  /// the cluster lacks. Otherwise the caller must compare it whole.
  bool is_equal(ComparedSides sides, const DatabaseKey& key);

  /// The keys that are not known to be equal.
  std::vector<DatabaseKey> waiting() const;
  /// Whether a key has not been compared once.
  bool has_new_key() const;
  /// A key that `is_equal` cannot decide now, with the reason.
  std::optional<std::pair<DatabaseKey, std::string>> key_to_read_whole() const;

 private:
  struct Entry {
    std::optional<LargeKey> key{};  ///< nullopt: any part may differ.
    std::string why_whole{};
    std::uint64_t sample = 0;  ///< Of the audit, before the whole key was read.
    std::string version{};     ///< In the cluster, if only the follow has changed the key.
    bool is_new = true;
    bool was_checked = false;
    bool has_changed = true;  ///< Since its last reading began.
    FollowClock::time_point reads_at{};
    FollowClock::time_point reads_whole_at{};

    bool is_waiting() const {
      return !key || has_changed || key->has_reading() || key->has_parts();
    }
    void distrust(std::string why);
    void check_source(const ReplicationAudit& audit);
    void check_cluster(const CommandReply& versions);
  };

  RedisMirror& mirror_;
  std::map<DatabaseKey, Entry> entries_;
  std::set<DatabaseKey> uncommitted_;
  ReplicationAudit audit_;
  std::uint64_t offset_ = 0;
};

}  // namespace parley::migration
