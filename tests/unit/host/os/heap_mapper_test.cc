// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/heap_mapper.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>

namespace parley::heap_mapper_test {
namespace {

constexpr std::size_t mib = std::size_t{1} << 20;
int releases_count = 0;

HeapMapper make_mapper() {
  releases_count = 0;
  return {{.address_space = 640 * mib, .mappings = 16}, [] { ++releases_count; }};
}

TEST(HeapMapperTest, HolesLeaveMappingsForLargeHolesAndForOthers) {
  HeapMapper mapper = make_mapper();
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  // Mapped by the test, so that the count does not depend on what lies beside it.
  void* const heap = ::mmap(nullptr, 64 * mib, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(heap, MAP_FAILED);
  const auto unmaps = [&](std::size_t offset, std::size_t bytes) {
    return mapper.try_unmap(static_cast<char*>(heap) + offset, bytes);
  };
  for (std::size_t hole = 0; hole < 13; ++hole)
    EXPECT_EQ(unmaps((1 + 3 * hole) * page, page), hole < 12) << hole;
  EXPECT_TRUE(unmaps(2 * page, page)) << "widens a hole";
  EXPECT_FALSE(unmaps(37 * page, page));
  EXPECT_TRUE(unmaps(3 * page, page)) << "joins two holes";
  EXPECT_TRUE(unmaps(37 * page, page));
  for (std::size_t hole = 0; hole < 3; ++hole)
    EXPECT_EQ(unmaps((32 + 2 * hole) * mib, mib), hole < 2) << hole;
}

TEST(HeapMapperTest, TheCacheIsReleasedBeforeTheHeapGrowsFar) {
  HeapMapper mapper = make_mapper();
  for (int round = 0; round < 5; ++round)
    ASSERT_TRUE(mapper.try_unmap(mapper.map(6 * mib), 6 * mib));
  void* const kept = mapper.map(6 * mib);
  EXPECT_EQ(releases_count, 0);
  void* const further = mapper.map(6 * mib);
  EXPECT_EQ(releases_count, 1);
  EXPECT_TRUE(mapper.try_unmap(kept, 6 * mib) && mapper.try_unmap(further, 6 * mib));
}

TEST(HeapMapperTest, AMappingFailsOnlyAfterAFurtherReleaseAndKeepsErrno) {
  HeapMapper mapper = make_mapper();
  errno = EAGAIN;
  const void* const pages = mapper.map(std::size_t{1} << 62);
  EXPECT_EQ(errno, EAGAIN);
  EXPECT_EQ(pages, nullptr);
  EXPECT_EQ(releases_count, 2);
}

}  // namespace
}  // namespace parley::heap_mapper_test
