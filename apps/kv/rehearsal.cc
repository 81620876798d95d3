// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/rehearsal.h"

#include "apps/kv/replica_queries.h"
#include "apps/kv/wait_ticket.h"

namespace parley::resp {

Object& Rehearsal::copy() {
  if (copy_ != nullptr) return *copy_;
  // Turns hold only for a recent stamp. One before the logged time leaves that time as it is.
  if (const auto* const managed = dynamic_cast<const ManagedObject*>(&replica_))
    stamp_ms_ = std::max<std::uint64_t>(managed->logged_time_ms(), 1) - 1;
  copy_ = replica_.clone();
  return *copy_;
}

CommandReply Rehearsal::run(std::uint32_t database, const Words& words) {
  return rehearse(copy(), database, words);
}

std::optional<CommandReply> Rehearsal::attempt(std::uint64_t client,
                                               const BlockingCommand& command) {
  const WaitTerms terms{.fresh_until_ms = INT64_MAX};
  const Words words = terms.wrap(life_, client, command.words);
  Object& object = copy();
  CommandReply reply = rehearse(object, command.database, words, stamp_ms_ | stamp_deferrable_bit);
  if (WaitTicket::is_behind(reply)) return std::nullopt;
  return reply;
}

}  // namespace parley::resp
