// SPDX-License-Identifier: Apache-2.0
//
// Keeps the store informed of how many subscribers this node has for each channel and pattern, so
// that PUBLISH and PUBSUB count those of all nodes. One report is in flight at a time, and carries
// all changes since the last. While there are subscribers, reports also renew the node's lease.
// Pure: the service supplies its time and its timer.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

class SubscriberCensus {
 public:
  /// The store's lease lasts 10 s.
  static constexpr Duration renewal_interval = 3s;

  /// It must live as long as the service's driver runs tasks.
  SubscriberCensus(ObjectService& service, const PortFacts& facts, Subscriptions& subscriptions);

  bool is_active() const;
  /// `done`, if it is given, gets the store's revision once the store knows the present
  /// subscriptions, or the failure.
  void report(Ask::Done done);

 private:
  void send();
  void on_answer(std::optional<ByteView> result, bool replaced);

  ObjectService& service_;
  const PortFacts& facts_;
  Subscriptions& subscriptions_;
  std::vector<Ask::Done> waiting_;
  std::size_t served_ = 0;  ///< How many of those the report in flight answers.
  bool is_busy_ = false;
  std::uint64_t sequence_ = 0;
  std::optional<Duration> accepted_at_;  ///< nullopt: what the store has is not known.
  std::unique_ptr<ServiceDriver::Timer> renewal_;
};

}  // namespace parley::resp
