// SPDX-License-Identifier: Apache-2.0
//
// Commands that the port runs on a copy of its node's replica, outside the log. Pure.
#pragma once

#include "apps/service/data_commands.h"

namespace parley::resp {

/// At the replica's own time. A key that has expired since then only causes a needless attempt.
inline CommandReply rehearse(Object& copy, std::uint32_t database, const Words& words,
                             std::uint64_t stamp_ms = unstamped) {
  return decode_command_reply(copy.apply(encode_words(stamp_ms, words, database)))
      .value_or(CommandReply{});
}

/// Reads a number that grows with every change of a key, and with every message.
inline Bytes revision_method() {
  return encode_words(unstamped, {"PARLEY.REVISION"});
}

/// -1 if the replica does not have the command yet.
inline std::int64_t revision_of(const Object& replica) {
  const std::optional<CommandReply> reply =
      decode_command_reply(replica.clone()->apply(revision_method()));
  const auto* const revision = reply ? std::get_if<std::int64_t>(&reply->value) : nullptr;
  return revision == nullptr ? -1 : *revision;
}

}  // namespace parley::resp
