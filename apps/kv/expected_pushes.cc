// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/expected_pushes.h"

#include <algorithm>
#include <utility>

#include "apps/kv/call_batcher.h"

namespace parley::resp {

void ExpectedPushes::note(const DataCommands& commands, Waiters& waiters, std::uint32_t database,
                          WordViews words) {
  if (words.size() < 3 || !waiters.has_parked_for(database, words[1])) return;
  const CommandInfo* const info = commands.find(words[0]);
  if (info == nullptr || !info->writes || info->adds_no_data || !is_fast(commands, *info)) return;
  std::size_t bytes = 0;
  for (const std::string_view word : words) bytes += sizeof(std::string) + word.size();
  // A pop would overtake a large write.
  if (bytes > small_write_size_max || bytes_ + bytes > CallBatcher::bytes_max) return;
  bytes_ += bytes;
  pushes_.push_back({database, {words.begin(), words.end()}});
}

std::vector<Waiters::Push> ExpectedPushes::take() {
  bytes_ = 0;
  return std::exchange(pushes_, {});
}

bool ExpectedPushes::is_fast(const DataCommands& commands, const CommandInfo& info) {
  const auto [known, is_new] = fast_commands_.try_emplace(info.index, false);
  if (!is_new) return known->second;
  const CommandReply table = commands.ask_empty({"COMMAND", "INFO", commands.names()[info.index]});
  // The flags are the third item of the only entry.
  const auto* items = std::get_if<CommandReply::Array>(&table.value);
  for (const std::size_t position : {0U, 2U}) {
    if (items == nullptr || items->size() <= position) return false;
    items = std::get_if<CommandReply::Array>(&(*items)[position].value);
  }
  const CommandReply flag{CommandReply::Status{"fast"}};
  return known->second = items != nullptr && std::ranges::count(*items, flag) > 0;
}

}  // namespace parley::resp
