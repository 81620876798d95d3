// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/tracking/replica_barrier.h"

#include <utility>

#include "apps/kv/data_queue.h"
#include "apps/kv/replica_queries.h"

namespace parley::resp {
namespace {

constexpr Duration barrier_poll_interval = 1ms;

}  // namespace

ReplicaBarrier::ReplicaBarrier(ObjectService& service, const PortFacts& facts, SessionHost& host)
    : service_(service),
      facts_(facts),
      host_(host),
      timer_(service.driver().make_timer([this] { check_replica(); })) {}

void ReplicaBarrier::await(Done done) {
  waiting_.push_back(std::move(done));
  if (!std::exchange(is_busy_, true)) service_.driver().post([this] { read_revision(); });
}

void ReplicaBarrier::read_revision() {
  served_ = std::exchange(waiting_, {});
  awaits_mark_ = host_.replica() == nullptr && host_.follows_events() &&
                 host_.cluster_version() >= valkey::cluster_version;
  Call read = awaits_mark_ ? call_of(facts_, encode_words(unstamped, {"PARLEY.TRACK"}), false)
                           : call_of(facts_, revision_method(), true);
  // A waiter may have to sit out two reads.
  read.timeout /= 2;
  deadline_ = host_.steady_time() + read.timeout;
  service_.submit(
      {.instance = facts_.instance, .value = encode_call(read), .timeout = read.timeout},
      [this](const ServiceAnswer& answer) {
        const CommandReply reply = reply_if_applied(answer.view()).value_or(CommandReply{});
        const auto* const revision = std::get_if<std::int64_t>(&reply.value);
        revision_ = revision == nullptr ? std::nullopt : std::optional{*revision};
        check_replica();
      });
}

void ReplicaBarrier::check_replica() {
  const Object* const replica = host_.replica();
  const bool can_catch_up =
      revision_ && (replica != nullptr || (awaits_mark_ && !host_.tracker.empty()));
  const bool has_caught_up =
      can_catch_up && (replica == nullptr ? marked_ : revision_of(*replica)) >= revision_;
  if (can_catch_up && !has_caught_up && host_.steady_time() < deadline_)
    return timer_->start_after(barrier_poll_interval);
  for (const Done& done : std::exchange(served_, {})) done(has_caught_up);
  is_busy_ = !waiting_.empty();
  if (is_busy_) service_.driver().post([this] { read_revision(); });
}

}  // namespace parley::resp
