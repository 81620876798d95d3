// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_pause.h"

#include <utility>

#include "apps/kv/command_words.h"

namespace parley::resp {

CommandReply ClientPause::begin(const Words& words, Duration now) {
  if (words.size() > 4) return failure("ERR syntax error");
  const bool of_all = words.size() == 3 || equal_words(words[3], "ALL");
  if (!of_all && !equal_words(words[3], "WRITE"))
    return failure("ERR CLIENT PAUSE mode must be WRITE or ALL");
  const std::optional<std::int64_t> time_ms = integer_of(words[2]);
  if (!time_ms || *time_ms > INT32_MAX)
    return failure("ERR timeout is not an integer or out of range");
  if (*time_ms < 0) return failure("ERR timeout is negative");
  ends_at_ = std::max<Duration>(ends_at_.value_or(now), now + *time_ms * 1ms);
  holds_reads_ = holds_reads_ || of_all;
  return ok_reply();
}

void ClientPause::end() {
  ends_at_.reset();
  holds_reads_ = false;
  for (const auto& [client, done] : std::exchange(waiting_, {})) done(encode_result({}));
}

bool ClientPause::may_write(const CommandInfo* info, std::span<const std::string> words) {
  if (info == nullptr || info->writes) return true;
  const std::string name = lower_case(words.front());
  if (info->reads || name.ends_with("_ro") || name == "script") return false;
  // Only the store knows the flags of a stored script or function.
  if (name != "eval" || words.size() < 2 || !words[1].starts_with("#!")) return true;
  return words[1].find("no-writes") >= words[1].find('\n');
}

void ClientPause::wait(std::uint64_t client, Ask::Done done) {
  waiting_.insert_or_assign(client, std::move(done));
  if (!ends_at_) end();
}

}  // namespace parley::resp
