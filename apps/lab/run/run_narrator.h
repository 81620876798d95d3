// SPDX-License-Identifier: Apache-2.0
//
// Watches a run and writes its RunStory: the steps of the correct nodes, their log lines, and the
// faults. It only reads the cluster, so a seed runs the same with and without it.
#pragma once

#include <deque>

#include "apps/lab/run/node_narrator.h"
#include "apps/lab/run/program_narrator.h"
#include "apps/lab/run/run_context.h"
#include "apps/lab/run/run_story.h"

namespace parley {

class RunNarrator final : public ClusterObserver {
 public:
  /// `run` outlives it. It must hear of a step before the ProgramWorkload, which takes the roles'
  /// events away. Precondition: the world observes steps.
  explicit RunNarrator(const RunContext& run);

  void on_step(PrincipalId node, const NodeInput& input, const std::vector<std::uint64_t>& chosen,
               const NodeOutput& output) override;
  void on_step_durable(PrincipalId node) override;
  void on_crashed(PrincipalId node) override;
  void on_logged(PrincipalId node, const std::string& message) override;
  void on_fault(PrincipalId node, const std::string& what) override;
  void on_exited(PrincipalId node, const Error& reason) override;
  void on_alarm(std::uint64_t token) override;
  /// Ends the story.
  void on_violation();

  RunStory take_story();

 private:
  /// A step that is not durable yet.
  struct Pending {
    std::optional<mommie::check::StoryStep> outside{};
    std::vector<std::pair<ProgramNarrator*, ProgramNarrator::Firing>> firings{};
  };
  struct Lane {
    std::deque<Pending> pending{};
    std::vector<std::string> unreachable{};
    Duration paused_until{};
  };

  void add(PrincipalId node, mommie::check::StoryStep step);
  void add_oldest_pending(PrincipalId node);

  const RunContext& run_;
  std::vector<ProgramNarrator> programs_;
  NodeNarrator nodes_;
  std::vector<Lane> lanes_;  ///< By node.
  PrincipalId latest_node_{};
  std::uint64_t latest_event_ = 0;                   ///< World::events at the latest step.
  RunStory story_;                                   ///< It has the first half of the steps,
  std::deque<mommie::check::StoryStep> last_steps_;  ///< and this is the second.
  std::uint64_t omitted_ = 0;
  bool has_violation_ = false;
};

}  // namespace parley
