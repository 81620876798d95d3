// SPDX-License-Identifier: Apache-2.0
//
// Collects the reports of a node's peers over the links, and answers the peers' requests. The
// links are the only path that must exist between nodes: a peer's HTTP listener may be on its
// loopback interface. Nothing is sent while nobody asks for the status. Belongs to the node's
// thread.
#pragma once

#include <functional>
#include <map>

#include "apps/control/status/status.h"
#include "apps/control/status/summary.h"
#include "apps/host/links/links.h"
#include "core/base/duration.h"

namespace parley::dashboard {

class ReportExchange {
 public:
  /// How long a round waits for a peer whose link is up.
  static constexpr Duration round_time_max = 1s;

  /// `own_report` returns this node's report as JSON.
  ReportExchange(EventLoop& loop, Links& links, PrincipalId self,
                 std::function<std::string()> own_report);

  /// Asks the peers, and calls `done` when all that can be reached have answered or the time is
  /// over. Precondition: the previous round is done.
  void begin_round(const PrincipalSet& peers, std::function<void()> done);
  /// Returns false if the frame is not a request for a report or a reply to one.
  bool on_frame(PrincipalId from, ByteView frame);

  /// What is known about a peer of the latest round, without its name.
  NodeStatus status_of(PrincipalId peer) const;

 private:
  using Time = SteadyClock::time_point;

  struct Peer {
    Time first_dialled;
    Time asked{};  ///< For the report below.
    std::optional<NodeReport> report{};
  };

  bool has_answered(const Peer& peer) const { return peer.report && peer.asked == round_began_; }
  void ask_silent_peers();
  void finish_if_complete();

  Links& links_;
  PrincipalId self_;
  std::function<std::string()> own_report_;
  std::map<PrincipalId, Peer> peers_;
  Time round_began_{};
  std::function<void()> done_;  ///< Set during a round.
  LoopTimer retry_;
};

}  // namespace parley::dashboard
