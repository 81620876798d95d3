// SPDX-License-Identifier: Apache-2.0
//
// Decides which words of a command may be a password. A mistyped command can have one anywhere, so
// only words that are known to be harmless are recorded. A command that carries a password is
// refused by the node that received it, because a call would reach the log and the traces. Pure.
#pragma once

#include "apps/service/data_commands.h"

namespace parley::resp {

inline constexpr std::string_view redacted_word = "(redacted)";

/// For a word that should have been one name. Anything after the name is redacted, because a whole
/// command may have been sent as one word.
std::string shown_name(std::string_view word);

/// Whether a record of the command must leave out its arguments.
bool may_hold_secret(WordViews words);
bool may_hold_secret(std::span<const std::string> words);

/// As DataCommands::refusal. It also refuses a change of users or settings that the store would
/// refuse whatever its state is. `empty` is an empty store.
std::optional<CommandReply> refusal_before_call(const Object& empty, const DataCommands& commands,
                                                const CommandInfo* info, WordViews words);
/// The same for a command that another one carries, which may be written as one text.
std::optional<CommandReply> refusal_of_carried(const Object& empty, const DataCommands& commands,
                                               std::span<const std::string> words);

}  // namespace parley::resp
