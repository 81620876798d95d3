// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/copy_guard.h"

#include <gtest/gtest.h>

namespace parley::copy_guard_test {
namespace {

ProcessMemory in_mib(ProcessMemory memory) {
  return {memory.resident << 20, memory.mapped << 20};
}

TEST(CopyGuardTest, AllowsOneFurtherCopyUnlessMemoryIsShort) {
  struct Row {
    std::uint64_t quota;
    ProcessMemory limit;
    ProcessMemory most;
  };
  // The store uses 300 MiB, of which the process makes 400 MiB resident and 500 MiB mapped.
  const Row rows[] = {{300, {8000, 9000}, {764, 7200}},
                      {400, {8000, 9000}, {964, 7200}},
                      {0, {8000, 9000}, {6400, 7200}},
                      {300, {900, 1000}, {720, 800}},
                      {300, {448, 576}, {414, 518}}};
  for (const Row& row : rows) {
    const CopyGuard guard{row.quota << 20, 300 << 20, in_mib({400, 500}), in_mib(row.limit)};
    EXPECT_FALSE(guard.is_exceeded_by(in_mib(row.most))) << row.most.resident;
    EXPECT_TRUE(guard.is_exceeded_by(in_mib({row.most.resident + 1, 0}))) << row.most.resident;
    EXPECT_TRUE(guard.is_exceeded_by(in_mib({0, row.most.mapped + 1}))) << row.most.mapped;
  }
}

}  // namespace
}  // namespace parley::copy_guard_test
