// SPDX-License-Identifier: Apache-2.0
//
// The commands of sets. Their arities, key positions and replies are those of Redis 7.0.
// command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/set/set.h"

namespace parley::kv::sets {

CommandReply run_sadd(Call& call);
CommandReply run_sdiff(Call& call);
CommandReply run_sdiffstore(Call& call);
CommandReply run_sinter(Call& call);
CommandReply run_sintercard(Call& call);
CommandReply run_sinterstore(Call& call);
CommandReply run_sismember(Call& call);
CommandReply run_smembers(Call& call);
CommandReply run_smismember(Call& call);
CommandReply run_smove(Call& call);
CommandReply run_spop(Call& call);
CommandReply run_srandmember(Call& call);
CommandReply run_sscan(Call& call);
CommandReply run_sunion(Call& call);
CommandReply run_sunionstore(Call& call);

inline constexpr const char* group = "set";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"sadd", -3, writes | grows | fast, 1, 1, 1, run_sadd, group, "Adds members.", 4},
    {"scard", 2, reads | fast, 1, 1, 1, run_size<Set>, group, "Counts the members.", 4},
    {"sdiff", -2, reads, 1, -1, 1, run_sdiff, group, "Returns the difference of sets.", 4},
    {"sdiffstore", -3, writes | grows | amplifies, 1, -1, 1, run_sdiffstore, group,
     "Stores the difference of sets.", 4},
    {"sinter", -2, reads, 1, -1, 1, run_sinter, group, "Returns the intersection of sets.", 4},
    {"sintercard", -3, reads, 0, 0, 0, run_sintercard, group,
     "Counts the members that sets have in common.", 4, "", 1},
    {"sinterstore", -3, writes | grows | amplifies, 1, -1, 1, run_sinterstore, group,
     "Stores the intersection of sets.", 4},
    {"sismember", 3, reads | fast, 1, 1, 1, run_sismember, group,
     "Tests whether a set has a member.", 4},
    {"smembers", 2, reads, 1, 1, 1, run_smembers, group, "Returns all members.", 4},
    {"smismember", -3, reads | fast, 1, 1, 1, run_smismember, group,
     "Tests which members a set has.", 4},
    {"smove", 4, writes | takes_job | grows | fast, 1, 2, 1, run_smove, group,
     "Moves a member to another set.", 4},
    {"spop", -2, writes | takes_job | returns_job | fast, 1, 1, 1, run_spop, group,
     "Removes and returns random members.", 4},
    {"srandmember", -2, reads, 1, 1, 1, run_srandmember, group, "Returns random members.", 4,
     "Reads of one state in the same millisecond make the same choice."},
    {"srem", -3, writes | fast, 1, 1, 1, run_erase<Set>, group, "Removes members.", 4},
    {"sscan", -3, reads, 1, 1, 1, run_sscan, group, "Iterates over the members.", 4},
    {"sunion", -2, reads, 1, -1, 1, run_sunion, group, "Returns the union of sets.", 4},
    {"sunionstore", -3, writes | grows | amplifies, 1, -1, 1, run_sunionstore, group,
     "Stores the union of sets.", 4},
});

}  // namespace parley::kv::sets
