// SPDX-License-Identifier: Apache-2.0
//
// The stream of a stage that selects its targets, such as optimistic_quorum. A broadcast goes to
// the targets at once. Every other recipient gets it later, in one frame with those that follow.
//
// Targets that are silent, or that do not get the entries committed, are replaced. If that does not
// help, the backend needs more nodes than the stage selects, and the stage pauses.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/kernel/routing/router_timer.h"
#include "core/kernel/routing/stream.h"

namespace parley::routing {

class QuorumStream final : public Stream {
 public:
  /// `stage` is a position in the rule.
  QuorumStream(const StreamSetting& setting, std::size_t stage);

  void send(Broadcast message, const PrincipalSet& members) override;
  void on_heard(PrincipalId peer) override;
  void on_timer(std::uint64_t timer) override;
  void flush() override;

 private:
  struct Backlog {
    std::vector<SharedBytes> records;
    std::size_t bytes = 0;
  };

  PrincipalSet first_recipients(const PrincipalSet& recipients, const PrincipalSet& members);
  void defer(PrincipalId peer, const SharedBytes& record);
  void release(PrincipalId peer);
  void judge_targets();

  StreamSetting setting_;
  std::size_t stage_;
  std::unique_ptr<Disseminator> plugin_;
  RouterTimer timer_;  ///< It runs while there is a backlog.
  std::map<PrincipalId, Backlog> backlogs_;
  PrincipalSet targets_;             ///< Of the broadcast that started the timer.
  PrincipalSet unheard_;             ///< Those that have been silent since.
  std::uint64_t awaited_index_ = 0;  ///< The end of the log at that time.
  std::uint32_t stalls_ = 0;         ///< Timeouts in a row at which that index was not committed.
  RouterTimer pause_;
};

}  // namespace parley::routing
