// SPDX-License-Identifier: Apache-2.0
//
// The commands of the next batch that may add an element for a parked client of this node. They are
// only a hint for Waiters::take_early, so any may be left out. Pure.
#pragma once

#include "apps/kv/waiters.h"
#include "apps/service/data_commands.h"

namespace parley::resp {

class ExpectedPushes {
 public:
  static constexpr std::uint32_t since_cluster_version = 6;

  /// Keeps the command if it is small and fast, adds data, and names a key that is awaited.
  void note(const DataCommands& commands, Waiters& waiters, std::uint32_t database,
            WordViews words);
  std::vector<Waiters::Push> take();

 private:
  bool is_fast(const DataCommands& commands, const CommandInfo& info);

  std::vector<Waiters::Push> pushes_;
  std::size_t bytes_ = 0;
  std::map<std::size_t, bool> fast_commands_;  ///< By CommandInfo::index.
};

}  // namespace parley::resp
