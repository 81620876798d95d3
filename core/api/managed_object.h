// SPDX-License-Identifier: Apache-2.0
//
// Optional extensions of objects and backends, which a node finds by dynamic_cast. An object that
// derives from ManagedObject gets a memory quota and a time that the members agree on. A backend
// that derives from ObservableBackend lets its node read the local replica, for metrics and to
// leave settings that have not changed out of the log. Plugins that derive from neither still work.
#pragma once

#include <cstdint>

#include "core/api/object.h"
#include "core/api/part_reader.h"

namespace parley {

inline constexpr std::uint64_t no_memory_quota = UINT64_MAX;

/// Set in Command::stamp_ms if the stamp was counted on from the logged time, because no majority
/// of clocks has agreed since the cluster started. Only a ManagedObject is given such stamps.
inline constexpr std::uint64_t stamp_provisional_bit = std::uint64_t{1} << 62;
/// Set in Command::stamp_ms if the caller can repeat the method. The object may then defer it: it
/// applies none of its commands, and returns an empty result. Only an object that lists
/// PARLEY.WAIT is given such stamps.
inline constexpr std::uint64_t stamp_deferrable_bit = std::uint64_t{1} << 60;

enum class ImportResult : std::uint8_t { Done, Malformed, OverQuota };

class ManagedObject : public Object {
 public:
  /// The bytes charged for the state, by a formula over logical sizes that is fixed for each
  /// cluster version. Never less than the size of its export, apart from a short header.
  virtual std::uint64_t memory_used() const = 0;
  /// Methods that would grow the state beyond this many bytes are refused from now on. The quota
  /// is not part of the object's snapshot: the caller sets it again after a restore.
  virtual void set_memory_quota(std::uint64_t bytes) = 0;
  /// The latest stamp in the log, in milliseconds since 1970; 0 if there is none.
  virtual std::uint64_t logged_time_ms() const = 0;
  /// A method that does nothing but log this stamp.
  virtual Bytes tick_method(std::uint64_t stamp_ms) const = 0;
  /// The state as a snapshot, without what only means something in this cluster.
  virtual void export_snapshot(Bytes& out) const = 0;
  /// Like import_snapshot, in parts. Nothing changes unless the result is Done.
  virtual ImportResult import_parts(const NextPart& next) = 0;
  /// Like import_parts, but may answer OverQuota as soon as the export's `size` proves it.
  virtual ImportResult import_sized(const NextPart& next, std::uint64_t /*size*/) {
    return import_parts(next);
  }
  /// A clone whose snapshot is the export, to write that in parts. Null: it is written whole.
  virtual std::unique_ptr<Object> clone_for_export() const { return nullptr; }
  /// Whether clones share their data and snapshots are streamed, which allows a larger quota.
  virtual bool shares_memory() const { return false; }
  /// Reallocates some blocks that the predicate selects, from a cursor as in snapshot_part on.
  virtual bool defragment(Bytes&, const std::function<bool(const void*)>&) const { return false; }
};

/// A second base class of a backend's Machine.
class ObservableBackend {
 public:
  virtual ~ObservableBackend() = default;
  /// The state after all methods that this node knows to be committed, valid until the next step.
  /// Null if the backend keeps one state per partition.
  virtual const Object* committed_state() const { return nullptr; }
  /// For a backend with one state per partition: the logical size of all that this node holds.
  virtual std::uint64_t partitions_bytes() const { return 0; }
};

}  // namespace parley
