// SPDX-License-Identifier: Apache-2.0
//
// The commands that concern the connection or the node and not the data: the port
// answers them itself.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "apps/service/data_commands.h"

namespace parley::resp {

struct PortFacts;

enum class OwnCommandId : std::uint8_t {
  Auth,
  Call,
  Client,
  Command,
  Config,
  Discard,
  Echo,
  Exec,
  Hello,
  Info,
  Multi,
  Invoke,
  Pull,
  Push,
  Status,
  Ping,
  Quit,
  Reset,
  Select,
  Unwatch,
  Use,
  Watch,
  Subscribe,
  Unsubscribe,
  PatternSubscribe,
  PatternUnsubscribe,
  PubSub,
  Sentinel,
  Cluster,
  ReadMode,
  Asking,
  Role,
  Wait,
  WaitForSync,
  Acl,
  Latency,
  Monitor,
  ShardSubscribe,
  ShardUnsubscribe,
  SlowLog,
  CommandLog,
  ReplConf,
  Sync,
  Read,
};

struct OwnCommand {
  OwnCommandId id;
  std::string_view name;  ///< In lower case.
  std::int64_t arity;     ///< With the name; negative: at least so many.
  bool before_auth;       ///< Answered to a client that has not said the password.
  bool in_transaction;    ///< Otherwise refused between MULTI and EXEC.
  const char* summary;
  const char* difference = nullptr;  ///< From Redis 7.0, as a sentence.
  /// How many times the usual memory or work it spends on an argument.
  std::size_t weight = 1;
};

/// Sorted by name.
std::span<const OwnCommand> own_commands();
const OwnCommand* find_own_command(std::string_view name);
bool has_subcommands(OwnCommandId command);
/// Whether the command reads and changes only its own connection, and nothing there that the
/// replies to earlier commands depend on.
bool is_self_contained(OwnCommandId command);

/// The error if the command needs more memory for these words than a node has whose requests may
/// take `request_max` bytes.
std::optional<std::string> check_budget(const OwnCommand& command, const Words& words,
                                        std::size_t request_max);

/// COMMAND and its subcommands: the object's commands and the port's.
/// Precondition: words.front() is COMMAND.
CommandReply answer_command(const PortFacts& facts, const Words& words);

}  // namespace parley::resp
