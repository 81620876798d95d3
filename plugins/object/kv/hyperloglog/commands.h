// SPDX-License-Identifier: Apache-2.0
//
// The commands of HyperLogLog, which estimate the number of distinct elements in at most 12 KiB.
// command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/commands.h"

namespace parley::kv::hyperloglog {

CommandReply run_pfadd(Call& call);
CommandReply run_pfcount(Call& call);
CommandReply run_pfmerge(Call& call);

inline constexpr const char* group = "hyperloglog";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"pfadd", -2, writes | grows | amplifies | fast, 1, 1, 1, run_pfadd, group,
     "Adds elements to a HyperLogLog.", 5},
    {"pfcount", -2, reads, 1, -1, 1, run_pfcount, group,
     "Estimates the number of distinct elements.", 5,
     "It does not cache the count in the value, so a read-only script may call it."},
    {"pfmerge", -2, writes | grows | amplifies, 1, -1, 1, run_pfmerge, group,
     "Stores the union of HyperLogLogs.", 5},
});

}  // namespace parley::kv::hyperloglog
