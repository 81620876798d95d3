// SPDX-License-Identifier: Apache-2.0
//
// DUMP and RESTORE, which move one key in the RDB format, and PARLEY.REVISION, by which the port
// knows that its replica is recent enough for `redis-cli --rdb`.
#pragma once

#include <array>

#include "plugins/object/kv/commands.h"

namespace parley::kv::rdb {

CommandReply run_dump(Call& call);
CommandReply run_restore(Call& call);
CommandReply run_parley_revision(Call& call);

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"dump", 2, reads, 1, 1, 1, run_dump, "generic", "Returns the value in the format of RESTORE.",
     4, "Redis restores the payload, but its bytes differ: it is not compressed or packed."},
    {"parley.revision", 1, reads | fast, 0, 0, 0, run_parley_revision, "server",
     "Returns a number that grows with every change of a key.", 4},
    {"restore", -4, writes | grows | amplifies, 1, 1, 1, run_restore, "generic",
     "Creates a key from a reply to DUMP.", 4,
     "It also accepts payloads of Redis 7.2 and 7.4, and says what is wrong with a malformed one. "
     "IDLETIME and FREQ have no effect."},
});

}  // namespace parley::kv::rdb
