// SPDX-License-Identifier: Apache-2.0
//
// The rules that keep a blocking command right although its client waits outside the log.
//
// An attempt may reach the log long after its client has left. It therefore names the revision that
// its node had seen, and takes nothing from a key that has changed since, unless it is still fresh.
//
// A client whose attempt found nothing is recorded in Waits. A later command that would remove an
// element which that client can take is deferred, until the client has been served.
//
// Clients that are named `node:number` take turns, or those of the leader would win every race.
#pragma once

#include <functional>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

/// A client that defers commands for this long loses its precedence, since its node may be down.
inline constexpr std::int64_t hold_ms_max = 1'000;
inline constexpr std::int64_t wait_lease_ms_max = 120'000;
/// The words of PARLEY.WAIT before its command.
inline constexpr std::size_t wait_words_count = 5;

/// PARLEY.WAIT client lease_ms revision fresh_until_ms word+
CommandReply run_parley_wait(Call& call);

/// Runs a write or a transaction. If that takes an element from a blocked client, this undoes it
/// and sets Moment::is_deferred.
CommandReply run_after_waiters(Call& call, const CommandSpec& spec,
                               const std::function<CommandReply()>& run);

}  // namespace parley::kv
