// SPDX-License-Identifier: Apache-2.0
//
// One line on stderr that shows what a long command is doing and for how long. It appears only on
// a terminal, and only after half a second, so scripts and short commands never see it. A thread
// redraws it, so the time advances even while the work reports nothing.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

namespace parley {

class ProgressLine {
 public:
  explicit ProgressLine(std::string text);
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  /// Whether the line can appear. If not, callers need not compose updates.
  bool is_shown() const { return thread_.joinable(); }
  /// Replaces the text. Any thread.
  void update(std::string text);
  /// Erases the line for good, so that a result can be printed. Any thread.
  void end();
  /// Runs `print`, which writes whole lines, while the line is erased.
  void print_above(const std::function<void()>& print);

 private:
  void redraw_until_end();

  std::recursive_mutex mutex_;
  std::condition_variable_any ended_changed_;
  std::string text_;
  bool ended_ = false;
  bool drawn_ = false;
  std::thread thread_;
};

/// Shows a progress line while `work` runs, and returns its result. `work` must print nothing.
template <class Work>
auto with_progress(std::string text, Work&& work) {
  const ProgressLine line{std::move(text)};
  return std::forward<Work>(work)();
}

}  // namespace parley
