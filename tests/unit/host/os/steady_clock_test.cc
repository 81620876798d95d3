// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/steady_clock.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

namespace parley {
namespace {

constexpr std::chrono::hours suspended{24};
constexpr int not_permitted = 2;

/// As a machine sees it that was suspended for a day: only in a namespace of its own.
int look_at_clock_after_suspension() {
  constexpr int new_time = 0x80;  // CLONE_NEWTIME, which glibc 2.36 does not name.
  if (::unshare(new_time) != 0 && ::unshare(new_time | CLONE_NEWUSER) != 0) return not_permitted;
  const auto before = SteadyClock::now();
  std::ofstream offsets{"/proc/self/timens_offsets"};
  offsets << "boottime " << std::chrono::seconds{suspended}.count() << " 0" << std::flush;
  if (!offsets) return not_permitted;
  const pid_t child = ::fork();  // Children live in the new namespace.
  if (child == 0) ::_exit(SteadyClock::now() - before >= suspended ? 0 : 1);
  int status = 0;
  ::waitpid(child, &status, 0);
  return WEXITSTATUS(status);
}

// Goal: a lease that ran out while its holder was suspended is over when it wakes up.
TEST(SteadyClockTest, GoesOnWhileTheMachineIsSuspended) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(look_at_clock_after_suspension());
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFEXITED(status));
  if (WEXITSTATUS(status) == not_permitted) GTEST_SKIP() << "no namespace of time is permitted";
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

}  // namespace
}  // namespace parley
