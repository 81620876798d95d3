// SPDX-License-Identifier: Apache-2.0
//
// Optional for a Store that records how far it has synced, to tell damage from a torn append. That
// record, its mark, must follow the sync that it describes, and no commit should wait for a second
// sync. A store has no thread or clock, so the host chooses when the mark becomes durable.
#pragma once

#include "core/api/store.h"

namespace parley {

class MarkingStore {
 public:
  /// Makes the mark of the latest Store::sync durable. The host calls it from one other thread,
  /// while it goes on using the store. After a failure, the store's next sync must fail.
  virtual void sync_mark() = 0;

 protected:
  ~MarkingStore() = default;
};

}  // namespace parley
