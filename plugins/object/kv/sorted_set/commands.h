// SPDX-License-Identifier: Apache-2.0
//
// The commands of sorted sets. Their arities, key positions and replies are those of Redis 7.0.
// command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv::sorted_sets {

CommandReply run_bzpopmax(Call& call);
CommandReply run_bzpopmin(Call& call);
CommandReply run_zadd(Call& call);
CommandReply run_zcount(Call& call);
CommandReply run_zdiff(Call& call);
CommandReply run_zdiffstore(Call& call);
CommandReply run_zinter(Call& call);
CommandReply run_zintercard(Call& call);
CommandReply run_zinterstore(Call& call);
CommandReply run_zlexcount(Call& call);
CommandReply run_zmpop(Call& call);
CommandReply run_zmscore(Call& call);
CommandReply run_zpopmax(Call& call);
CommandReply run_zpopmin(Call& call);
CommandReply run_zrandmember(Call& call);
CommandReply run_zrange(Call& call);
CommandReply run_zrangebylex(Call& call);
CommandReply run_zrangebyscore(Call& call);
CommandReply run_zrangestore(Call& call);
CommandReply run_zrank(Call& call);
CommandReply run_zremrangebylex(Call& call);
CommandReply run_zremrangebyrank(Call& call);
CommandReply run_zremrangebyscore(Call& call);
CommandReply run_zrevrange(Call& call);
CommandReply run_zrevrangebylex(Call& call);
CommandReply run_zrevrangebyscore(Call& call);
CommandReply run_zrevrank(Call& call);
CommandReply run_zscan(Call& call);
CommandReply run_zscore(Call& call);
CommandReply run_zunion(Call& call);
CommandReply run_zunionstore(Call& call);

inline constexpr const char* group = "sorted-set";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"bzmpop", -5, writes | takes_job | returns_job | blocks, 0, 0, 0, run_zmpop, group,
     "Pops from the first sorted set that exists, or waits.", 4, "", 2},
    {"bzpopmax", -3, writes | takes_job | returns_job | fast | blocks | not_in_scripts, 1, -2, 1,
     run_bzpopmax, group, "Pops the member with the highest score, or waits for one.", 4},
    {"bzpopmin", -3, writes | takes_job | returns_job | fast | blocks | not_in_scripts, 1, -2, 1,
     run_bzpopmin, group, "Pops the member with the lowest score, or waits for one.", 4},
    {"zadd", -4, writes | grows | fast, 1, 1, 1, run_zadd, group,
     "Adds members or changes their scores.", 4,
     "A score of -0 is stored as 0, also in a large set."},
    {"zcard", 2, reads | fast, 1, 1, 1, run_size<SortedSet>, group, "Counts the members.", 4},
    {"zcount", 4, reads | fast, 1, 1, 1, run_zcount, group,
     "Counts the members in a range of scores.", 4},
    {"zdiff", -3, reads, 0, 0, 0, run_zdiff, group, "Returns the difference of sorted sets.", 4, "",
     1},
    {"zdiffstore", -4, writes | grows | amplifies, 1, 1, 1, run_zdiffstore, group,
     "Stores the difference of sorted sets.", 4, "", 2},
    {"zincrby", 4, writes | grows | fast, 1, 1, 1, run_zadd, group,
     "Adds to the score of a member.", 4},
    {"zinter", -3, reads, 0, 0, 0, run_zinter, group, "Returns the intersection of sorted sets.", 4,
     "", 1},
    {"zintercard", -3, reads, 0, 0, 0, run_zintercard, group,
     "Counts the members that sorted sets have in common.", 4, "", 1},
    {"zinterstore", -4, writes | grows | amplifies, 1, 1, 1, run_zinterstore, group,
     "Stores the intersection of sorted sets.", 4, "", 2},
    {"zlexcount", 4, reads | fast, 1, 1, 1, run_zlexcount, group,
     "Counts the members in a lexicographic range.", 4},
    {"zmpop", -4, writes | takes_job | returns_job, 0, 0, 0, run_zmpop, group,
     "Pops from the first sorted set that exists.", 4, "", 1},
    {"zmscore", -3, reads | fast, 1, 1, 1, run_zmscore, group, "Returns the scores of members.", 4},
    {"zpopmax", -2, writes | takes_job | returns_job | fast, 1, 1, 1, run_zpopmax, group,
     "Pops the members with the highest scores.", 4},
    {"zpopmin", -2, writes | takes_job | returns_job | fast, 1, 1, 1, run_zpopmin, group,
     "Pops the members with the lowest scores.", 4},
    {"zrandmember", -2, reads, 1, 1, 1, run_zrandmember, group, "Returns random members.", 4,
     "Reads of one state in the same millisecond make the same choice."},
    {"zrange", -4, reads, 1, 1, 1, run_zrange, group, "Returns a range of members.", 4},
    {"zrangebylex", -4, reads, 1, 1, 1, run_zrangebylex, group,
     "Returns a lexicographic range of members.", 4},
    {"zrangebyscore", -4, reads, 1, 1, 1, run_zrangebyscore, group,
     "Returns the members in a range of scores.", 4},
    {"zrangestore", -5, writes | grows | amplifies, 1, 2, 1, run_zrangestore, group,
     "Stores a range of members.", 4},
    {"zrank", -3, reads | fast, 1, 1, 1, run_zrank, group, "Returns the rank of a member.", 4},
    {"zrem", -3, writes | fast, 1, 1, 1, run_erase<SortedSet>, group, "Removes members.", 4},
    {"zremrangebylex", 4, writes, 1, 1, 1, run_zremrangebylex, group,
     "Removes a lexicographic range of members.", 4},
    {"zremrangebyrank", 4, writes, 1, 1, 1, run_zremrangebyrank, group,
     "Removes the members in a range of ranks.", 4},
    {"zremrangebyscore", 4, writes, 1, 1, 1, run_zremrangebyscore, group,
     "Removes the members in a range of scores.", 4},
    {"zrevrange", -4, reads, 1, 1, 1, run_zrevrange, group,
     "Returns a range of ranks, from the highest score.", 4},
    {"zrevrangebylex", -4, reads, 1, 1, 1, run_zrevrangebylex, group,
     "Returns a lexicographic range of members in descending order.", 4},
    {"zrevrangebyscore", -4, reads, 1, 1, 1, run_zrevrangebyscore, group,
     "Returns a range of scores in descending order.", 4},
    {"zrevrank", -3, reads | fast, 1, 1, 1, run_zrevrank, group,
     "Returns the rank of a member, from the highest score.", 4},
    {"zscan", -3, reads, 1, 1, 1, run_zscan, group, "Iterates over the members.", 4},
    {"zscore", 3, reads | fast, 1, 1, 1, run_zscore, group, "Returns the score of a member.", 4},
    {"zunion", -3, reads, 0, 0, 0, run_zunion, group, "Returns the union of sorted sets.", 4, "",
     1},
    {"zunionstore", -4, writes | grows | amplifies, 1, 1, 1, run_zunionstore, group,
     "Stores the union of sorted sets.", 4, "", 2},
});

}  // namespace parley::kv::sorted_sets
