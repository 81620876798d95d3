// SPDX-License-Identifier: Apache-2.0
//
// The machines and links that a deployment is tuned for, and the load on it.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "core/kernel/deployment.h"

namespace parley::tune {

/// One direction between two nodes.
struct LinkSpeed {
  Duration delay = 100us;
  std::int64_t bits_per_second = 1'000'000'000;
};

struct Computer {
  PrincipalSet nodes;  ///< They share its cores and its uplink.
  std::int64_t cores = 2;
  std::int64_t uplink_bits_per_second = 0;  ///< For all that leaves it. 0: only the links limit it.
  Duration sync = 500us;                    ///< How long its disk takes to make a write durable.
};

struct Environment {
  std::vector<std::vector<LinkSpeed>> links;  ///< By sender and receiver.
  std::vector<Computer> computers;            ///< Each node is on exactly one.
};

/// A closed loop: each client starts its next operation when the previous one has completed.
struct Load {
  struct Operation {
    PortId port;
    SharedBytes value;
  };
  /// Where clients run, and the output of a program that completes an operation there. Without an
  /// output, the successful reply to a call completes it.
  struct Entrance {
    PrincipalId node;
    std::optional<PortId> until{};
  };

  InstanceId instance{};
  std::vector<Entrance> entrances;  ///< Clients are spread evenly over them.
  std::size_t clients = 1;
  std::size_t commands = 1;    ///< In each operation. Throughput, bytes and CPU time count these.
  std::size_t operations = 1;  ///< How many are measured, after a warm-up.
  /// So many operations share a call if they arrive together, as they do at the Redis port.
  std::size_t combined_max = 1;
  std::size_t operation_bytes = 1;  ///< About what each of them adds to that call.
  /// The call for `count` operations, beginning with this number. Any thread may call it.
  std::function<Operation(PrincipalId node, std::size_t number, std::size_t count)> operation;
};

}  // namespace parley::tune
