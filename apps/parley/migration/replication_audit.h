// SPDX-License-Identifier: Apache-2.0
//
// Finds out whether the replication stream may lack a write. A script can keep one out of it with
// redis.set_repl, and a writable replica passes on none of its own. The server counts such a write
// all the same, so the audit compares its statistics with the stream, between two samples of INFO.
// A write that changed nothing looks alike, so a doubt is no proof.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

class ReplicationAudit {
 public:
  /// The length of a list does not show a removal once LTRIM has set that length on both sides.
  static constexpr const char* trimmed_list = "trimmed list";

  /// Returns the number of the sample.
  std::uint64_t take_sample(RedisConnection& source);
  /// The stream has this command, which ends at `offset`.
  void on_write(const std::string& command, std::uint64_t offset);
  /// All writes up to `offset` have been passed.
  void on_offset(std::uint64_t offset);

  /// A command that may have changed a key of this type after that sample, in a way that neither
  /// the stream nor the key's outline shows; empty if there is none.
  std::string doubt_since(std::uint64_t sample, const std::string& type) const;

 private:
  using Counts = std::map<std::string, std::int64_t>;

  struct Sample {
    std::uint64_t number = 0;
    std::uint64_t offset = 0;
    bool is_writable_replica = false;
    Counts calls{};
  };

  void learn_command(RedisConnection& source, const std::string& name);
  void close(Sample sample);

  std::uint64_t samples_count_ = 0;
  std::deque<Sample> open_;  ///< The stream has not reached their offsets.
  std::optional<Sample> closed_;
  Counts replicated_;  ///< Since `closed_`.
  std::set<std::string> learnt_;
  std::map<std::string, std::set<std::string>> types_;  ///< That each command may change.
  std::map<std::string, std::pair<std::uint64_t, std::string>> doubts_;  ///< The last of each type.
};

}  // namespace parley::migration
