// SPDX-License-Identifier: Apache-2.0
//
// One node's part in `parley run --follow`. It performs what revision::FileFollower decides, and
// reports the state of the file in the log, the status and the metrics. It belongs to the node's
// thread.
#pragma once

#include "apps/control/node_control.h"
#include "apps/control/revision/file_follower.h"
#include "apps/host/os/metrics.h"
#include "apps/host/revision/followed_plan.h"

namespace parley {

class NodeFollower {
 public:
  /// The references outlive it.
  NodeFollower(EventLoop& loop, NodeControl& control, revision::RevisionSource& source)
      : control_(control), source_(source), timer_(loop, [this] { on_tick(); }) {}

  void on_file(std::shared_ptr<const revision::FollowedFile> file);
  /// Stops following. Calls `may_stop` once the nodes that stay have a quorum without this one.
  void terminate(Task may_stop);

  void add_to(dashboard::NodeReport& report) const;
  void add_metrics(MetricsText& out) const;

 private:
  void on_tick();
  void follow(const revision::Survey& survey);
  void plan(bool proposes);
  void on_planned(const Result<revision::ChangePlan>& plan);
  bool is_needed(const revision::Survey& survey);
  void try_to_leave(const revision::Survey& survey);
  revision::RevisionControl& revisions() { return *control_.revisions(); }
  Duration now() const { return control_.environment().now(); }
  std::string name() const { return control_.environment().name(control_.environment().self()); }

  NodeControl& control_;
  revision::RevisionSource& source_;
  LoopTimer timer_;
  std::shared_ptr<const revision::FollowedFile> file_;
  std::optional<revision::FileFollower> follower_;  ///< Of `file_`.
  revision::SharedRevision compared_;               ///< The latest that was compared with `file_`,
  bool is_from_file_ = false;                       ///< and the result.
  std::vector<std::string> kept_;
  std::string logged_;
  bool is_busy_ = false;  ///< With a survey or a plan.
  std::optional<Duration> terminating_since_;
  Task may_stop_;
};

}  // namespace parley
