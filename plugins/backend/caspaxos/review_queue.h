// SPDX-License-Identifier: Apache-2.0
//
// When each register is next examined for removal: soon after a use, and when its data expires.
#pragma once

#include <deque>
#include <set>

#include "core/api/state_writer.h"
#include "plugins/backend/caspaxos/register.h"
#include "plugins/backend/caspaxos/upkeep_messages.h"

namespace parley::caspaxos {

class ReviewQueue {
 public:
  using Review = std::pair<std::uint64_t, Partition>;

  void schedule(Entry& at, const Upkeep& now);
  void schedule_expired(Registers& registers, const Upkeep& now);
  /// Precondition: the register has a vacant_from_ms.
  void await_expiry(const Entry& at) { expiries_.emplace(*at.second.vacant_from_ms, at.first); }
  void forget_expiry(Entry& at);
  std::optional<Review> take_due(const Upkeep& now);
  void clear() { *this = {}; }
  void encode(StateWriter& out) const;

 private:
  std::deque<Review> reviews_;  ///< By Upkeep::steady_ms.
  std::set<Review> expiries_;   ///< By Upkeep::agreed_ms.
};

}  // namespace parley::caspaxos
