// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/progress_line.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace parley {
namespace {

bool stderr_is_terminal() {
  const char* const type = std::getenv("TERM");
  return ::isatty(STDERR_FILENO) == 1 && (type == nullptr || std::string_view{type} != "dumb");
}

/// A line that wrapped could not be erased.
int usable_columns() {
  winsize size{};
  const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return (known ? size.ws_col : 80) - 1;
}

void erase_line() {
  static_cast<void>(std::fputs("\r\033[K", stderr));
}

}  // namespace

ProgressLine::ProgressLine(std::string text) : text_(std::move(text)) {
  if (stderr_is_terminal()) thread_ = std::thread{[this] { redraw_until_end(); }};
}

ProgressLine::~ProgressLine() {
  end();
  if (thread_.joinable()) thread_.join();
}

void ProgressLine::update(std::string text) {
  const std::scoped_lock lock{mutex_};
  text_ = std::move(text);
}

void ProgressLine::end() {
  const std::scoped_lock lock{mutex_};
  ended_ = true;
  if (std::exchange(drawn_, false)) erase_line();
  ended_changed_.notify_all();
}

void ProgressLine::print_above(const std::function<void()>& print) {
  const std::scoped_lock lock{mutex_};
  if (drawn_) erase_line();
  print();
}

// It does not allocate, because a command may be handling a failed allocation and waiting in end().
void ProgressLine::redraw_until_end() {
  using namespace std::chrono_literals;
  constexpr int clock_columns = 8;
  const auto began = std::chrono::steady_clock::now();
  std::unique_lock lock{mutex_};
  while (!ended_changed_.wait_for(lock, drawn_ ? 100ms : 500ms, [this] { return ended_; })) {
    const auto seconds = static_cast<int>((std::chrono::steady_clock::now() - began) / 1s);
    static_cast<void>(std::fprintf(stderr, "\r\033[K%3d:%02d  %.*s", seconds / 60, seconds % 60,
                                   usable_columns() - clock_columns, text_.c_str()));
    drawn_ = true;
  }
}

}  // namespace parley
