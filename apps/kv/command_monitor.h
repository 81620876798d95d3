// SPDX-License-Identifier: Apache-2.0
//
// MONITOR: the clients that are shown each command that their node receives. Pure.
#pragma once

#include <set>

#include "apps/service/command_values.h"

namespace parley::resp {

class SessionHost;

class CommandMonitor {
 public:
  void join(std::uint64_t client) { clients_.insert(client); }
  void leave(std::uint64_t client) { clients_.erase(client); }
  bool empty() const { return clients_.empty(); }
  bool has(std::uint64_t client) const { return clients_.contains(client); }

  /// Passwords are left out. It may close any monitor's session, if that does not read.
  void show(SessionHost& host, std::uint32_t database, const std::string& address,
            std::span<const std::string> words) const;

 private:
  std::set<std::uint64_t> clients_;
};

}  // namespace parley::resp
