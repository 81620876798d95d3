// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/subscriber_census.h"

#include <utility>

#include "apps/kv/data_queue.h"

namespace parley::resp {
namespace {

constexpr std::size_t report_bytes_max = std::size_t{256} << 10;
constexpr Duration report_retry_interval = 500ms;

}  // namespace

SubscriberCensus::SubscriberCensus(ObjectService& service, const PortFacts& facts,
                                   Subscriptions& subscriptions)
    : service_(service),
      facts_(facts),
      subscriptions_(subscriptions),
      renewal_(service.driver().make_timer([this] {
        if (!subscriptions_.empty()) report({});
      })) {}

bool SubscriberCensus::is_active() const {
  return facts_.has_shared_state() && service_.records_waits(facts_.instance);
}

void SubscriberCensus::report(Ask::Done done) {
  if (done) waiting_.push_back(std::move(done));
  // The cluster version may rise later.
  if (waiting_.empty() && !is_active()) return renewal_->start_after(report_retry_interval);
  if (!std::exchange(is_busy_, true)) service_.driver().post([this] { send(); });
}

void SubscriberCensus::send() {
  const bool replaces =
      !accepted_at_ || service_.driver().now() - *accepted_at_ > 3 * renewal_interval;
  if (replaces) subscriptions_.mark_all_changed();
  Words words{"PARLEY.SUBSCRIBERS", facts_.node, std::to_string(facts_.life),
              std::to_string(++sequence_), replaces ? "REPLACE" : "UPDATE"};
  subscriptions_.take_changes(report_bytes_max, words);
  served_ = subscriptions_.has_changes() ? 0 : waiting_.size();
  service_.submit(
      {.instance = facts_.instance,
       .value = encode_call(call_of(facts_, encode_words(unstamped, words), false)),
       .timeout = facts_.request_timeout},
      [this, replaces](const ServiceAnswer& answer) { on_answer(answer.view(), replaces); });
}

void SubscriberCensus::on_answer(std::optional<ByteView> result, bool replaced) {
  const std::optional<CommandReply> reply = reply_if_applied(result);
  const bool is_accepted = reply && std::holds_alternative<std::int64_t>(reply->value);
  accepted_at_ = is_accepted ? std::optional{service_.driver().now()} : std::nullopt;
  // The store has forgotten this node, because its lease ended.
  if (!replaced && reply == CommandReply{}) return send();
  is_busy_ = false;
  renewal_->start_after(is_accepted ? renewal_interval : report_retry_interval);
  const auto end =
      is_accepted ? waiting_.begin() + static_cast<std::ptrdiff_t>(served_) : waiting_.end();
  const std::vector<Ask::Done> answered(waiting_.begin(), end);
  waiting_.erase(waiting_.begin(), end);
  if (is_accepted && (!waiting_.empty() || subscriptions_.has_changes())) report({});
  for (const Ask::Done& done : answered) done(result);
}

}  // namespace parley::resp
