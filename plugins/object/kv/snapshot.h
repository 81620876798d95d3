// SPDX-License-Identifier: Apache-2.0
//
// The state of a store as bytes.
//
//   snapshot = 0x81 time count entry*
//            | 0x82 provisional:varint deletions time count entry*
//            | 0x83 provisional:varint deletions swap_version:varint time count{17} typed*
//            | 0x84 provisional:varint deletions swap_version:varint time count{18} typed*
//            | 0x85 provisional:varint deletions swap_version:varint time count{19} typed*
//            | 0x86 provisional:varint deletions swap_version:varint time count{21} typed*
//            | 0x87 provisional:varint deletions swap_version:varint{17} time count{21} typed*
//            | 0x88 provisional:varint deletions swap_version:varint{17} time count{22} typed*
//   time     = now:varint version:varint
//   entry    = key value version:varint deadline:varint                    0 for no deadline
//   typed    = key type:u8 (value | collection) version:varint deadline:varint
//
// Entries are in the order of their trees. The third form has the 16 databases and then the
// scripts, to which the fourth adds the waits of blocked clients, the fifth the settings, and the
// sixth the users and the audience. The seventh adds a swap version for each database, and its
// users may be limited to databases. The eighth adds the pops. A state is written in the lowest
// form that can hold it. The first is that of release 0.1.0, and of every export that has only
// strings in database 0.
#pragma once

#include "core/api/convertible_object.h"
#include "plugins/object/kv/keys.h"

namespace parley::kv {

/// Followed by text, it stands for the snapshot of a large state in the answer to a pull.
inline constexpr std::uint8_t description_form = 0x80;

void write_snapshot(const State& state, Bytes& out);
/// As Object::snapshot_part; the cursor is a table, an index in it and a position in that value.
bool write_snapshot_part(const State& state, Bytes& cursor, std::size_t size, Bytes& out);
/// As Object::discard_before.
void discard_written(State& state, ByteView cursor);
/// Without the deletions, waits, pops and audience, the last SWAPDB, the provisional time and the
/// settings of eviction.
State exported_state(const State& state);
void write_export(const State& state, Bytes& out);

/// Total. False, and no effect, unless the bytes are the one encoding of a state. The quota does
/// not apply.
bool read_snapshot(const NextPart& next, State& state);
/// Replaces the keys and the time of a live state. Every key gets a version that the state has not
/// used, and every absent key counts as changed. The export has at least `size` bytes.
ImportResult read_export(const NextPart& next, State& state, std::uint64_t size = 0);

/// Writes an export from keys that come in any order, as parts that the receiver sorts.
class UnsortedExport {
 public:
  /// Without `has_types` it takes only strings in database 0. `take` outlives it.
  UnsortedExport(bool has_types, const ConvertibleObject::TakePart& take);

  /// Writes the keys of the state and removes them from it. False: it cannot hold them.
  bool move_keys(State& state);
  /// Writes the scripts and the head. False: it cannot hold the scripts.
  bool finish(State state);

 private:
  bool write_table(const State& state, std::size_t table);

  std::uint8_t form_;
  const ConvertibleObject::TakePart& take_;
  std::vector<std::uint64_t> counts_;  ///< Of the entries of each table.
};

}  // namespace parley::kv
