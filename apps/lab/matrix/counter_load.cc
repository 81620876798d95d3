// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/matrix/counter_load.h"

#include "apps/kv/command_words.h"

namespace parley::matrix {
namespace {

constexpr Duration increment_timeout = 3s;
constexpr Duration increment_pause = 20ms;

}  // namespace

CounterLoad::CounterLoad(ScenarioRun& run) : run_(run) {
  run.cluster().set_background([this] { step(); });
}

CounterLoad::~CounterLoad() {
  run_.cluster().set_background({});
}

void CounterLoad::step() {
  const Duration now = run_.cluster().now();
  if (!client_) {
    if (now < due_ || run_.running(run_.layout().ports()).empty()) return;
    client_.emplace(run_.cluster(), run_.next_port()).send({{"INCR", "counter"}});
    due_ = now + increment_timeout;
    ++most_;
    return;
  }
  const std::optional<FlatReply> reply = client_->poll();
  if (!reply && now < due_) return;
  client_.reset();
  due_ = now + increment_pause;
  if (!reply || reply->is_unknown()) return;
  if (reply->is_error()) {
    --most_;
    return;
  }
  ++least_;
  check_value(*reply);
}

void CounterLoad::check_value(const FlatReply& reply) {
  const std::int64_t value = resp::integer_of(reply.text()).value_or(0);
  if (value < least_ || value > most_) {
    run_.decide(Verdict::Wrong, "the counter: expected " + std::to_string(least_) + ".." +
                                    std::to_string(most_) + ", found " + reply_text(reply));
  }
  least_ = value;
}

void CounterLoad::check() {
  if (!run_.eventually([&, before = least_] { return least_ > before; }))
    run_.decide(Verdict::Fails, "increments are not acknowledged");
  run_.cluster().set_background({});
  client_.reset();
  check_value(run_.insist(run_.next_port(), {"GET", "counter"}));
}

}  // namespace parley::matrix
