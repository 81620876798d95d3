// SPDX-License-Identifier: Apache-2.0
//
// Commands on the deadlines of keys.
#include <algorithm>
#include <string>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/expiry_options.h"

namespace parley::kv {
namespace {

constexpr std::int64_t key_is_absent = -2;
constexpr std::int64_t key_stays = -1;

CommandReply expire(Call& call, std::int64_t unit_ms, std::int64_t base_ms) {
  ExpiryCondition condition;
  if (auto wrong = condition.parse(call.words.subspan(3))) return *std::move(wrong);
  const std::optional<std::int64_t> time = parse_integer(call.words[2]);
  if (!time) return not_an_integer();
  std::int64_t deadline = 0;
  if (__builtin_mul_overflow(*time, unit_ms, &deadline) ||
      __builtin_add_overflow(deadline, base_ms, &deadline)) {
    return invalid_expire_time(call.name);
  }
  deadline = std::min(deadline, no_deadline - 1);
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return number_reply(0);
  if (!condition.allows(entry->deadline_ms(), deadline)) return number_reply(0);
  call.keys.set_deadline(call.words[1], *entry, deadline);
  return number_reply(1);
}

/// What `of` makes of the deadline.
template <class Of>
CommandReply deadline_reply(Call& call, Of&& of) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return {key_is_absent};
  if (!entry->expires()) return {key_stays};
  return {of(entry->deadline_ms())};
}

std::int64_t rounded_seconds(std::int64_t span_ms) {
  return span_ms / 1000 + (span_ms % 1000 >= 500 ? 1 : 0);
}

}  // namespace

CommandReply run_expire(Call& call) {
  return expire(call, 1000, call.keys.now_ms());
}

CommandReply run_pexpire(Call& call) {
  return expire(call, 1, call.keys.now_ms());
}

CommandReply run_expireat(Call& call) {
  return expire(call, 1000, 0);
}

CommandReply run_pexpireat(Call& call) {
  return expire(call, 1, 0);
}

CommandReply run_ttl(Call& call) {
  return deadline_reply(
      call, [&](std::int64_t deadline) { return rounded_seconds(deadline - call.keys.now_ms()); });
}

CommandReply run_pttl(Call& call) {
  return deadline_reply(call, [&](std::int64_t deadline) { return deadline - call.keys.now_ms(); });
}

CommandReply run_expiretime(Call& call) {
  return deadline_reply(call, rounded_seconds);
}

CommandReply run_pexpiretime(Call& call) {
  return deadline_reply(call, [](std::int64_t deadline) { return deadline; });
}

CommandReply run_persist(Call& call) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr || !entry->expires()) return number_reply(0);
  call.keys.set_deadline(call.words[1], *entry, no_deadline);
  return number_reply(1);
}

// PARLEY.REWIND [key]. The key only selects the state, on a backend that has one per key.
CommandReply run_parley_rewind(Call& call) {
  if (call.words.size() > 2) return syntax_error();
  const std::int64_t present = call.moment.agreed_stamp_ms;
  if (present == 0) {
    return error("the present time is not known: no majority of the members' clocks has agreed");
  }
  const std::int64_t ahead = call.state.now_ms - present;
  if (ahead <= 0) return number_reply(0);
  // Keys that clients have seen expire must not come back.
  while (call.keys.reclaim_one()) {
  }
  call.keys.shift_times(-ahead, 0);
  call.state.provisional.reset();
  call.state.now_ms = call.moment.now_ms = present;
  return {ahead};
}

CommandReply run_parley_nextexpiry(Call& call) {
  std::int64_t first_ms = no_deadline;
  for (std::size_t number = 0; number < call.state.databases_in_use(); ++number)
    first_ms = std::min(first_ms, call.state.database(number).first_deadline_ms());
  return {first_ms == no_deadline ? key_stays : first_ms};
}

CommandReply run_parley_reclaim(Call& call) {
  constexpr std::size_t reclaimed_max = 1'000;
  std::size_t count = 0;
  while (count < reclaimed_max && call.keys.reclaim_one()) ++count;
  return number_reply(count);
}

}  // namespace parley::kv
