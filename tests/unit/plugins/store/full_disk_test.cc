// SPDX-License-Identifier: Apache-2.0
//
// Durable stores on a disk that is really full: a small tmpfs, which only root may mount.
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/mount.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <future>

#include "plugins/store/journal/journal.h"
#include "plugins/store/rocksdb/rocksdb.h"

namespace parley::full_disk_test {
namespace {

namespace fs = std::filesystem;
constexpr InstanceId instance{1};
constexpr std::size_t appends_max = 100'000;

Bytes record(std::size_t number) {
  return Bytes(number * 97 % 3'000, static_cast<std::uint8_t>(number));
}

/// Large segments fill the disk with the log, small ones also while there is tidying up.
struct Setting {
  std::shared_ptr<const StoreFactory> factory;
  std::int64_t segment_size;
};

class FullDiskTest : public ::testing::TestWithParam<Setting> {
 protected:
  void SetUp() override {
    std::string pattern = fs::temp_directory_path() / "parley_full_disk_XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    disk_ = pattern;
    if (::mount("tmpfs", disk_.c_str(), "tmpfs", 0, "size=4m") != 0) {
      GTEST_SKIP() << "a tmpfs cannot be mounted here: " << std::strerror(errno);
    }
    mounted_ = true;
    fs::create_directory(directory_ = disk_ / "store");
  }
  void TearDown() override {
    if (mounted_) {
      EXPECT_EQ(::umount(disk_.c_str()), 0) << std::strerror(errno);
    }
    fs::remove_all(disk_);
  }

  Result<std::unique_ptr<Store>> open() const {
    return GetParam().factory->open(directory_,
                                    Config{{{"segment_size", GetParam().segment_size}}});
  }

  /// Effect: takes all space but `left` bytes.
  void take_space(std::uint64_t left) const {
    std::ofstream ballast{disk_ / "ballast", std::ios::binary};
    const std::string page(4'096, 'x');
    while (ballast && fs::space(disk_).free > left) ballast << page << std::flush;
  }
  void free_space() const { fs::remove(disk_ / "ballast"); }

  /// Appends and syncs until the disk is full, or until `limit` records are synced.
  static Status write_until_full(Store& store, std::size_t& synced,
                                 std::size_t limit = appends_max) {
    Status status;
    while (status.ok() && synced < limit) {
      const StoreChange change{instance, {Append{SharedBytes{record(synced + 1)}}}};
      status = store.append({&change, 1});
      if (status.ok()) status = store.sync();
      if (status.ok()) ++synced;
    }
    return status;
  }

  void expect_says_full(const Error& error) const {
    EXPECT_EQ(error.code, ErrorCode::Io);
    EXPECT_NE(error.message.find(directory_.string()), std::string::npos) << error.message;
    EXPECT_NE(error.message.find("No space left on device"), std::string::npos) << error.message;
  }

  /// All that was synced is there; what was appended last may be.
  static void expect_recovers(Store& store, std::size_t synced) {
    const auto recovered = store.recover(instance);
    ASSERT_TRUE(recovered.ok()) << recovered.error().message;
    EXPECT_GE(recovered->records.size(), synced);
    EXPECT_LE(recovered->records.size(), synced + 1);
    for (std::size_t i = 0; i < recovered->records.size(); ++i) {
      EXPECT_EQ(recovered->records[i].bytes, record(i + 1));
    }
  }

  fs::path disk_;
  fs::path directory_;
  bool mounted_ = false;
};

TEST_P(FullDiskTest, AFullDiskIsAnErrorAndWhatWasSyncedIsRecovered) {
  take_space(2 << 20);
  std::size_t synced = 0;
  {
    auto store = open().value();
    ASSERT_TRUE(store->recover(instance).ok());
    const Status full = write_until_full(*store, synced);
    ASSERT_FALSE(full.ok());
    EXPECT_GT(synced, 0u);
    expect_says_full(full.error());
    EXPECT_EQ(store->sync().error().message, full.error().message);
    free_space();
    // What the log lost in between nobody knows: only a new opening can tell.
    EXPECT_EQ(store->sync().error().message, full.error().message);
  }
  auto store = open();
  ASSERT_TRUE(store.ok()) << store.error().message;
  expect_recovers(**store, synced);
}

TEST_P(FullDiskTest, AWriteIsRepeatedOnceTheNodeHasFreedSpace) {
  constexpr std::size_t count = 600;
  std::atomic<int> shortages = 0;
  auto store = open().value();
  ASSERT_TRUE(store->recover(instance).ok());
  ASSERT_TRUE(store->on_shortage([&](std::uint64_t) {
    if (++shortages == 3) free_space();
    return true;
  }));
  take_space(0);
  for (std::size_t i = 1; i <= count; ++i) {
    const StoreChange change{instance, {Append{SharedBytes{record(i)}}}};
    ASSERT_TRUE(store->append({&change, 1}).ok() && store->sync().ok());
  }
  EXPECT_GE(shortages, 3);
  store.reset();
  expect_recovers(*open().value(), count);
}

/// RocksDB has to write before it can be read.
using FullDiskRocksDbTest = FullDiskTest;

TEST_P(FullDiskRocksDbTest, OpeningOnAFullDiskIsAnErrorAndChangesNothing) {
  take_space(2 << 20);
  std::size_t synced = 0;
  {
    auto store = open().value();
    ASSERT_TRUE(store->recover(instance).ok());
    ASSERT_FALSE(write_until_full(*store, synced).ok());
  }
  take_space(0);
  for (int i = 0; i < 3; ++i) {
    const auto refused = open();
    ASSERT_FALSE(refused.ok());
    expect_says_full(refused.error());
  }
  free_space();
  auto store = open();
  ASSERT_TRUE(store.ok()) << store.error().message;
  expect_recovers(**store, synced);
}

// Goal: the log still has room, but RocksDB holds writes back until a compaction has finished.
TEST_P(FullDiskRocksDbTest, AWriteThatAwaitsACompactionWithoutRoomIsAnError) {
  constexpr std::size_t backlog = 1'000;  // At least five segments, and writes stop at four.
  std::size_t synced = 0;
  auto store = open().value();
  ASSERT_TRUE(store->recover(instance).ok());
  store->stop_compacting();
  ASSERT_TRUE(write_until_full(*store, synced, backlog).ok());
  store.reset();

  store = open().value();
  ASSERT_TRUE(store->recover(instance).ok());
  take_space(256 << 10);
  ASSERT_TRUE(store->on_shortage([](std::uint64_t) { return false; }));  // Compactions begin.
  auto write =
      std::async(std::launch::async, [&] { return write_until_full(*store, synced, backlog + 1); });
  EXPECT_EQ(write.wait_for(std::chrono::minutes{1}), std::future_status::ready);
  free_space();  // This also ends a write that hangs.
  const Status full = write.get();
  ASSERT_FALSE(full.ok());
  expect_says_full(full.error());
  store.reset();
  expect_recovers(*open().value(), backlog);
}

TEST_P(FullDiskTest, AStoreCannotBeginWithoutSpace) {
  take_space(0);
  const auto refused = open();
  ASSERT_FALSE(refused.ok());
  expect_says_full(refused.error());
  free_space();
  EXPECT_TRUE(open().ok());
}

std::vector<Setting> settings(const std::shared_ptr<const StoreFactory>& factory) {
  return {{factory, 64 << 10}, {factory, 256 << 10}, {factory, 8 << 20}};
}

INSTANTIATE_TEST_SUITE_P(RocksDb, FullDiskTest,
                         ::testing::ValuesIn(settings(std::make_shared<rocksdb::Factory>())));
INSTANTIATE_TEST_SUITE_P(Journal, FullDiskTest,
                         ::testing::ValuesIn(settings(std::make_shared<journal::Factory>())));
INSTANTIATE_TEST_SUITE_P(RocksDb, FullDiskRocksDbTest,
                         ::testing::ValuesIn(settings(std::make_shared<rocksdb::Factory>())));

}  // namespace
}  // namespace parley::full_disk_test
