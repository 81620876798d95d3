// SPDX-License-Identifier: Apache-2.0
//
// The state of a store as bytes.
//
//   snapshot = 0x81 keys | 0x82 provisional:varint deletions keys
//   keys     = now:varint version:varint count:varint entry*      in the tree's order
//   entry    = key value version:varint deadline:varint           0 for none
//
// The first form is that of release 0.1.0 and of every export. The second is used exactly when the
// state has something that the first cannot hold.
#pragma once

#include "plugins/object/kv/keys.h"

namespace parley::kv {

void write_snapshot(const State& state, Bytes& out);
/// As Object::snapshot_part; the cursor is a byte, then the last key written.
bool write_snapshot_part(const State& state, Bytes& cursor, std::size_t size, Bytes& out);
/// Always in the first form.
void write_export(const State& state, Bytes& out);

/// Total. False, and no effect, unless the bytes are the one encoding of a state. The quota does
/// not apply.
bool read_snapshot(const NextPart& next, State& state);
/// Replaces the keys and the time of a live state. Every key gets a version that the state has not
/// used, and every absent key counts as changed.
ImportResult read_export(const NextPart& next, State& state);

}  // namespace parley::kv
