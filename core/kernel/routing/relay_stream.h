// SPDX-License-Identifier: Apache-2.0
//
// The stream of a rule that relays. A broadcast takes the first relaying stage whose path needs no
// avoided node, and the recipients acknowledge it. A recipient that acknowledges nothing for
// `escalate_after` gets what it missed directly, and is left out of the next paths.
//
// Messages on one path stay in order. A message that takes another path waits until its recipients
// have acknowledged those before it. Nothing waits for a record below staged_size_min, because
// each heartbeat would otherwise drain the pipeline.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>

#include "core/kernel/routing/path_health.h"
#include "core/kernel/routing/stream.h"

namespace parley::routing {

class RelayStream final : public Stream {
 public:
  RelayStream(const StreamSetting& setting, PathHealth& health);

  void send(Broadcast message, const PrincipalSet& members) override;
  void on_acknowledged(PrincipalId peer, PublicationId id) override;
  void on_timer(std::uint64_t timer) override;
  void flush() override;

 private:
  struct Path {
    std::size_t stage = 0;
    PrincipalSet audience{};  ///< Empty: the message goes directly.
    PrincipalSet helpers{};   ///< Nodes that forward it without being recipients.
    friend bool operator==(const Path&, const Path&) = default;
  };
  struct Waiting {
    std::uint64_t number;
    Broadcast message;
  };
  struct InFlight {
    std::uint64_t number;
    PublicationId id;
    SharedBytes record;
    Path path;
    PrincipalSet owed;
  };

  Path path_for(const Broadcast& message) const;
  bool would_overtake(const Waiting& waiting, const Path& path) const;
  /// Sends the messages that need not wait, and all with a number up to `overdue`.
  void send_ready(std::uint64_t overdue = 0);
  void transmit(const Waiting& waiting, const Path& path);
  void escalate();
  void drop_finished();
  void start_timers();

  StreamSetting setting_;
  PathHealth& health_;
  std::map<std::size_t, std::unique_ptr<Disseminator>> plugins_;  ///< By position in the rule.
  PrincipalSet members_;
  std::uint64_t last_number_ = 0;

  std::list<Waiting> waiting_;
  RouterTimer wait_timer_;
  std::uint64_t waited_ = 0;  ///< `last_number_` when that timer started.

  std::deque<InFlight> in_flight_;
  std::size_t in_flight_bytes_ = 0;
  RouterTimer stall_timer_;
  PrincipalSet stalled_;  ///< They have owed an acknowledgement since it started, and sent none.
};

}  // namespace parley::routing
