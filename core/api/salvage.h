// SPDX-License-Identifier: Apache-2.0
//
// What `parley recover` reads from a replica whose object has lost its quorum. Optional: the
// backend's Machine also derives from SalvageableBackend. Without it, a recovery keeps only what
// the replica knows to be committed. The host calls it between steps, and it changes nothing.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>

#include "core/api/object.h"

namespace parley {

/// The last entry of a log. A longer log may hold only writes that a deposed leader never
/// committed, so the ballot is compared first.
struct LogTip {
  std::uint64_t ballot = 0;  ///< The ballot or epoch in which the entry was created.
  std::uint64_t index = 0;
  friend auto operator<=>(const LogTip&, const LogTip&) = default;
};

class SalvageableBackend {
 public:
  virtual LogTip log_tip() const = 0;
  /// A copy of the state after all entries, also those that are not known to be committed. A
  /// follower learns of a commit only after the client has.
  virtual std::unique_ptr<Object> state_at_tip() const = 0;

 protected:
  ~SalvageableBackend() = default;
};

}  // namespace parley
