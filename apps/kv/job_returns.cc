// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/job_returns.h"

#include <algorithm>
#include <utility>

#include "apps/kv/data_queue.h"
#include "apps/service/disk/space_gate.h"

namespace parley::resp {
namespace {

constexpr std::size_t calls_per_return_max = 1'024;
/// Bounds the memory during a long outage. The earliest calls are the likeliest to be in the log.
constexpr std::size_t due_returns_max = 262'144;
constexpr Duration return_retry_pause = 100ms;

}  // namespace

bool JobReturns::is_available() {
  // That mutant stands for a fault in the protection of earlier versions, which a return would
  // hide.
  return facts_.has_object() && facts_.commands.has_returns() &&
         facts_.mutation != ServiceMutation::PopOutlivesClient &&
         service_.cluster_version(facts_.instance) >= cluster_version_returns &&
         service_.has_single_log(service_.serving(facts_.instance));
}

std::uint64_t JobReturns::open() {
  open_.insert(open_.end(), ++last_call_);
  return last_call_;
}

Bytes JobReturns::prefix_of(std::uint64_t call) const {
  Bytes prefix;
  prefix.reserve(prefix_size_max);
  Writer out{prefix};
  out.text("PARLEY.TAKE");
  for (const std::uint64_t number : {facts_.life, call, *open_.begin()})
    out.text(std::to_string(number));
  return prefix;
}

void JobReturns::give_back(std::uint64_t call) {
  if (due_.size() >= due_returns_max || facts_.mutation == ServiceMutation::ReturnsNoJob)
    return confirm(call);
  if (due_.empty()) send_after({});
  due_.push_back(call);
}

void JobReturns::send_after(Duration delay) {
  if (!timer_) timer_ = service_.driver().make_timer([this] { send(); });
  timer_->start_after(delay);
}

void JobReturns::send() {
  // A migration relies on CLIENT PAUSE to keep the data unchanged.
  const Duration now = host_.steady_time();
  host_.on_request(now);
  if (host_.pause.ends_at() || !host_.pause.is_known_at(now)) return send_after(return_retry_pause);
  const std::size_t count = std::min(due_.size(), calls_per_return_max);
  Words words{"PARLEY.RETURN", std::to_string(facts_.life)};
  for (std::size_t i = 0; i < count; ++i) words.push_back(std::to_string(due_[i]));
  service_.submit({.instance = facts_.instance,
                   .value = encode_call(call_of(facts_, encode_words(unstamped, words), false)),
                   .timeout = facts_.request_timeout},
                  [this, count](const ServiceAnswer& answer) { on_answer(count, answer.view()); });
}

void JobReturns::on_answer(std::size_t calls_count, std::optional<ByteView> result) {
  const std::optional<CommandReply> reply = reply_if_applied(result);
  // Apart from a full disk, a refusal is final: the object has moved to a backend without returns.
  const std::optional<ByteView> refusal = value_if(CallResultKind::NotSupported, result);
  if (!reply && (!refusal || text_of(*refusal).starts_with(no_space_code)))
    return send_after(return_retry_pause);
  if (const auto* const count = reply ? std::get_if<std::int64_t>(&reply->value) : nullptr)
    returned_total_ += static_cast<std::uint64_t>(*count);
  for (; calls_count > 0; --calls_count) {
    confirm(due_.front());
    due_.pop_front();
  }
  if (!due_.empty()) send_after({});
}

}  // namespace parley::resp
