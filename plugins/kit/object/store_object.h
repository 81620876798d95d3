// SPDX-License-Identifier: Apache-2.0
//
// An optional second base class of a ManagedObject, which a node finds by dynamic_cast. It tells
// the node how to treat the object when a disk is nearly full, and lets the object prepare for
// clients that have seen writes which `parley recover` has lost.
#pragma once

#include "core/base/bytes.h"

namespace parley {

class StoreObject {
 public:
  /// Whether the method may enlarge some state. A node that is short of space refuses only those.
  virtual bool adds_data(ByteView method) const = 0;
  /// All replicas call this at the same place in the log, and perhaps more than once. Counters
  /// that clients may have seen must not repeat afterwards.
  virtual void on_writes_lost() = 0;
  /// This state has applied entries beyond `committed`, and will replace a lost majority's. That
  /// majority may have logged other entries there, and have shown their counters to clients.
  virtual void on_uncommitted_kept(const StoreObject& committed) = 0;

 protected:
  ~StoreObject() = default;
};

}  // namespace parley
