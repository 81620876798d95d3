// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_workarounds.h"

#include "apps/service/data_commands.h"

namespace parley::resp {
namespace {

/// The indentation comes from the library's source, and tells its script from similar ones.
bool is_django_increment(const Words& command) {
  constexpr std::string_view line =
      "                    return redis.call('INCRBY', KEYS[1], ARGV[1])\n";
  return command.size() == 5 && equal_words(command[0], "EVAL") && command[1].contains(line);
}

}  // namespace

CommandReply adapt_cluster_error(const Words& command, CommandReply error) {
  auto* const reason = std::get_if<CommandReply::Failure>(&error.value);
  if (reason != nullptr && is_django_increment(command)) reason->text.insert(0, "LOADING ");
  return error;
}

}  // namespace parley::resp
