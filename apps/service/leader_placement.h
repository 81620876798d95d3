// SPDX-License-Identifier: Apache-2.0
//
// Decides when a node gives up the leadership of an object: before it stops, and when it leads more
// than its share. Each node moves only its own leaderships, so the nodes need not coordinate. Pure.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "apps/service/service_driver.h"
#include "plugins/kit/backend/leadership_transfer.h"

namespace parley {

/// False also if the backend is no TransferringBackend.
bool awaits_transfer(const ServiceDriver& driver, InstanceId object,
                     const LeadershipTransfer& transfer);
/// Submits the transfer if the backend awaits it, and returns whether it does.
bool pursue_transfer(ServiceDriver& driver, InstanceId object, const LeadershipTransfer& transfer);

/// Evens out the leaders among objects with the same members. Each of those members sees all of
/// these objects, so they count alike and never pass a leadership back and forth.
class LeaderSpreader {
 public:
  /// A node moves nothing until it has led each object, with the same candidates, for this long.
  static constexpr Duration settling_time = 10s;

  struct Placement {
    InstanceId object{};
    PrincipalSet members{};
    std::optional<PrincipalId> leader{};
    PrincipalSet candidates{};  ///< Empty unless this node leads, and could transfer to them.
    friend bool operator==(const Placement&, const Placement&) = default;
  };
  struct Move {
    InstanceId object;
    PrincipalId to;
  };

  /// To be called periodically. Objects later in the list move first.
  std::optional<Move> next_move(Duration now, std::span<const Placement> objects);

 private:
  struct Observed {
    Placement placement;
    Duration since{};
  };

  std::map<InstanceId, Observed> observed_;
};

}  // namespace parley
