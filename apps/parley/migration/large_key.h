// SPDX-License-Identifier: Apache-2.0
//
// One large key, of which only some parts remain to be compared. The source is read while it takes
// writes that the cluster does not have yet. A reading is therefore checked only once the stream
// has passed it, and says nothing about the parts that those writes name.
#pragma once

#include "apps/parley/migration/key_parts.h"

namespace parley::migration {

/// Both have selected the key's database.
struct ComparedSides {
  RedisConnection& source;
  RedisConnection& cluster;
  bool has_exact_deadlines;  ///< Of the source.
};

class LargeKey {
 public:
  /// Begins with a reading of the whole key.
  LargeKey(ComparedSides sides, std::string name);

  const std::string& type() const { return type_; }
  bool was_trimmed() const { return was_trimmed_; }
  bool has_reading() const { return reading_.has_value(); }
  bool has_parts() const { return !parts_.empty(); }

  /// Precedes the write in the mirror. False: it may change any part.
  bool on_write(RedisMirror& mirror, const RedisWrite& write, std::uint64_t offset);
  /// Reads the outline and the parts that remain. Precondition: there is no reading.
  void read(ComparedSides sides);
  /// Whether the stream has passed the reading if it is at `offset`.
  bool is_reading_passed(std::uint64_t offset) const { return reading_.value().offset <= offset; }
  /// Ends the reading. False: it has found a difference that no write explains, or has failed.
  bool check_reading();

 private:
  /// Elements of a list at the source, as it was at that offset of the stream.
  struct ListPage {
    std::uint64_t offset = 0;
    std::int64_t first_index = 0;
    Words values{};
  };

  /// A write takes the parts that it names out of it.
  struct Reading {
    std::uint64_t offset = 0;  ///< Of the source, at the end.
    bool has_failed = false;
    bool has_other_outline = false;
    std::set<std::string> differing{};
    std::vector<ListPage> pages{};
    std::map<std::int64_t, std::string> cluster_values{};  ///< By position.
    std::map<std::uint64_t, std::int64_t> heads{};         ///< From each offset on.
  };

  void read_names(ComparedSides sides, const KeyContent& outline, Reading& reading);
  void read_positions(ComparedSides sides, std::int64_t length, Reading& reading);

  std::string name_;
  std::string type_;
  KeyParts parts_;
  std::set<std::string> differed_;  ///< In the last reading, and not named since.
  bool was_trimmed_ = false;
  std::int64_t drift_ = 0;  ///< How far the source's head was from ours in the last reading.
  std::optional<Reading> reading_;
};

}  // namespace parley::migration
