// SPDX-License-Identifier: Apache-2.0
//
// The canonical encoding of a State, written and read in parts. All numbers are varints.
//
//   snapshot = head record* 0
//   head     = 'M' 1 revision compacted unswept.revision unswept.step applied lease_clock_ms
//              logged_ms awaits_time:u8 count (stamp_ms revision)*
//   record   = 1 id ttl_seconds deadline_ms                                    leases, by id
//            | 2 revision step created number lease key:bytes value:bytes      then versions, by
//            time
#pragma once

#include "core/api/part_reader.h"
#include "plugins/object/mvcc/state.h"

namespace parley::mvcc {

/// An export has no history, because an import compacts it anyway.
enum class Extent : std::uint8_t { History, CurrentKeys };

void write_head(const State& state, Extent extent, Bytes& out);
/// Appends records of about `size` bytes, and advances the cursor, which may be empty for the
/// first. Returns false after the last record. The caller ends a list with `end_records`.
bool write_records(const State& state, Extent extent, Bytes& cursor, std::size_t size, Bytes& out);
void end_records(Bytes& out);
/// Lets a copy free what write_records has written before the cursor.
void discard_records(State& state, Extent extent, ByteView cursor);

/// Returns a state without leases and versions, or fails the reader.
State read_head(PartReader& in);
/// Reads a list to its end, or until the state exceeds the quota. It fails the reader otherwise.
void read_records(PartReader& in, State& state, std::uint64_t quota = UINT64_MAX);

}  // namespace parley::mvcc
