// SPDX-License-Identifier: Apache-2.0
//
// What the user of a follow sees and does: the lines of progress, the request to finish, and the
// verdict.
#pragma once

#include "apps/parley/migration/data_comparison.h"

namespace parley::migration {

class FollowConsole {
 public:
  /// Copies users and settings, and returns a sentence for each that still differs.
  using Reconcile = std::function<std::vector<std::string>()>;

  /// `on_begin` runs once the first copy is in the cluster, and `on_end` before the verdict.
  FollowConsole(Duration idle_time, std::function<void()> on_begin, Reconcile on_end)
      : idle_time_(idle_time), on_begin_(std::move(on_begin)), on_end_(std::move(on_end)) {}

  /// From now on a signal asks to finish, and a second one ends the process.
  void begin();
  static bool is_finishing();
  /// How long the source must have had no write before the follow ends.
  Duration idle_time() const { return is_finishing() ? 1s : idle_time_; }
  /// Prints the line unless it repeats the previous one.
  void say(const std::string& line);
  /// Prints at most one line in a second, and says when the cut-over can begin.
  /// `obstacle` is one that the comparer cannot know of.
  void show_progress(const std::string& lag, const DataComparer& comparer,
                     std::string obstacle = {});
  /// Says why the cut-over would fail now, and repeats that now and then while it is called.
  void show_obstacle(const std::string& obstacle);
  /// Returns the exit code.
  int report(const Result<DataComparison>& compared) const;

 private:
  Duration idle_time_;
  std::function<void()> on_begin_;
  Reconcile on_end_;
  std::string last_line_;
  FollowClock::time_point shown_at_;
  FollowClock::time_point repeats_at_;
  bool was_ready_ = false;
};

/// Returns the exit code.
int report_lost_source(const std::string& why);

}  // namespace parley::migration
