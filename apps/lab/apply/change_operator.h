// SPDX-License-Identifier: Apache-2.0
//
// Plays the operator who runs `parley apply` for each file of a script, at random nodes, and
// repeats it after a failure. It cancels or supersedes a change that a fault has blocked. As the
// runbook says, it starts new hosts before the change, and gives the others the file afterwards.
// With Plan::has_operator it also upgrades the user's plugins. At the end it repeats a renewal that
// was abandoned, and waits until all nodes run the last revision and vote.
#pragma once

#include <deque>

#include "apps/lab/run/run_context.h"

namespace parley::changes {

class ChangeOperator {
 public:
  /// `run` outlives it.
  explicit ChangeOperator(RunContext& run);

  void poll();
  /// Keeps trying to cancel the change in progress, or to supersede it, while that is possible.
  void give_up(bool supersedes) { giving_up_ = {run_.latest.number, supersedes}; }
  void on_crashed(PrincipalId node);
  bool is_requesting() const { return is_requesting_; }
  bool has_work() const { return !requests_.empty() || awaits_renewal_; }
  /// What keeps the cluster from being complete and healthy; empty if nothing does.
  std::string unfinished() const;

 private:
  struct Change {
    revision::ChangeRequest request;
    std::size_t document;
    PrincipalSet added{};
    std::optional<std::uint8_t> build{};  ///< PluginBuild::upgrades of the files to install first.
  };

  void prepare_hosts(Change& change);
  void give_file(PrincipalId node, std::size_t document);
  PrincipalSet known_down() const;
  void complete();
  void request(bool supersedes);
  void cancel();
  void await_change();
  void renew_damaged();
  std::string problem_of(PrincipalId node) const;

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x6170706C};
  std::deque<Change> requests_;
  Duration next_attempt_;
  std::optional<PrincipalId> node_;  ///< Where the command runs.
  bool is_requesting_ = false;
  bool awaits_renewal_ = false;
  std::uint64_t handled_ = 0;  ///< The number of the last revision that has completed or failed.
  std::pair<std::uint64_t, bool> giving_up_{};  ///< The revision, and whether to supersede it.
  PrincipalSet removed_;
  std::string last_answer_;
};

}  // namespace parley::changes
