// SPDX-License-Identifier: Apache-2.0
//
// The commands of lists. Their arities, key positions and replies are those of Redis 7.0.
// command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/list/list.h"

namespace parley::kv::lists {

CommandReply run_blpop(Call& call);
CommandReply run_brpop(Call& call);
CommandReply run_lindex(Call& call);
CommandReply run_linsert(Call& call);
CommandReply run_lmove(Call& call);
CommandReply run_lmpop(Call& call);
CommandReply run_lpop(Call& call);
CommandReply run_lpos(Call& call);
CommandReply run_lpush(Call& call);
CommandReply run_lpushx(Call& call);
CommandReply run_lrange(Call& call);
CommandReply run_lrem(Call& call);
CommandReply run_lset(Call& call);
CommandReply run_ltrim(Call& call);
CommandReply run_rpop(Call& call);
CommandReply run_rpoplpush(Call& call);
CommandReply run_rpush(Call& call);
CommandReply run_rpushx(Call& call);

inline constexpr const char* group = "list";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"blmove", 6, writes | takes_job | grows | blocks | not_in_scripts, 1, 2, 1, run_lmove, group,
     "Moves an element to another list, or waits for one.", 4},
    {"blmpop", -5, writes | takes_job | returns_job | blocks, 0, 0, 0, run_lmpop, group,
     "Pops from the first list that exists, or waits.", 4, "", 2},
    {"blpop", -3, writes | takes_job | returns_job | blocks | not_in_scripts, 1, -2, 1, run_blpop,
     group, "Pops the first element, or waits for one.", 4},
    {"brpop", -3, writes | takes_job | returns_job | blocks | not_in_scripts, 1, -2, 1, run_brpop,
     group, "Pops the last element, or waits for one.", 4},
    {"brpoplpush", 4, writes | takes_job | grows | blocks | not_in_scripts, 1, 2, 1, run_rpoplpush,
     group, "Moves the last element to the head of a list, or waits for one.", 4},
    {"lindex", 3, reads, 1, 1, 1, run_lindex, group, "Returns the element at an index.", 4},
    {"linsert", 5, writes | grows, 1, 1, 1, run_linsert, group,
     "Inserts an element next to another.", 4},
    {"llen", 2, reads | fast, 1, 1, 1, run_size<List>, group, "Counts the elements.", 4},
    {"lmove", 5, writes | takes_job | grows, 1, 2, 1, run_lmove, group,
     "Moves an element to another list.", 4},
    {"lmpop", -4, writes | takes_job | returns_job, 0, 0, 0, run_lmpop, group,
     "Pops from the first list that exists.", 4, "", 1},
    {"lpop", -2, writes | takes_job | returns_job | fast, 1, 1, 1, run_lpop, group,
     "Removes and returns the first elements.", 4},
    {"lpos", -3, reads, 1, 1, 1, run_lpos, group, "Returns the indexes of an element.", 4},
    {"lpush", -3, writes | grows | fast, 1, 1, 1, run_lpush, group, "Prepends elements.", 4},
    {"lpushx", -3, writes | grows | fast, 1, 1, 1, run_lpushx, group,
     "Prepends elements if the list exists.", 4},
    {"lrange", 4, reads, 1, 1, 1, run_lrange, group, "Returns a range of elements.", 4},
    {"lrem", 4, writes, 1, 1, 1, run_lrem, group, "Removes occurrences of an element.", 4},
    {"lset", 4, writes | grows, 1, 1, 1, run_lset, group, "Replaces the element at an index.", 4},
    {"ltrim", 4, writes, 1, 1, 1, run_ltrim, group, "Keeps only a range of elements.", 4},
    {"rpop", -2, writes | takes_job | returns_job | fast, 1, 1, 1, run_rpop, group,
     "Removes and returns the last elements.", 4},
    {"rpoplpush", 3, writes | takes_job | grows, 1, 2, 1, run_rpoplpush, group,
     "Moves the last element to the head of a list.", 4},
    {"rpush", -3, writes | grows | fast, 1, 1, 1, run_rpush, group, "Appends elements.", 4},
    {"rpushx", -3, writes | grows | fast, 1, 1, 1, run_rpushx, group,
     "Appends elements if the list exists.", 4},
});

}  // namespace parley::kv::lists
