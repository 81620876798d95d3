// SPDX-License-Identifier: Apache-2.0
//
// Applies changes while the faults go on: a setting and a handover by turns, each at the host of a
// random node. A command that a fault has ended is repeated, as an operator would do. No node's own
// file is ever updated, so the nodes must get each change from the cluster.
#pragma once

#include <atomic>
#include <map>
#include <string>

#include "core/base/prng.h"
#include "tests/torture/cluster.h"

namespace parley::torture {

class ChangeDriver {
 public:
  ChangeDriver(const Options& options, Cluster& cluster, Prng prng)
      : options_(options), cluster_(cluster), prng_(prng) {}

  /// Starts a command unless one still runs, and does not wait for it.
  void advance();
  /// For after the faults. Completes a change of each kind, and notes every node that lacks the
  /// last setting.
  void finish(const std::atomic<bool>& stopping);
  /// How often each kind of command had each result while the faults went on.
  const std::map<std::string, std::uint64_t>& results() const { return results_; }

 private:
  bool is_handover() const;
  std::uint64_t clients_max() const;
  void start_command();
  bool complete_change(const std::atomic<bool>& stopping);
  void check_setting(std::uint64_t expected);
  std::string output() const;

  const Options& options_;
  Cluster& cluster_;
  Prng prng_;
  Child command_;
  std::uint64_t change_ = 0;  ///< The number of the change that the command applies.
  std::map<std::string, std::uint64_t> results_;
};

}  // namespace parley::torture
