// SPDX-License-Identifier: Apache-2.0
//
// CLIENT and its subcommands. CLIENT REPLY is the exception: it may have no reply, so the
// ReplyQueue runs it. The subcommands that concern other nodes have consulted them already. Pure.
#pragma once

#include "apps/kv/session/client_access.h"

namespace parley::resp {

CommandReply answer_client(CommandContext& context, ClientAccess& access, ClientTracking& tracking,
                           const Consultation& asked);

}  // namespace parley::resp
