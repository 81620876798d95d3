// SPDX-License-Identifier: Apache-2.0
//
// The data of a Redis server in a private `kv` object of this process. As on a replica of Redis,
// nothing expires until the server deletes it, so its writes have the same effect however late they
// are replayed.
#pragma once

#include <deque>
#include <set>

#include "apps/parley/migration/write_stream.h"
#include "apps/parley/objects/import_command.h"

namespace parley::migration {

/// A key or another word of the user's, shortened and safe for a terminal.
std::string quoted_word(std::string_view word);

using DatabaseKey = std::pair<std::int64_t, std::string>;

class RedisMirror {
 public:
  /// Precondition: the object has an RdbConverter.
  explicit RedisMirror(const Served& served);

  /// Replaces all data, and returns a summary.
  Result<std::string> load(ByteView rdb_file);
  CommandReply run(const RedisWrite& command);
  /// The server has accepted the write, so an error means that Parley lacks something.
  Status apply(const RedisWrite& write);

  Words keys_of(const RedisWrite& write);
  /// Whether the write only deletes a key or fields that have expired.
  bool is_expiry(const RedisWrite& write);
  /// The number of keys of each database that has some.
  std::map<std::int64_t, std::uint64_t> databases();
  /// The source code of all libraries of functions.
  std::set<std::string> libraries();
  /// What the data counts against a quota.
  std::uint64_t memory_used() const;
  std::unique_ptr<ImportedState> exported() const {
    return spool_export(SessionObject{object_->clone()});
  }

 private:
  std::unique_ptr<Object> object_;
  PreparationCache scripts_;
};

/// One database of the mirror, with its replies as a server would send them.
class MirrorPipeline final : public CommandPipeline {
 public:
  MirrorPipeline(RedisMirror& mirror, std::int64_t database)
      : mirror_(mirror), database_(database) {}

  void send(const Words& words) override { sent_.push_back(words); }
  CommandReply read_reply() override;

 private:
  RedisMirror& mirror_;
  std::int64_t database_;
  std::deque<Words> sent_;
};

}  // namespace parley::migration
