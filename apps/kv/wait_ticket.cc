// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/wait_ticket.h"

#include <algorithm>

#include "apps/kv/command_words.h"
#include "apps/kv/replica_queries.h"

namespace parley::resp {
namespace {

constexpr std::uint32_t late_attempts_max = 12;
constexpr std::string_view ready_code = "READY ";

/// The object compares with the logged time, which may be ahead of this node's.
std::int64_t object_time_ms(SessionHost& host, const Object* replica) {
  const auto* const managed = dynamic_cast<const ManagedObject*>(replica);
  return static_cast<std::int64_t>(std::max(host.wall_clock_ms() & ~stamp_provisional_bit,
                                            managed == nullptr ? 0 : managed->logged_time_ms()));
}

bool finds_element(const Object& replica, std::uint32_t database, const Words& words) {
  const CommandReply rehearsed = rehearse(*replica.clone(), database, words);
  return !std::holds_alternative<CommandReply::Nil>(rehearsed.value) &&
         !std::holds_alternative<CommandReply::Failure>(rehearsed.value);
}

}  // namespace

Words WaitTerms::wrap(std::uint64_t life, std::uint64_t client, const Words& words) const {
  Words all{"PARLEY.WAIT", std::to_string(life) + ':' + std::to_string(client),
            std::to_string(lease_ms), std::to_string(revision), std::to_string(fresh_until_ms)};
  all.insert(all.end(), words.begin(), words.end());
  return all;
}

WaitTicket::WaitTicket(const PortFacts& facts, std::uint64_t client, const BlockingCommand& command)
    : facts_(facts), client_(client), database_(command.database), consumes_(command.consumes()) {}

Words WaitTicket::wrap(const Words& words, SessionHost& host) {
  const Object* const replica = host.replica();
  // This attempt records no wait otherwise, and the node may be a member when it is answered.
  is_used_ = host.follows_events();
  bool expects_element = late_attempts_ > 0;
  if (replica != nullptr && consumes_) {
    revision_ = std::max(revision_, revision_of(*replica));
    expects_element = expects_element || finds_element(*replica, database_, words);
  }
  std::int64_t fresh_until_ms =
      expects_element ? object_time_ms(host, replica) + fresh_time() / 1ms : 0;
  if (facts_.mutation == ServiceMutation::PopOutlivesClient) fresh_until_ms = INT64_MAX;
  // A node that learns of no events cannot park its client.
  const Duration longest = is_used_ ? lease_max : Duration{};
  const std::optional<Duration> deadline = host.waiters.deadline_of(client_);
  const Duration lease =
      deadline ? std::clamp(*deadline - host.steady_time(), {}, longest) : longest;
  const std::int64_t lease_ms = std::chrono::ceil<std::chrono::milliseconds>(lease).count();
  return WaitTerms{lease_ms, revision_, fresh_until_ms}.wrap(facts_.life, client_, words);
}

bool WaitTicket::is_behind(const CommandReply& reply) {
  const auto* const failed = std::get_if<CommandReply::Failure>(&reply.value);
  return failed != nullptr && failed->text.starts_with("BEHIND ");
}

bool WaitTicket::take_ready(const CommandReply& reply) {
  const auto* const failed = std::get_if<CommandReply::Failure>(&reply.value);
  if (failed == nullptr || !failed->text.starts_with(ready_code)) {
    late_attempts_ = 0;
    return false;
  }
  revision_ = integer_of(std::string_view{failed->text}.substr(ready_code.size())).value_or(0);
  ++late_attempts_;
  return true;
}

bool WaitTicket::is_exhausted() const {
  return late_attempts_ > late_attempts_max;
}

Words WaitTicket::cancellation(const Words& words) const {
  return WaitTerms{-1, revision_, 0}.wrap(facts_.life, client_, words);
}

Duration WaitTicket::fresh_time() const {
  return std::min(fresh_time_min * (1 << late_attempts_), fresh_time_max(facts_.request_timeout));
}

}  // namespace parley::resp
