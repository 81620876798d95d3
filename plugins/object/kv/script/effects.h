// SPDX-License-Identifier: Apache-2.0
//
// What the log holds in place of a script: its changes and its reply. Applying them needs no Lua.
// This format is stored, and belongs to cluster version 4.
//
//   effects = version_read:varint refusal:byte changes:bytes reply
//   change  = 0 database:varint count:varint word:bytes...     a command that may write
//           | kind key:bytes value:bytes version:varint        a change of State::scripts
//
// From version 5 on, the kind Read only causes an event: the client `value` has read the key.
#pragma once

#include "plugins/object/kv/commands.h"

namespace parley::kv::script {

enum class ChangeKind : std::uint8_t { Command, Put, SetVersion, Erase, EraseScripts, Read };

/// Why a script applied nothing. Before version_with_budgets, Budget is logged as None.
enum class Refusal : std::uint8_t { None, Quota, Budget };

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
          .like_valkey = script.moment.like_valkey,
          .changed_awaited_keys = script.moment.changed_awaited_keys,
          .origin = script.moment.origin,
          .script = &script.moment,
          .savepoint = script.moment.savepoint,
          .accesses = script.moment.accesses,
          .garbage = script.moment.garbage,
          .dry_run = script.moment.dry_run,
          .reads = script.moment.reads};
}

/// How far the commands of one script open the reserve for workers. As in Redis, a removal counts
/// only before the script has added anything. Producers may begin with one too, so it opens only
/// half, and the rest stays for commands that take a job.
class ScriptReserve {
 public:
  /// Takes the moment of the script's next command, after that has run.
  void observe(const Moment& moment) {
    const bool removes_first = moment.has_removed && !has_added_;
    opened_ = std::max({opened_, moment.reserve, removes_first ? Reserve::Half : Reserve::None});
    has_added_ |= moment.has_added;
  }
  Reserve opened() const { return opened_; }
  void extend_to(Moment& transaction) const {
    transaction.reserve = std::max(transaction.reserve, opened_);
  }

 private:
  Reserve opened_ = Reserve::None;
  bool has_added_ = false;
};

/// What the leader and the other replicas both do before the changes,
void begin_effects(Call& call);
/// and after them.
void end_effects(Call& call, Refusal refusal, std::size_t reply_size);

Bytes encode_effects(std::uint64_t version_read, Refusal refusal, ByteView changes, ByteView reply);
/// Total. Empty effects stand for a script that did not run because its method was full.
CommandReply apply_effects(Call& call, ByteView effects);

}  // namespace parley::kv::script
