// SPDX-License-Identifier: Apache-2.0
//
// Tries the commands of blocked clients on a copy of the node's replica, to find out which attempts
// are worth a place in the log. Each try sees the effects of the earlier ones. Pure.
#pragma once

#include <memory>

#include "apps/kv/blocking_command.h"
#include "core/api/command.h"
#include "core/api/object.h"

namespace parley::resp {

class Rehearsal {
 public:
  /// The replica outlives this. `life` is as in PortFacts.
  Rehearsal(const Object& replica, std::uint64_t life) : replica_(replica), life_(life) {}

  /// Runs a command regardless of blocked clients.
  CommandReply run(std::uint32_t database, const Words& words);
  /// Runs an attempt of a recorded client. nullopt: the elements are for other clients.
  std::optional<CommandReply> attempt(std::uint64_t client, const BlockingCommand& command);

 private:
  Object& copy();

  const Object& replica_;
  std::uint64_t life_;
  std::unique_ptr<Object> copy_;
  std::uint64_t stamp_ms_ = 0;
};

}  // namespace parley::resp
