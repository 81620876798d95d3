// SPDX-License-Identifier: Apache-2.0
//
// Lets a node pass on its part in an object without a timeout: before it stops, and when it leads
// more objects than its peers. Optional: the backend's Machine also derives from
// TransferringBackend. A transfer may fail at any step, and no safety property may rest on it.
#pragma once

#include "core/api/message.h"
#include "core/api/recovery.h"
#include "core/base/ids.h"
#include "core/base/principal_set.h"

namespace parley {

/// Takes a LeadershipTransfer, and replies at once with an Outcome. A request may be repeated.
inline constexpr PortId port_transfer_leadership{0xFE2A};

struct LeadershipTransfer {
  PrincipalSet candidates{};  ///< Other nodes that seem to work, and may take over.
  bool is_stopping = false;   ///< The node will stop, whatever the outcome.

  static void fields(auto& message, auto&& field) {
    field(message.candidates, as_principals);
    field(message.is_stopping, as_flag);
  }
};

class TransferringBackend {
 public:
  /// Whether this transfer is possible, useful and not finished yet.
  virtual bool awaits_transfer(const LeadershipTransfer& transfer) const = 0;

 protected:
  ~TransferringBackend() = default;
};

}  // namespace parley
