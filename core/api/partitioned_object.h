// SPDX-License-Identifier: Apache-2.0
//
// An optional extension of objects, for backends that keep one state for each partition. It lets a
// node remove the states that hold no data, and export and import all partitions as one state.
#pragma once

#include <map>

#include "core/api/object.h"
#include "core/base/result.h"

namespace parley {

/// A second base class of an Object that implements Object::partition.
class PartitionedObject {
 public:
  virtual ~PartitionedObject() = default;
  /// 0 if the state holds no data. Otherwise the stamp from which ManagedObject::tick_method leaves
  /// none, or UINT64_MAX.
  virtual std::uint64_t vacant_from_ms() const = 0;
  /// A number that clients may have seen, and that must not go back when the state is removed.
  virtual std::uint64_t change_counter() const = 0;
  /// Precedes each method, which must not reach beyond this partition. `counter` is 0 unless the
  /// state is new, and then at least the change_counter of every removed state.
  virtual void enter_partition(ByteView partition, std::uint64_t counter) = 0;
  /// Adds the data of another partition, whose state has the same type.
  virtual void merge_partition(const Object& part) = 0;
  /// For Object::import_snapshot, the data of each partition that has any.
  virtual Result<std::map<std::string, Bytes>> split_partitions() const = 0;
};

}  // namespace parley
