// SPDX-License-Identifier: Apache-2.0
//
// The commands of hashes. Their arities, key positions and replies are those of Redis 7.0.
// command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/hash/hash.h"

namespace parley::kv::hashes {

CommandReply run_hexists(Call& call);
CommandReply run_hget(Call& call);
CommandReply run_hgetall(Call& call);
CommandReply run_hincrby(Call& call);
CommandReply run_hincrbyfloat(Call& call);
CommandReply run_hkeys(Call& call);
CommandReply run_hmget(Call& call);
CommandReply run_hmset(Call& call);
CommandReply run_hrandfield(Call& call);
CommandReply run_hscan(Call& call);
CommandReply run_hset(Call& call);
CommandReply run_hsetnx(Call& call);
CommandReply run_hstrlen(Call& call);
CommandReply run_hvals(Call& call);

// Deadlines of fields, with the replies of Redis 8.
CommandReply run_hexpire(Call& call);
CommandReply run_hgetdel(Call& call);
CommandReply run_hgetex(Call& call);
CommandReply run_hpersist(Call& call);
CommandReply run_hsetex(Call& call);
CommandReply run_httl(Call& call);

inline constexpr const char* group = "hash";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"hdel", -3, writes | fast, 1, 1, 1, run_erase<Hash>, group, "Deletes fields.", 4},
    {"hexists", 3, reads | fast, 1, 1, 1, run_hexists, group, "Tests whether a field exists.", 4},
    {"hget", 3, reads | fast, 1, 1, 1, run_hget, group, "Returns the value of a field.", 4},
    {"hgetall", 2, reads, 1, 1, 1, run_hgetall, group, "Returns all fields and their values.", 4},
    {"hincrby", 4, writes | grows | fast, 1, 1, 1, run_hincrby, group,
     "Adds an integer to a field.", 4},
    {"hincrbyfloat", 4, writes | grows | fast, 1, 1, 1, run_hincrbyfloat, group,
     "Adds a floating-point number to a field.", 4, "Hexadecimal numbers are not accepted."},
    {"hkeys", 2, reads, 1, 1, 1, run_hkeys, group, "Returns all fields.", 4},
    {"hlen", 2, reads | fast, 1, 1, 1, run_size<Hash>, group, "Counts the fields.", 4},
    {"hmget", -3, reads | fast, 1, 1, 1, run_hmget, group, "Returns the values of fields.", 4},
    {"hmset", -4, writes | grows | fast, 1, 1, 1, run_hmset, group, "Sets fields.", 4},
    {"hrandfield", -2, reads, 1, 1, 1, run_hrandfield, group, "Returns random fields.", 4,
     "Reads of one state in the same millisecond make the same choice."},
    {"hscan", -3, reads, 1, 1, 1, run_hscan, group, "Iterates over the fields.", 4},
    {"hset", -4, writes | grows | fast, 1, 1, 1, run_hset, group,
     "Sets fields and counts the new ones.", 4},
    {"hsetnx", 4, writes | grows | fast, 1, 1, 1, run_hsetnx, group,
     "Sets a field if it is absent.", 4},
    {"hstrlen", 3, reads | fast, 1, 1, 1, run_hstrlen, group,
     "Returns the length of a field's value.", 4},
    {"hvals", 2, reads, 1, 1, 1, run_hvals, group, "Returns all values.", 4},
    {"hexpire", -6, writes | grows | fast, 1, 1, 1, run_hexpire, group,
     "Sets the time to live of fields in seconds.", 5},
    {"hpexpire", -6, writes | grows | fast, 1, 1, 1, run_hexpire, group,
     "Sets the time to live of fields in milliseconds.", 5},
    {"hexpireat", -6, writes | grows | fast, 1, 1, 1, run_hexpire, group,
     "Sets the deadline of fields as a Unix time.", 5},
    {"hpexpireat", -6, writes | grows | fast, 1, 1, 1, run_hexpire, group,
     "Sets the deadline of fields as a Unix time in milliseconds.", 5},
    {"httl", -5, reads | fast, 1, 1, 1, run_httl, group,
     "Returns the time to live of fields in seconds.", 5},
    {"hpttl", -5, reads | fast, 1, 1, 1, run_httl, group,
     "Returns the time to live of fields in milliseconds.", 5},
    {"hexpiretime", -5, reads | fast, 1, 1, 1, run_httl, group,
     "Returns the deadlines of fields as Unix times.", 5},
    {"hpexpiretime", -5, reads | fast, 1, 1, 1, run_httl, group,
     "Returns the deadlines of fields as Unix times in milliseconds.", 5},
    {"hpersist", -5, writes | fast, 1, 1, 1, run_hpersist, group,
     "Removes the deadlines of fields.", 5},
    {"hgetdel", -5, writes | fast, 1, 1, 1, run_hgetdel, group,
     "Returns the values of fields and deletes them.", 5},
    {"hgetex", -5, writes | grows | fast, 1, 1, 1, run_hgetex, group,
     "Returns the values of fields and changes their deadlines.", 5},
    {"hsetex", -6, writes | grows | fast, 1, 1, 1, run_hsetex, group,
     "Sets fields and their deadlines.", 5},
});

}  // namespace parley::kv::hashes
