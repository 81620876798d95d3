// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_pause.h"

#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/replica_queries.h"

namespace parley::resp {

CommandReply ClientPause::begin(const Words& words, Duration now) {
  if (words.size() > 4) return failure("ERR syntax error");
  const bool of_all = words.size() == 3 || equal_words(words[3], "ALL");
  if (!of_all && !equal_words(words[3], "WRITE"))
    return failure("ERR CLIENT PAUSE mode must be WRITE or ALL");
  const std::optional<std::int64_t> time_ms = integer_of(words[2]);
  if (!time_ms) return failure("ERR timeout is not an integer or out of range");
  if (*time_ms < 0) return failure("ERR timeout is negative");
  constexpr std::int64_t century_ms = 3'155'760'000'000;
  ends_at_ = std::max<Duration>(ends_at_.value_or(now), now + std::min(*time_ms, century_ms) * 1ms);
  holds_reads_ = holds_reads_ || of_all;
  return ok_reply();
}

void ClientPause::end() {
  ends_at_.reset();
  holds_reads_ = false;
  for (const auto& [client, done] : std::exchange(waiting_, {})) done(encode_result({}));
}

bool ClientPause::may_write(const Object& store, std::span<const std::string> words) {
  const std::unique_ptr<Object> copy = store.clone();
  copy->set_cluster_version(cluster_version_supported);
  const CommandReply verdict =
      rehearse(*copy, 0, {"PARLEY.MAYWRITE", words[0], words.size() > 1 ? words[1] : ""});
  if (const bool* const writes = std::get_if<bool>(&verdict.value)) return *writes;
  return !store.reads_only(encode_words(unstamped, {words.begin(), words.end()}));
}

void ClientPause::wait(std::uint64_t client, Ask::Done done) {
  waiting_.insert_or_assign(client, std::move(done));
  if (!ends_at_) end();
}

}  // namespace parley::resp
