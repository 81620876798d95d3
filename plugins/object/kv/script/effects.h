// SPDX-License-Identifier: Apache-2.0
//
// What the log holds in place of a script: its changes and its reply. Applying them needs no Lua.
// This format is stored, and belongs to cluster version 4.
//
//   effects = version_read:varint over_quota:flag changes:bytes reply
//   change  = 0 database:varint count:varint word:bytes...     a command that may write
//           | kind key:bytes value:bytes version:varint        a change of State::scripts
#pragma once

#include "plugins/object/kv/commands.h"

namespace parley::kv::script {

enum class ChangeKind : std::uint8_t { Command, Put, SetVersion, Erase, EraseScripts };

struct StoreChange {
  ChangeKind kind;
  std::string_view key{};
  std::string_view value{};
  std::uint64_t version = 0;
};

/// State::scripts holds scripts by their SHA-1, and libraries and functions after these letters.
inline constexpr char library_prefix = 'L';
inline constexpr char function_prefix = 'F';
inline bool is_script_key(std::string_view key) {
  return !key.starts_with(library_prefix) && !key.starts_with(function_prefix);
}

void write_command_change(Bytes& changes, std::size_t database, Words words);
void write_store_change(Bytes& changes, const StoreChange& change);
void apply_store_change(State& state, const StoreChange& change);

/// Each command of a script has a moment of its own, so that the script's reads, which are not
/// logged, cannot influence its writes.
inline Moment moment_within(const Call& script) {
  return {.now_ms = script.moment.now_ms,
          .agreed_stamp_ms = script.moment.agreed_stamp_ms,
          .changed_awaited_keys = script.moment.changed_awaited_keys};
}

/// Whether a command of a script, which ran at this moment, opens the reserve of the quota for it.
inline bool opens_reserve(const Moment& moment) {
  return moment.has_taken_job || moment.has_removed;
}

/// What the leader and the other replicas both do before the changes,
void begin_effects(Call& call);
/// and after them.
void end_effects(Call& call, bool over_quota, std::size_t reply_size);

Bytes encode_effects(std::uint64_t version_read, bool over_quota, ByteView changes, ByteView reply);
/// Total. Empty effects stand for a script that did not run because its method was full.
CommandReply apply_effects(Call& call, ByteView effects);

}  // namespace parley::kv::script
