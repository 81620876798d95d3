// SPDX-License-Identifier: Apache-2.0
//
// What the user of a follow sees and does: the lines of progress, the request to finish, and the
// verdict.
#pragma once

#include <chrono>

#include "apps/parley/migration/data_comparison.h"

namespace parley::migration {

using FollowClock = std::chrono::steady_clock;

class FollowConsole {
 public:
  /// `on_begin` runs once the first copy is in the cluster.
  FollowConsole(Duration idle_time, std::function<void()> on_begin)
      : idle_time_(idle_time), on_begin_(std::move(on_begin)) {}

  /// From now on a signal asks to finish, and a second one ends the process.
  void begin();
  static bool is_finishing();
  /// How long the source must have had no write before the follow ends.
  Duration idle_time() const { return is_finishing() ? 1s : idle_time_; }
  /// Prints the line unless it repeats the previous one.
  void say(const std::string& line);
  void show_progress(const std::string& line);

 private:
  Duration idle_time_;
  std::function<void()> on_begin_;
  std::string last_line_;
};

// These return the exit code.
int report_comparison(const Result<DataComparison>& compared);
int report_lost_source(const std::string& why);

}  // namespace parley::migration
