// SPDX-License-Identifier: Apache-2.0
//
// An optional second base class of an Object, which a handover finds by dynamic_cast. Such an
// object is copied as a small core and any number of parts, so that no step of a node takes time in
// proportion to the whole state. Other objects are copied as one snapshot.
#pragma once

#include "core/api/object.h"

namespace parley {

class DivisibleObject {
 public:
  /// A clone without what `write_part` writes. Its snapshot is copied first.
  virtual std::unique_ptr<Object> clone_without_parts() const = 0;
  /// Appends a part of about `size` bytes, and advances the cursor, which starts empty. Returns
  /// false after the last part. Equal states give equal parts and cursors on every replica.
  virtual bool write_part(Bytes& cursor, std::size_t size, Bytes& out) const = 0;
  /// Adds the next part. The object can be cloned, snapshotted and restored after each one.
  /// Returns false if the part is malformed; the object is then discarded.
  virtual bool absorb_part(ByteView part) = 0;
  /// Takes the state of an object of the same class, but continues its own history of events.
  virtual void adopt_state(const Object& copy) = 0;

 protected:
  ~DivisibleObject() = default;
};

}  // namespace parley
