// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/follow_console.h"

#include <csignal>

#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

constinit std::atomic<bool> is_finish_requested{false};

void request_finish(int number) {
  is_finish_requested = true;
  static_cast<void>(std::signal(number, SIG_DFL));
}

}  // namespace

void FollowConsole::begin() {
  for (const int number : {SIGINT, SIGTERM}) static_cast<void>(std::signal(number, request_finish));
  on_begin_();
  say("following; to finish, stop the source's clients and press Ctrl-C");
}

bool FollowConsole::is_finishing() {
  return is_finish_requested;
}

void FollowConsole::say(const std::string& line) {
  if (std::exchange(last_line_, line) != line) fmt::print(stderr, "{}\n", line);
}

void FollowConsole::show_obstacle(const std::string& obstacle) {
  if (!was_ready_ && FollowClock::now() < repeats_at_) return;
  repeats_at_ = FollowClock::now() + 5s;
  say(fmt::format("{} ready for the cut-over: {}",
                  std::exchange(was_ready_, false) ? "no longer" : "not", obstacle));
}

void FollowConsole::show_progress(const std::string& lag, const DataComparer& comparer,
                                  std::string obstacle) {
  if (obstacle.empty()) obstacle = comparer.obstacle();
  if (!obstacle.empty()) {
    show_obstacle(obstacle);
  } else if (std::exchange(was_ready_, comparer.has_compared_all()) !=
             comparer.has_compared_all()) {
    say(was_ready_ ? "ready for the cut-over: all keys have been compared"
                   : "no longer ready for the cut-over: all keys must be compared again");
  }
  if (FollowClock::now() < shown_at_ + 1s) return;
  shown_at_ = FollowClock::now();
  say(lag + "; " + comparer.progress() +
      (is_finishing() ? "; waiting for the writes to stop (Ctrl-C again aborts)" : ""));
}

int FollowConsole::report(const Result<DataComparison>& compared) const {
  if (!compared)
    return fail(exit_code::undecided,
                "the data was copied, but could not be compared: " + compared.error().message);
  PARLEY_ASSERT(!compared->needs_copies());
  const std::vector<std::string> others = on_end_();
  for (const std::string& difference : compared->differences) fmt::print("{}\n", difference);
  const bool has_equal_data = compared->differences.empty();
  if (has_equal_data) {
    fmt::print("{}the source and the cluster are equal: {}\n",
               others.empty() ? "" : "only the data of ", quantity(compared->keys, "key"));
  }
  if (!others.empty()) fmt::print("review these users and settings before you switch:\n");
  for (const std::string& difference : others) fmt::print("  {}\n", difference);
  if (has_equal_data) return exit_code::ok;
  static_cast<void>(std::fflush(stdout));
  return fail(exit_code::check_failed,
              "the source and the cluster differ; the first differences are listed");
}

int report_lost_source(const std::string& why) {
  return fail(exit_code::unavailable,
              why + ". The cluster keeps the data that it has, and may lack the last writes");
}

}  // namespace parley::migration
