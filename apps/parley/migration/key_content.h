// SPDX-License-Identifier: Apache-2.0
//
// Reads keys with ordinary commands, in pages, into a form that does not depend on the server or
// its encodings. It shares no code with the import, whose result it is used to check.
#pragma once

#include <map>

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

struct KeyContent {
  std::string type{};
  std::string deadline{};
  /// By a letter for their kind, followed by a field, a member, an index or an ID.
  std::map<std::string, std::string> elements{};
  std::string error{};  ///< The content is incomplete.

  friend bool operator==(const KeyContent&, const KeyContent&) = default;
};

/// Without `exact_deadlines`, it only records whether a key expires. Redis 6 replicates lifetimes
/// instead of deadlines.
std::vector<KeyContent> read_key_contents(RedisConnection& server, const Words& keys,
                                          bool exact_deadlines);

/// The value after `name` in an array of names and values.
std::string reply_field(const CommandReply& pairs, std::string_view name);

}  // namespace parley::migration
