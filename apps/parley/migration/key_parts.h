// SPDX-License-Identifier: Apache-2.0
//
// The parts of a key that a write changes, and how to read only those. A part is a field, a member,
// a stream ID, a block of a string, or a position in a list. The outline of a key is what remains:
// its type, its deadline, its length, and the state of a stream's groups.
#pragma once

#include <set>

#include "apps/parley/migration/key_content.h"
#include "apps/parley/migration/redis_mirror.h"

namespace parley::migration {

struct KeyParts {
  std::set<std::string> names{};
  /// Of a list. A position is an index plus `head`, so pushes and pops move no element.
  std::set<std::int64_t> positions{};
  std::int64_t head = 0;

  bool empty() const { return names.empty() && positions.empty(); }
};

/// What `write` is about to change in the mirror's `key`, which has this type and head. nullopt:
/// it may change any part.
std::optional<KeyParts> parts_written_by(RedisMirror& mirror, const RedisWrite& write,
                                         const std::string& key, const std::string& type,
                                         std::int64_t head);
/// Precondition: `outline` is that of a string or a list.
KeyParts all_parts_of(const KeyContent& outline);
/// The names of the parts in which two contents of another type differ.
std::set<std::string> parts_differing_in(const KeyContent& one, const KeyContent& other);

KeyContent read_outline(CommandPipeline& server, const std::string& key, bool exact_deadlines);
std::int64_t length_in(const KeyContent& outline);
/// The state of each named part, in a form that does not depend on the server. nullopt: an error.
std::vector<std::optional<std::string>> read_parts(CommandPipeline& server, const std::string& key,
                                                   const KeyContent& outline, const Words& names);

}  // namespace parley::migration
