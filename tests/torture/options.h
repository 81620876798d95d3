// SPDX-License-Identifier: Apache-2.0
//
// The command line of parley_torture.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace parley::torture {

enum class FaultClass : std::uint8_t {
  Kill,       ///< kill -9 of some nodes, and a restart.
  CrashAll,   ///< kill -9 of all nodes at once.
  Pause,      ///< SIGSTOP, then SIGCONT.
  Partition,  ///< Packets between some nodes are dropped, or a link is down.
  Disk,       ///< A disk that is full or fails: exit 74, and a restart.
  SlowDisk,   ///< Syncs take long.
  ClockJump,  ///< The wall clock of a node jumps.
  BitRot,     ///< A flipped bit or a zeroed block in a file of one node.
  LostFile,   ///< A file of one node is removed or truncated.
  Rollback,   ///< The directory of one node is restored from a backup.
  Wipe,       ///< The directory of one node is emptied.
  OneWay,     ///< One node can send data but not receive it, or the reverse.
  BlackHole,  ///< The open connections between nodes lose every packet; new ones work.
  Bandwidth,  ///< The link to one node is slow.
  Apply,      ///< Changes of the deployment run during the other faults.
  /// All nodes lose their unsynced writes, and a minority stays off.
  PowerFailure,
};
inline constexpr std::size_t fault_classes_count = 16;

std::string name_of(FaultClass one);

/// Such a backend has two gateways, which are the first nodes, and four replicas.
inline bool is_byzantine_backend(const std::string& name) {
  return name == "pbft" || name == "hotstuff";
}

struct Options {
  std::uint64_t seconds = 60;
  std::uint64_t rounds = 0;  ///< So many faults, however long they take; 0: for `seconds`.
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  std::size_t clients = 8;
  std::string backend = "multi_paxos";
  std::string store = "journal";
  std::vector<FaultClass> faults;  ///< In the order of the enumeration.
  std::string programs;            ///< The folder of `parley`; plugins are at ../plugins.
  bool keep = false;               ///< The data, whatever the outcome.
  bool help = false;
  /// The backends that the store is handed over to, in place of the faults (backend_tour.h).
  std::vector<std::string> tour{};
  std::uint64_t keys = 100'000;  ///< Loaded before a tour.
  bool kills = false;            ///< During a tour.

  /// No call of a tour may fail, not even on a busy machine.
  std::chrono::seconds request_timeout() const {
    return std::chrono::seconds{tour.empty() ? 2 : 15};
  }
  bool has(FaultClass one) const;
  /// Whether a fault needs a network namespace for each node.
  bool needs_network() const;
  /// Whether the backend reaches the cluster version of collections and scripts.
  bool has_collections() const;
  /// The command that repeats the campaign.
  std::string as_command() const;
};

/// `own_folder`: where this program is.
Result<Options> parse_options(const std::vector<std::string>& arguments,
                              const std::string& own_folder);
std::string usage();

}  // namespace parley::torture
