// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/access/denial_log.h"

#include <algorithm>

#include "apps/kv/command_words.h"

namespace parley::resp {

void DenialLog::add(Entry entry) {
  const auto same = std::ranges::find_if(entries_, [&](const Entry& each) {
    return entry.at - each.at < 60s && each.reason == entry.reason &&
           each.context == entry.context && each.object == entry.object && each.user == entry.user;
  });
  if (same != entries_.end()) {
    entry.count += same->count;
    entries_.erase(same);
  }
  entries_.push_front(std::move(entry));
  while (std::ssize(entries_) > length) entries_.pop_back();
}

CommandReply DenialLog::answer(const Words& words, Duration now) {
  if (words.size() > 3) return failure("ERR wrong number of arguments for 'acl|log' command");
  if (equal_words(words.back(), "RESET")) return entries_.clear(), ok_reply();
  const std::optional<std::int64_t> count = words.size() == 2 ? 10 : integer_of(words[2]);
  if (!count) return not_an_integer();
  CommandReply::Array found;
  for (const Entry& entry : entries_) {
    if (std::ssize(found) >= *count) break;
    const double age = static_cast<double>((now - entry.at) / 1ms) / 1'000;
    found.push_back({CommandReply::Map{{bulk_reply("count"), number_reply(entry.count)},
                                       {bulk_reply("reason"), bulk_reply(entry.reason)},
                                       {bulk_reply("context"), bulk_reply(entry.context)},
                                       {bulk_reply("object"), bulk_reply(entry.object)},
                                       {bulk_reply("username"), bulk_reply(entry.user)},
                                       {bulk_reply("age-seconds"), CommandReply{age}},
                                       {bulk_reply("client-info"), bulk_reply(entry.client)}}});
  }
  return {std::move(found)};
}

}  // namespace parley::resp
