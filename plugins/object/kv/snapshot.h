// SPDX-License-Identifier: Apache-2.0
//
// The state of a store as bytes.
//
//   snapshot = 0x81 time count entry*
//            | 0x82 provisional:varint deletions time count entry*
//            | 0x83 provisional:varint deletions swap_version:varint time count{17} typed*
//            | 0x84 provisional:varint deletions swap_version:varint time count{18} typed*
//   time     = now:varint version:varint
//   entry    = key value version:varint deadline:varint                    0 for no deadline
//   typed    = key type:u8 (value | collection) version:varint deadline:varint
//
// Entries are in the order of their trees. The third form has the 16 databases and then the
// scripts, to which the fourth adds the waits of blocked clients. A state is written in the lowest
// form that can hold it. The first is that of release 0.1.0, and of every export that has only
// strings in database 0.
#pragma once

#include "plugins/object/kv/keys.h"

namespace parley::kv {

void write_snapshot(const State& state, Bytes& out);
/// As Object::snapshot_part; the cursor is a table, an index in it and a position in that value.
bool write_snapshot_part(const State& state, Bytes& cursor, std::size_t size, Bytes& out);
/// As Object::discard_before.
void discard_written(State& state, ByteView cursor);
/// Without the deletions, the waits, the last SWAPDB and the provisional time.
void write_export(const State& state, Bytes& out);

/// Total. False, and no effect, unless the bytes are the one encoding of a state. The quota does
/// not apply.
bool read_snapshot(const NextPart& next, State& state);
/// Replaces the keys and the time of a live state. Every key gets a version that the state has not
/// used, and every absent key counts as changed.
ImportResult read_export(const NextPart& next, State& state);

}  // namespace parley::kv
