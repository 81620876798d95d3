// SPDX-License-Identifier: Apache-2.0
//
// Rebuilds the state of an object from what one node's backend stored, without a quorum.
#pragma once

#include <string>
#include <vector>

#include "core/api/input.h"
#include "core/api/object.h"
#include "core/base/result.h"

namespace parley {

class PartitionedBackend;
struct InstanceRoute;

struct SalvagedState {
  std::unique_ptr<Object> state;   ///< With sessions.
  std::vector<std::string> notes;  ///< Sentences on what it holds.
};

/// Ends the log before the first record that its node has lost, and returns that record's index.
std::optional<LogIndex> cut_at_lost_record(Recovered& log);

/// For the backends that keep a LogReplica. `initial` is the object as its backend sees it, with
/// sessions. `committed_only`: leave out the entries after the last recorded commit index.
Result<SalvagedState> salvage_log(const Recovered& log, const Object& initial, bool committed_only);

/// For any other backend with a log: its state when it starts on that node. Only a
/// SalvageableBackend can add the entries that it does not know to be committed.
Result<SalvagedState> salvage_by_backend(const Recovered& log, const InstanceRoute& route,
                                         PrincipalId node, bool committed_only);

/// For a PartitionedObject: the value that the node accepted last for each key.
Result<SalvagedState> salvage_registers(const Recovered& log, const Object& initial,
                                        const PartitionedBackend& backend);

}  // namespace parley
