// SPDX-License-Identifier: Apache-2.0
//
// SORT and SORT_RO, which read lists, sets and sorted sets, and may look up weights and results in
// strings and hashes. command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/commands.h"

namespace parley::kv::sorting {

CommandReply run_sort(Call& call);

inline constexpr const char* group = "generic";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"sort", -2, writes | grows | amplifies, 1, 1, 1, run_sort, group,
     "Sorts a list, set or sorted set, and may store the result.", 4,
     "ALPHA compares bytes, whatever the locale. COMMAND does not list the key after STORE."},
    {"sort_ro", -2, reads, 1, 1, 1, run_sort, group, "Sorts a list, set or sorted set.", 4,
     "ALPHA compares bytes, whatever the locale."},
});

}  // namespace parley::kv::sorting
