// SPDX-License-Identifier: Apache-2.0
//
// A request of a client, with what the port has found out about it before it runs.
#pragma once

#include "apps/kv/own_commands.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

struct ParsedCommand {
  Words words{};                          ///< Empty while the parser still has them.
  const OwnCommand* own = nullptr;        ///< Null: the object's.
  const CommandInfo* info = nullptr;      ///< Null: the port's, or unknown.
  std::optional<CommandReply> refusal{};  ///< The error that the client gets in place of a result.
  std::optional<BlockingForm> blocking{};
  std::uint32_t version = 0;  ///< The cluster version that it waits for; 0: none.
  bool runs_anyway = false;   ///< Even if that version does not come.
  ErrorKind refusal_kind = ErrorKind::Object;
  bool is_for_script_cache = false;
  bool reads_user = false;          ///< It waits for the present rules of the connection's user.
  std::optional<bool> may_write{};  ///< As the store has told a node without a replica.

  bool is(OwnCommandId id) const { return own != nullptr && own->id == id; }
  /// The position in own_commands. Precondition: the command is the port's own.
  std::size_t own_index() const { return static_cast<std::size_t>(own - own_commands().data()); }
};

}  // namespace parley::resp
