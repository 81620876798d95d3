// SPDX-License-Identifier: Apache-2.0
//
// The keys of chain and primary_backup, and what makes them differ.
#pragma once

#include "core/api/backend.h"
#include "core/api/plugin.h"
#include "plugins/backend/chain/notes.h"
#include "plugins/kit/backend/epoch_options.h"

namespace parley::chain {

/// How entries reach the members.
enum class Shape : std::uint8_t {
  Chain,  ///< From each member to the next in order; what the last has is committed.
  Star    ///< From the first to each other; what all have is committed.
};

struct Options : mastered::EpochOptions {
  Shape shape = Shape::Chain;
  const Notes* notes = &chain_notes;
};

inline Options options_of(const BackendSpec& spec, Shape shape) {
  return {mastered::epoch_options_of(spec), shape,
          shape == Shape::Chain ? &chain_notes : &primary_backup_notes};
}

inline constexpr std::int64_t hour = 3'600'000'000'000;

inline constexpr parley_field fields[] = {
    {"call_timeout", PARLEY_FIELD_DURATION, 0, "500ms", 1'000'000, hour,
     "A call that cannot be served fails after 1 to 2.5 times this timeout."},
    {"heartbeat", PARLEY_FIELD_DURATION, 0, "50ms", 1'000'000, hour,
     "Interval of the head's heartbeats and of retransmissions."},
    {"suspect_after", PARLEY_FIELD_DURATION, 0, "300ms", 1'000'000, hour,
     "Minimum time that a member is unresponsive before it is suspected and an epoch without it is "
     "proposed."},
    {"snapshot_after", PARLEY_FIELD_SIZE, 0, "4MiB", 1, std::int64_t{1} << 40,
     "Replace the log with a snapshot after this many bytes, or after the size of the last "
     "snapshot if that is larger."},
    mastered::members_min_field,
    {"early_send", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Send entries while they are being synced, so that a write takes one sync. A head that "
     "restarts then needs a new epoch from the master."},
};

}  // namespace parley::chain
