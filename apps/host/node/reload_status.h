// SPDX-License-Identifier: Apache-2.0
//
// What a node reports about its reloads, and about the keys and mechanisms that it uses.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "apps/host/os/metrics.h"
#include "core/kernel/node.h"

namespace parley {

class ReloadStatus {
 public:
  /// `tables` outlives it.
  ReloadStatus(const Tables& tables, PrincipalId self, const Keys& keys);

  void on_reload(bool applied);
  /// Logs which other epochs the node accepts, if that has changed.
  void on_keys(const Keys& keys);
  void add_metrics(MetricsText& out) const;

 private:
  const Tables& tables_;
  PrincipalId self_;
  std::uint64_t applied_ = 0;
  std::uint64_t refused_ = 0;
  bool last_applied_ = true;
  double loaded_at_;  ///< Unix time.
  std::uint64_t epoch_ = 0;
  std::set<std::pair<std::uint64_t, std::string>> accepted_;  ///< Epochs and mechanisms with keys.
};

}  // namespace parley
