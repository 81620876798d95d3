// SPDX-License-Identifier: Apache-2.0
//
// Only a write removes an expired key, and so announces it. While a client of this node waits for
// such announcements, the sweeper makes that write in an idle store. Pure.
#pragma once

#include "apps/kv/command_words.h"
#include "apps/kv/data_queue.h"
#include "apps/kv/replica_queries.h"

namespace parley::resp {

class ExpirySweeper {
 public:
  /// It must live as long as the service's driver runs tasks.
  ExpirySweeper(ObjectService& service, const PortFacts& facts)
      : service_(service), facts_(facts) {}

  /// Removes the keys that have expired. Without a replica it asks the store whether there are any.
  void sweep(const Object* replica) {
    if (is_busy_) return;
    const Words question{"PARLEY.NEXTEXPIRY"};
    if (replica == nullptr) return call(question, true, &ExpirySweeper::on_deadline);
    on_deadline(number_in(rehearse(*replica->clone(), 0, question)));
  }

 private:
  static constexpr std::int64_t reclaimed_per_call_max = 1'000;

  void on_deadline(std::int64_t deadline_ms) {
    const std::uint64_t now_ms = service_.stamp_ms(facts_.instance) & ~stamp_provisional_bit;
    if (deadline_ms > 0 && std::cmp_less_equal(deadline_ms, now_ms)) reclaim();
  }
  void reclaim() { call({"PARLEY.RECLAIM"}, false, &ExpirySweeper::on_reclaimed); }
  void on_reclaimed(std::int64_t count) {
    if (count >= reclaimed_per_call_max) reclaim();
  }

  void call(const Words& words, bool reads, void (ExpirySweeper::*next)(std::int64_t)) {
    is_busy_ = true;
    service_.submit({.instance = facts_.instance,
                     .value = encode_call(call_of(facts_, encode_words(unstamped, words), reads)),
                     .timeout = facts_.request_timeout},
                    [this, next](const ServiceAnswer& answer) {
                      is_busy_ = false;
                      if (const auto reply = reply_if_applied(answer.view()))
                        (this->*next)(number_in(*reply));
                    });
  }

  ObjectService& service_;
  const PortFacts& facts_;
  bool is_busy_ = false;
};

}  // namespace parley::resp
