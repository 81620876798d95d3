// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/geo/commands.h"
#include "plugins/object/kv/hash/commands.h"
#include "plugins/object/kv/hyperloglog/commands.h"
#include "plugins/object/kv/list/commands.h"
#include "plugins/object/kv/rdb/commands.h"
#include "plugins/object/kv/returning.h"
#include "plugins/object/kv/script/commands.h"
#include "plugins/object/kv/server/commands.h"
#include "plugins/object/kv/set/commands.h"
#include "plugins/object/kv/sort/commands.h"
#include "plugins/object/kv/sorted_set/commands.h"
#include "plugins/object/kv/stream/commands.h"
#include "plugins/object/kv/waiting.h"

namespace parley::kv {
namespace {

constexpr const char* string = "string";
constexpr const char* bitmap = "bitmap";
constexpr const char* generic = "generic";
constexpr const char* server = "server";
constexpr const char* transactions = "transactions";

// Arities and places of keys are those of Redis 7 for the commands it has.
constexpr std::array basic_commands = std::to_array<CommandSpec>({
    {"append", 3, writes | grows | fast, 1, 1, 1, run_append, string, "Appends to a value."},
    {"bitcount", -2, reads, 1, 1, 1, run_bitcount, bitmap, "Counts the bits that are set.", 4},
    {"bitfield", -2, writes | grows | amplifies, 1, 1, 1, run_bitfield, bitmap,
     "Reads and changes integers of any width in a string.", 4},
    {"bitfield_ro", -2, reads | fast, 1, 1, 1, run_bitfield, bitmap,
     "Reads integers of any width in a string.", 4},
    {"bitop", -4, writes | grows | amplifies, 2, -1, 1, run_bitop, bitmap,
     "Combines strings bit by bit and stores the result.", 4},
    {"bitpos", -3, reads, 1, 1, 1, run_bitpos, bitmap, "Finds the first bit with a value.", 4},
    {"getbit", 3, reads | fast, 1, 1, 1, run_getbit, bitmap, "Returns one bit of a string.", 4},
    {"setbit", 4, writes | grows | amplifies, 1, 1, 1, run_setbit, bitmap,
     "Sets one bit of a string.", 4, "A string has at most 64 MiB."},
    {"incrbyfloat", 3, writes | grows | fast, 1, 1, 1, run_incrbyfloat, string,
     "Adds a floating-point number.", 4, "Hexadecimal numbers are not accepted."},
    {"lcs", -3, reads, 1, 2, 1, run_lcs, string, "Finds the longest common subsequence.", 4,
     "The product of the two lengths is at most 32 Mi."},
    {"memory", -2, reads, 2, 2, 1, run_memory, server, "Returns the memory charged for a key.", 4,
     "Has only USAGE, which returns the bytes that count against the quota."},
    {"move", 3, writes | fast, 1, 1, 1, run_move, generic, "Moves a key to another database.", 4},
    {"object", -2, reads, 2, 2, 1, run_object, generic, "Describes the value of a key.", 4,
     "Access times and frequencies are not tracked, and REFCOUNT is always 1."},
    {"parley.db", -3, reads | may_administer, 0, 0, 0, run_parley_db, transactions,
     "Runs a command in another database.", 4},
    {"parley.info", 1, reads | fast, 0, 0, 0, run_parley_info, server,
     "Returns the figures of INFO on which all replicas agree.", version_with_eviction},
    {"parley.keyspace", 1, reads | fast, 0, 0, 0, run_parley_keyspace, server,
     "Counts the keys of each database.", 4},
    {"parley.return", -3, writes | not_in_scripts, 0, 0, 0, run_parley_return, transactions,
     "Puts back the elements of pops that no client has received.", 7},
    {"parley.take", -5, writes | not_in_scripts, 0, 0, 0, run_parley_take, transactions,
     "Runs a pop, and remembers its elements until its node confirms them.", 7},
    {"parley.wait", -6, writes | not_in_scripts, 0, 0, 0, run_parley_wait, transactions,
     "Attempts a blocking command, and records its client if it finds nothing.", 5},
    {"parley.with", -4, writes | nests | may_administer, 0, 0, 0, run_parley_with, transactions,
     "Runs a command with a limit on its reply and a seed for random reads.", 4},
    {"substr", 4, reads, 1, 1, 1, run_getrange, string, "Returns a part of a string.", 4},
    {"swapdb", 3, writes | fast | administers, 0, 0, 0, run_swapdb, server, "Swaps two databases.",
     4},
    {"time", 1, reads | fast, 0, 0, 0, run_time, server, "Returns the time of the store.", 4,
     "The resolution is one millisecond."},
    {"cas", 4, writes | grows | fast, 1, 1, 1, run_cas, string,
     "Sets the value of a key if it is the expected one."},
    {"command", -1, reads, 0, 0, 0, run_command_command, server, "Tells about commands."},
    {"copy", -3, writes | grows | amplifies, 1, 2, 1, run_copy, generic,
     "Copies the value of a key to another key."},
    {"dbsize", 1, reads | fast | covers_all_keys, 0, 0, 0, run_dbsize, server, "Counts the keys."},
    {"decr", 2, writes | grows | fast, 1, 1, 1, run_decr, string, "Decrements a number by one."},
    {"decrby", 3, writes | grows | fast, 1, 1, 1, run_decrby, string, "Decrements a number."},
    {"del", -2, writes, 1, -1, 1, run_del, generic, "Deletes keys."},
    {"delex", -2, writes | fast, 1, 1, 1, run_delex, string,
     "Deletes a key if its value meets a condition.", 5},
    {"delifeq", 3, writes | fast, 1, 1, 1, run_delifeq, string,
     "Deletes a key if it has the given value.", 5},
    {"digest", 2, reads | fast, 1, 1, 1, run_digest, string, "Returns the XXH3 hash of a value.",
     5},
    {"exists", -2, reads | fast, 1, -1, 1, run_exists, generic, "Counts the keys that exist."},
    {"expire", -3, writes | fast, 1, 1, 1, run_expire, generic,
     "Sets the time to live of a key in seconds."},
    {"expireat", -3, writes | fast, 1, 1, 1, run_expireat, generic,
     "Sets the deadline of a key as a Unix time."},
    {"expiretime", 2, reads | fast, 1, 1, 1, run_expiretime, generic,
     "Returns the deadline of a key as a Unix time."},
    {"flushall", -1, writes | administers, 0, 0, 0, run_flush, server, "Deletes all keys."},
    {"flushdb", -1, writes | administers, 0, 0, 0, run_flush, server, "Deletes all keys."},
    {"get", 2, reads | fast, 1, 1, 1, run_get, string, "Returns the value of a key."},
    {"getdel", 2, writes | fast, 1, 1, 1, run_getdel, string,
     "Returns the value of a key and deletes it."},
    {"getex", -2, writes | fast, 1, 1, 1, run_getex, string,
     "Returns the value of a key and changes its deadline."},
    {"getrange", 4, reads, 1, 1, 1, run_getrange, string, "Returns a part of the value of a key."},
    {"getset", 3, writes | grows | fast, 1, 1, 1, run_getset, string,
     "Returns the value of a key and sets another."},
    {"incr", 2, writes | grows | fast, 1, 1, 1, run_incr, string, "Increments a number by one."},
    {"incrby", 3, writes | grows | fast, 1, 1, 1, run_incrby, string, "Increments a number."},
    {"keys", 2, reads | covers_all_keys, 0, 0, 0, run_keys, generic,
     "Returns the keys that match a pattern."},
    {"mget", -2, reads | fast, 1, -1, 1, run_mget, string, "Returns the values of keys."},
    {"mset", -3, writes | grows, 1, -1, 2, run_mset, string, "Sets the values of keys."},
    {"msetex", -4, writes | grows, 0, 0, 2, run_msetex, string,
     "Sets the values of keys and their deadline.", 5, "", 1},
    {"msetnx", -3, writes | grows, 1, -1, 2, run_msetnx, string,
     "Sets the values of keys if none of them exists."},
    {"parley.batch", -1, writes | nests | may_administer, 0, 0, 0, run_parley_batch, transactions,
     "Runs commands."},
    {"parley.exec", -2, writes | nests | may_administer, 0, 0, 0, run_parley_exec, transactions,
     "Runs commands as one if keys still have the versions watched."},
    {"parley.configure", -3, writes | administers, 0, 0, 0, run_parley_configure, server,
     "Changes replicated settings.", 5},
    {"parley.settings", 1, reads | fast, 0, 0, 0, run_parley_settings, server,
     "Returns the replicated settings.", 5},
    {"parley.evict", -4, writes, 0, 0, 0, run_parley_evict, server,
     "Evicts the keys of cache databases that the leader has chosen.", version_with_eviction},
    {"parley.touched", 2, writes, 0, 0, 0, run_parley_touched, server,
     "Reports the keys of cache databases that a follower has read.", version_with_eviction},
    {"parley.nextexpiry", 1, reads | fast, 0, 0, 0, run_parley_nextexpiry, server,
     "Returns the earliest deadline of a key or a field.", 5},
    {"parley.reclaim", 1, writes, 0, 0, 0, run_parley_reclaim, server,
     "Removes expired keys and fields.", 5},
    {"parley.rewind", -1, writes, 0, 0, 0, run_parley_rewind, server,
     "Sets a logged time that is in the future back to the present.", 2},
    {"parley.tick", -2, writes | nests | may_administer, 0, 0, 0, run_parley_tick, transactions,
     "Runs a command and logs its time, even if it only reads."},
    {"parley.version", -2, reads | fast, 1, -1, 1, run_parley_version, transactions,
     "Returns the versions of keys."},
    {"parley.watch", -2, reads | fast, 1, -1, 1, run_parley_watch, transactions,
     "Returns what PARLEY.EXEC needs to notice changes of keys, absent ones too.", 2},
    {"persist", 2, writes | fast, 1, 1, 1, run_persist, generic, "Removes the deadline of a key."},
    {"pexpire", -3, writes | fast, 1, 1, 1, run_pexpire, generic,
     "Sets the time to live of a key in milliseconds."},
    {"pexpireat", -3, writes | fast, 1, 1, 1, run_pexpireat, generic,
     "Sets the deadline of a key as a Unix time in milliseconds."},
    {"pexpiretime", 2, reads | fast, 1, 1, 1, run_pexpiretime, generic,
     "Returns the deadline of a key as a Unix time in milliseconds."},
    {"psetex", 4, writes | grows, 1, 1, 1, run_psetex, string,
     "Sets a value and its time to live in milliseconds."},
    {"pttl", 2, reads | fast, 1, 1, 1, run_pttl, generic,
     "Returns the time to live of a key in milliseconds."},
    {"randomkey", 1, reads, 0, 0, 0, run_randomkey, generic, "Returns some key.", 1,
     "Equal states return the same key within one millisecond."},
    {"rename", 3, writes, 1, 2, 1, run_rename, generic, "Renames a key."},
    {"renamenx", 3, writes | fast, 1, 2, 1, run_renamenx, generic,
     "Renames a key if the new name is free."},
    {"scan", -2, reads, 0, 0, 0, run_scan, generic, "Returns keys in portions."},
    {"set", -3, writes | grows, 1, 1, 1, run_set, string, "Sets the value of a key."},
    {"setex", 4, writes | grows, 1, 1, 1, run_setex, string,
     "Sets a value and its time to live in seconds."},
    {"setnx", 3, writes | grows | fast, 1, 1, 1, run_setnx, string,
     "Sets the value of a key that does not exist."},
    {"setrange", 4, writes | grows | amplifies, 1, 1, 1, run_setrange, string,
     "Overwrites a part of the value of a key."},
    {"strlen", 2, reads | fast, 1, 1, 1, run_strlen, string, "Returns the length of a value."},
    {"touch", -2, reads | fast, 1, -1, 1, run_exists, generic, "Counts the keys that exist."},
    {"ttl", 2, reads | fast, 1, 1, 1, run_ttl, generic,
     "Returns the time to live of a key in seconds."},
    {"type", 2, reads | fast, 1, 1, 1, run_type, generic, "Returns the type of a key's value."},
    {"unlink", -2, writes | fast, 1, -1, 1, run_del, generic, "Deletes keys."},
});

/// The commands of several tables, sorted by name.
template <std::size_t... sizes>
constexpr auto merged(const std::array<CommandSpec, sizes>&... tables) {
  std::array<CommandSpec, (sizes + ...)> all{};
  auto end = all.begin();
  ((end = std::copy(tables.begin(), tables.end(), end)), ...);
  std::ranges::sort(all, {}, &CommandSpec::name);
  return all;
}

// clang-format off
constexpr std::array all_commands = merged(
    geo::commands,
    hyperloglog::commands,
    hashes::commands,
    sets::commands,
    lists::commands,
    sorted_sets::commands,
    sorting::commands,
    streams::commands,
    rdb::commands,
    script::script_commands,
    server::commands,
    basic_commands
);
// clang-format on

static_assert(std::ranges::adjacent_find(all_commands, {}, &CommandSpec::name) ==
              all_commands.end());

constexpr std::size_t name_size_max = 32;
constexpr std::size_t buckets_count = 1024;
static_assert(all_commands.size() <= buckets_count / 3);

/// Ignores the case of letters.
constexpr std::size_t bucket_of(std::string_view name) {
  std::size_t hash = 0;
  for (const char c : name) hash = hash * 37 + static_cast<unsigned char>(c | 0x20);
  return hash % buckets_count;
}

/// A hash table with linear probing. It holds positions in `all_commands`, from 1.
constexpr std::array buckets = [] {
  std::array<std::uint16_t, buckets_count> positions{};
  for (std::size_t i = 0; i < all_commands.size(); ++i) {
    std::size_t at = bucket_of(all_commands[i].name);
    while (positions[at] != 0) at = (at + 1) % buckets_count;
    positions[at] = static_cast<std::uint16_t>(i + 1);
  }
  return positions;
}();

constexpr CommandSpec with_arity(std::string_view name, std::int8_t arity) {
  CommandSpec spec = *std::ranges::find(all_commands, name, &CommandSpec::name);
  spec.arity = arity;
  return spec;
}

constexpr CommandSpec with_difference(std::string_view name, std::string_view difference) {
  CommandSpec spec = *std::ranges::find(all_commands, name, &CommandSpec::name);
  spec.difference = difference;
  return spec;
}

/// The rows that differ below version_with_newer_options. The texts count too, because sessions
/// remember the reply of a logged COMMAND DOCS.
constexpr std::array rows_without_newer_options{
    with_arity("zrank", 3),
    with_arity("zrevrank", 3),
    with_difference("function",
                    "DUMP, RESTORE and STATS are missing, and KILL always answers NOTBUSY."),
    with_difference(
        "publish",
        "The reply counts the subscribers of the node that answers, and is 0 in a script."),
    with_difference(
        "xinfo", "The fields radix-tree-keys and radix-tree-nodes are estimates from the length."),
    with_difference("xreadgroup",
                    "A delivery counts as a change for WATCH, and it fails with OOM if its pending "
                    "entries would exceed the quota.")};

}  // namespace

std::span<const CommandSpec> command_table() {
  return all_commands;
}

const CommandSpec* find_command(std::string_view name) {
  if (name.size() > name_size_max) return nullptr;
  for (std::size_t at = bucket_of(name); buckets[at] != 0; at = (at + 1) % buckets_count) {
    const CommandSpec& spec = all_commands[buckets[at] - std::size_t{1}];
    if (is_word(name, spec.name)) return &spec;
  }
  return nullptr;
}

const CommandSpec* known_command(std::uint32_t cluster_version, std::string_view name) {
  const CommandSpec* const spec = find_command(name);
  if (spec == nullptr || spec->since > cluster_version) return nullptr;
  if (cluster_version >= version_with_newer_options) return spec;
  for (const CommandSpec& earlier : rows_without_newer_options) {
    if (earlier.name == spec->name) return &earlier;
  }
  return spec;
}

bool has_arity(const CommandSpec& spec, std::size_t words_count) {
  const auto count = static_cast<std::int64_t>(words_count);
  return spec.arity >= 0 ? count == spec.arity : count >= -spec.arity;
}

}  // namespace parley::kv
