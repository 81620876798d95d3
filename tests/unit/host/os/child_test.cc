// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/child.h"

#include <gtest/gtest.h>

#include <array>

namespace parley::child_test {
namespace {

struct Script {
  const char* text;
  int seconds;
  const char* failure;
  int exit_status;
};

TEST(ChildTest, EndsWithinItsLimitsWhateverItDoes) {
  constexpr std::array scripts{
      Script{"exit 3", 60, "", 3},
      Script{"exec >&- 2>&-; kill -KILL $$", 60, "was killed by SIGKILL", 0},
      // A process that keeps the output open does not delay the report.
      Script{"sleep 600 & exit 0", 60, "", 0},
      Script{"exec >&- 2>&-; trap '' TERM; kill -STOP $$", 1, "ran for more than 1 s", 0},
      // The memory is that of a grandchild, which waits for the end of an endless line.
      Script{"exec >&- 2>&-; head -c 1G /dev/zero | tail -n 1 & sleep 600", 60,
             "used more than 64 MiB", 0},
  };
  for (const Script& script : scripts) {
    const ChildReport report =
        run_child({.program = "sh",
                   .arguments = {"-c", std::string{"echo begun; "} + script.text},
                   .time_limit = std::chrono::seconds{script.seconds},
                   .with_errors = true,
                   .memory_limit = std::uint64_t{64} << 20});
    EXPECT_EQ(report.failure, script.failure) << script.text;
    EXPECT_EQ(report.exit_status, script.exit_status) << script.text;
    EXPECT_EQ(report.output, "begun\n") << script.text;
  }
}

}  // namespace
}  // namespace parley::child_test
