// SPDX-License-Identifier: Apache-2.0
//
// Makes one node at a time lose data that it had synced, and checks what the node does about it.
// It must become ready again by itself. If its backend declares no repair, it may instead exit
// with status 74 and print a procedure.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "core/base/prng.h"
#include "tests/torture/cluster.h"

namespace parley::torture {

class StorageFaults {
 public:
  StorageFaults(const Options& options, Cluster& cluster, Prng prng)
      : options_(options), cluster_(cluster), prng_(prng) {}

  /// False once a node is out of service, since another fault might then hit a majority.
  bool possible() const { return !exhausted_; }
  /// Waits until every node is ready, stops one, and damages its directory.
  /// Precondition: `kind` is BitRot, LostFile, Rollback or Wipe.
  void inject(FaultClass kind, const std::atomic<bool>& stopping);
  /// Starts that node, and waits until it is ready or has refused to start.
  void heal(const std::atomic<bool>& stopping);

  std::uint64_t recovered() const { return recovered_; }
  std::uint64_t refused() const { return refused_; }

 private:
  bool await_all_ready(const std::atomic<bool>& stopping);
  void stop(std::size_t node);
  Status take_backup(std::size_t node, const std::atomic<bool>& stopping);
  Result<std::string> damage(FaultClass kind, std::size_t node);
  void undo_damage(std::size_t node, const std::atomic<bool>& stopping);
  void give_up(const std::string& finding);

  const Options& options_;
  Cluster& cluster_;
  Prng prng_;
  std::optional<std::size_t> victim_;
  std::string damage_;  ///< What was done to the victim.
  bool exhausted_ = false;
  std::uint64_t recovered_ = 0;
  std::uint64_t refused_ = 0;
};

}  // namespace parley::torture
