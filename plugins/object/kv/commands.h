// SPDX-License-Identifier: Apache-2.0
//
// The table of all commands, which drives everything that is the same for each:
// how many words it takes, which of them are keys, whether it may write, and what
// COMMAND tells clients.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/keys.h"

namespace parley::kv {

/// One command at work. Its words are of the number its specification wants.
struct Call {
  State& state;
  Moment& moment;
  Keys keys;
  Words words;            ///< The command's name first.
  std::string_view name;  ///< In lower case.
  Meter& meter = moment.meter;
  /// If it is not null, the command may write its reply there (whole_reply.h).
  direct::RespWriter* writer = nullptr;

  /// Whether a reply of that many bytes more is possible. Effect: if so, they are
  /// counted. `items` counts its values, and by default stands for one in an array that grows.
  bool take_room(std::size_t bytes, std::size_t items = 2);
  /// The error for a reply that has no room, under any cluster version.
  CommandReply no_room() const;
  /// False if growing the state by this much would exceed the quota. The command then returns any
  /// reply at once, and its caller gets the error OOM. Precondition: it has the flag `amplifies`.
  bool may_grow(std::uint64_t bytes);
};

/// What a command may do; several are one word.
enum CommandFlag : std::uint16_t {
  reads = 1,
  writes = 2,
  grows = 4,    ///< Writes, and may use more memory.
  fast = 8,     ///< Takes constant or logarithmic time.
  nests = 16,   ///< Its words are commands: PARLEY.EXEC, BATCH, TICK and WITH.
  blocks = 32,  ///< After a nil reply, the port waits for one of its keys.
  /// Writes, and may use more memory than its words, with key_charge for each, and 8 KiB.
  amplifies = 64,
  not_in_scripts = 128,
  takes_job = 256,  ///< Hands an element to a worker, and may use the reserve of the quota.
  /// Leaves its elements nowhere but in its reply, so PARLEY.RETURN can put them back.
  returns_job = 512,
  covers_all_keys = 1'024,  ///< Cluster clients add up its replies from all primaries.
  administers = 4'096,      ///< The audit log records it (actions.h).
  may_administer = 8'192,   ///< It can run such commands, so the port names its sender too.
};

struct CommandSpec {
  std::string_view name;  ///< In lower case.
  std::int8_t arity;      ///< Words with the name; -n: at least n.
  std::uint16_t flags;
  std::int8_t first_key;  ///< 0: none.
  std::int8_t last_key;   ///< -1: the last word; -2: the one before it.
  std::int8_t key_step;
  CommandReply (*run)(Call& call);
  std::string_view group;
  std::string_view summary;
  std::uint32_t since = 1;  ///< Under an earlier cluster version the command is unknown.
  /// How it differs from Redis 7.0, as a sentence; empty if it does not.
  std::string_view difference{};
  /// The position of a word that counts further keys, which follow it; 0: none. If it is -1, the
  /// keys are the first half of the words after STREAMS. Without a first key, `key_step` applies to
  /// the counted ones.
  std::int8_t key_count_at = 0;
  /// Finds the keys that an option names. It may be null.
  Words (*more_keys)(Words words) = nullptr;
};

/// By name.
std::span<const CommandSpec> command_table();
/// Null if there is none. Precondition: there is a word.
const CommandSpec* find_command(std::string_view name);
bool has_arity(const CommandSpec& spec, std::size_t words_count);

/// The words that are keys. Precondition: the number of words is right.
std::vector<std::string_view> keys_of(const CommandSpec& spec, Words words);
/// Null if there is no such command under that cluster version.
const CommandSpec* known_command(std::uint32_t cluster_version, std::string_view name);

/// A command without its prefixes PARLEY.TAKE, `PARLEY.DB number` and `PARLEY.AS user origin`.
struct Addressed {
  std::size_t database = 0;
  Words words;
  Words caller{};  ///< The two arguments of PARLEY.AS, or none.
  bool has_take = false;
};
/// Words without a valid prefix are returned as they are, with `database`.
Addressed address_of(std::uint32_t cluster_version, Words words, std::size_t database = 0);

/// The command without its prefix `PARLEY.WITH reply_size seed`, if it has one.
Words without_options(std::uint32_t cluster_version, Words words);

/// Whether the words, run as a command under that cluster version, can never change a state.
bool only_reads(Words words, std::uint32_t cluster_version = version_with_returns);
/// The one key that the words, run as a command, are about; nullopt if they are
/// about more than one, or all. Words that need no key count as being about the empty one.
std::optional<std::string_view> only_key(Words words);
/// The same as release 0.2.0 decided it. It found no key in a script or behind a database's number.
std::optional<std::string_view> only_key_before_version_5(Words words);
/// Whether a single command needs no key outside the partition.
bool stays_within(std::string_view partition, Words words);
/// The key itself. The empty key, and those that are too long to exist, share that of a zero byte.
std::string_view partition_of(std::string_view key);

/// What a command is a part of.
enum class Within : std::uint8_t { Nothing, Batch, Transaction };

/// Effect: runs the words as a command at that moment, in that database unless they name another.
/// Precondition: there is a word.
CommandReply run_command(State& state, Moment& moment, Words words, Within within = Within::Nothing,
                         std::size_t database = 0);

/// Starts loading the entries of the first keys of some of these commands, so that their cache
/// misses overlap. Precondition: there is a command.
void prefetch_keys(const State& state, std::span<const Words> commands);
/// The same for the first Tree::prefetch_max of these keys. Returns the likely entry of each, for
/// Keys::find.
Tree::Candidates prefetch_keys(const Tree& tree, Words keys);

/// The words of PARLEY.EXEC, or of PARLEY.BATCH, which watches nothing.
struct Transaction {
  struct Watched {
    std::string_view key;
    std::int64_t version;
    std::size_t database;
  };
  std::vector<Watched> watched{};
  std::vector<Words> commands{};
};
std::optional<Transaction> parse_transaction(
    Words words, std::uint32_t cluster_version = version_with_byte_limits);

// Strings.
CommandReply run_get(Call& call);
CommandReply run_set(Call& call);
CommandReply run_setnx(Call& call);
CommandReply run_setex(Call& call);
CommandReply run_psetex(Call& call);
CommandReply run_getset(Call& call);
CommandReply run_getdel(Call& call);
CommandReply run_getex(Call& call);
CommandReply run_mget(Call& call);
CommandReply run_mset(Call& call);
CommandReply run_msetnx(Call& call);
CommandReply run_incr(Call& call);
CommandReply run_decr(Call& call);
CommandReply run_incrby(Call& call);
CommandReply run_decrby(Call& call);
CommandReply run_append(Call& call);
CommandReply run_strlen(Call& call);
CommandReply run_getrange(Call& call);
CommandReply run_setrange(Call& call);
CommandReply run_cas(Call& call);
CommandReply run_incrbyfloat(Call& call);
CommandReply run_lcs(Call& call);
CommandReply run_msetex(Call& call);
CommandReply run_digest(Call& call);
CommandReply run_delex(Call& call);
CommandReply run_delifeq(Call& call);

// Strings as arrays of bits.
CommandReply run_getbit(Call& call);
CommandReply run_setbit(Call& call);
CommandReply run_bitcount(Call& call);
CommandReply run_bitpos(Call& call);
CommandReply run_bitop(Call& call);
CommandReply run_bitfield(Call& call);

// Keys.
CommandReply run_del(Call& call);
CommandReply run_exists(Call& call);
CommandReply run_type(Call& call);
CommandReply run_rename(Call& call);
CommandReply run_renamenx(Call& call);
CommandReply run_copy(Call& call);
CommandReply run_scan(Call& call);
CommandReply run_keys(Call& call);
CommandReply run_randomkey(Call& call);
CommandReply run_dbsize(Call& call);
CommandReply run_flush(Call& call);
CommandReply run_move(Call& call);
CommandReply run_swapdb(Call& call);

// Introspection.
CommandReply run_object(Call& call);
CommandReply run_memory(Call& call);
CommandReply run_time(Call& call);
CommandReply run_parley_keyspace(Call& call);
CommandReply run_parley_info(Call& call);

// Deadlines of keys.
CommandReply run_expire(Call& call);
CommandReply run_pexpire(Call& call);
CommandReply run_expireat(Call& call);
CommandReply run_pexpireat(Call& call);
CommandReply run_ttl(Call& call);
CommandReply run_pttl(Call& call);
CommandReply run_expiretime(Call& call);
CommandReply run_pexpiretime(Call& call);
CommandReply run_persist(Call& call);
CommandReply run_parley_rewind(Call& call);
CommandReply run_parley_nextexpiry(Call& call);
CommandReply run_parley_reclaim(Call& call);

// Settings.
CommandReply run_parley_settings(Call& call);
CommandReply run_parley_configure(Call& call);

// Caches.
CommandReply run_parley_evict(Call& call);
CommandReply run_parley_touched(Call& call);

// About commands, and several as one.
CommandReply run_command_command(Call& call);
/// Answers a node's inquiry about the table of commands. Nullopt if it is another inquiry.
/// Precondition: there is a word.
std::optional<CommandReply> answer_table_inquiry(Words words);
CommandReply run_parley_maywrite(Call& call);
CommandReply run_parley_version(Call& call);
CommandReply run_parley_watch(Call& call);
CommandReply run_parley_batch(Call& call);
CommandReply run_parley_exec(Call& call);
CommandReply run_parley_tick(Call& call);
CommandReply run_parley_with(Call& call);
CommandReply run_parley_db(Call& call);

/// The deadline that a time in an option or argument means. Precondition: the unit
/// is 1 or 1000 milliseconds. nullopt: not in the future of 1970, or too far.
std::optional<std::int64_t> deadline_of(std::int64_t time, std::int64_t unit_ms,
                                        std::int64_t base_ms);

}  // namespace parley::kv
