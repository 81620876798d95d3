// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/rocksdb.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <algorithm>

#include "plugins/store/rocksdb/engine.h"
#include "plugins/store/rocksdb/layout.h"
#include "tests/unit/plugins/store/durable_store_fixture.h"

namespace parley::rocksdb {
namespace {

namespace fs = std::filesystem;

/// The first record of the log, which is synced before the sync mark is created.
constexpr std::uint64_t format_record_size = 37;

class RocksDbTest : public DurableStoreTest<Factory> {
 protected:
  /// A store with `synced` batches synced one by one and `pending` only appended, closed.
  /// The sync mark is stale.
  void fill(std::size_t synced, std::size_t pending) {
    auto store = open(directory_).value();
    ASSERT_TRUE(store->recover(instance).ok());
    std::size_t next = 1;
    for (std::size_t i = 0; i < synced; ++i) {
      ASSERT_TRUE(append_next(*store, next).ok());
      ASSERT_TRUE(store->sync().ok());
    }
    synced_size_ = fs::file_size(log_of(directory_));
    for (std::size_t i = 0; i < pending; ++i) ASSERT_TRUE(append_next(*store, next).ok());
    store.reset();
    make_mark_stale(directory_, current_format);
  }

  static fs::path log_of(const fs::path& directory) {
    fs::path newest;
    for (const auto& entry : fs::directory_iterator{directory}) {
      if (entry.path().extension() == ".log") newest = std::max(newest, entry.path());
    }
    return newest;
  }
};

TEST_F(RocksDbTest, ATruncatedTailLeavesWholeBatches) {
  fill(10, 0);
  std::size_t kept_before = intact_prefix(image());
  EXPECT_EQ(kept_before, 10u);
  const std::uint64_t size = fs::file_size(log_of(directory_));
  for (std::uint64_t cut = 1; cut < size - format_record_size; cut += 173) {
    const fs::path copy = image();
    fs::resize_file(log_of(copy), size - cut);
    const std::size_t kept = intact_prefix(copy);
    EXPECT_LE(kept, kept_before);
    kept_before = kept;
  }
  EXPECT_LE(kept_before, 1u);
}

// Goal: a last write of which only the beginning arrived leaves zeros, and no other bytes.
TEST_F(RocksDbTest, AZeroedTailIsCutAndAGarbledOneIsDamage) {
  fill(10, 0);
  const std::uint64_t size = fs::file_size(log_of(directory_));
  for (const std::uint64_t tail : {1u, 7u, 50u, 300u}) {
    const fs::path zeroed = image();
    overwrite(log_of(zeroed), size - tail, std::string(tail + 4'096, '\0'));
    EXPECT_GE(intact_prefix(zeroed), 8u);
    const fs::path garbled = image();
    overwrite(log_of(garbled), size - tail, std::string(tail + 4'096, 'x'));
    expect_refused(garbled, log_of(garbled), "may have been synced");
  }
}

TEST_F(RocksDbTest, DamageBeforeSyncedDataIsAnErrorThatNamesTheFile) {
  fill(10, 0);
  for (const std::uint64_t offset : {4u, 5u, 60u, 400u, 900u}) {
    const fs::path copy = image();
    const fs::path log = log_of(copy);
    flip_byte(log, offset);
    expect_refused(copy, log, "before data that was synced");
  }
}

// Goal: pages of one unsynced write may reach the disk in any order.
TEST_F(RocksDbTest, DamageAmongWhatWasNeverSyncedIsCut) {
  fill(5, 10);
  const std::uint64_t size = fs::file_size(log_of(directory_));
  ASSERT_GT(size, synced_size_);
  for (std::uint64_t offset = synced_size_; offset < size; offset += 433) {
    const fs::path copy = image();
    overwrite(log_of(copy), offset, std::string(1'024 - offset % 512, '\0'));
    const std::size_t kept = intact_prefix(copy);
    EXPECT_GE(kept, 5u);
    EXPECT_LT(kept, 15u);
    EXPECT_EQ(intact_prefix(copy), kept);  // And stays so.
  }
}

// Goal: a log file ends at a sync, many times over, and no record falls between two.
TEST_F(RocksDbTest, SegmentsComeAndGoAndLoseNothing) {
  std::size_t next = 1;
  auto store = open(directory_, 64 << 10).value();
  ASSERT_TRUE(store->recover(instance).ok());
  for (int i = 0; i < 2'000; ++i) {
    ASSERT_TRUE(append_next(*store, next).ok());
    if (i % 19 == 0) {
      ASSERT_TRUE(store->sync().ok());
    }
  }
  ASSERT_TRUE(store->sync().ok());
  store.reset();
  EXPECT_EQ(intact_prefix(directory_), 2'000u);
}

TEST_F(RocksDbTest, TheDirectoryHasOneUser) {
  expect_one_user();
}
TEST_F(RocksDbTest, ADirectoryThatCannotBeWrittenIsAnError) {
  expect_unusable_directories_refused();
}

/// Runs `use` on the database behind a closed store.
template <class Use>
void with_engine(const fs::path& directory, Use&& use) {
  const Database opened = open_database({}, directory.string(), /*read_only=*/false);
  ASSERT_TRUE(opened.status.ok());
  use(*opened.db);
}

TEST_F(RocksDbTest, AnotherDatabaseIsRefused) {
  with_engine(directory_, [](::rocksdb::DB& db) { ASSERT_TRUE(db.Put({}, "users", "1").ok()); });
  const auto store = open(directory_);
  ASSERT_FALSE(store.ok());
  EXPECT_EQ(store.error().code, ErrorCode::Configuration);
}

TEST_F(RocksDbTest, AnotherFormatIsRefused) {
  fill(1, 0);
  with_engine(directory_, [](::rocksdb::DB& db) {
    ASSERT_TRUE(db.Put({}, format_key, "parley store 3").ok());
  });
  const auto store = open(directory_);
  ASSERT_FALSE(store.ok());
  EXPECT_EQ(store.error().code, ErrorCode::Configuration);
  EXPECT_NE(store.error().message.find("'parley store 3'"), std::string::npos);
}

TEST_F(RocksDbTest, AMissingRecordIsAnError) {
  fill(5, 0);
  with_engine(directory_, [](::rocksdb::DB& db) {
    ASSERT_TRUE(db.Delete({}, key_of(instance, Part::Record, 3)).ok());
  });
  expect_refused(directory_, directory_, "expected record 3, found 4");
}

TEST_F(RocksDbTest, ARecordInTheWrongPlaceIsAnError) {
  fill(5, 0);
  with_engine(directory_, [](::rocksdb::DB& db) {
    std::string value;
    ASSERT_TRUE(db.Get({}, key_of(instance, Part::Record, 4), &value).ok());
    ASSERT_TRUE(db.Put({}, key_of(instance, Part::Record, 3), value).ok());
  });
  expect_refused(directory_, directory_, "damaged");
}

TEST_F(RocksDbTest, AMissingLastRecordIsAnError) {
  fill(5, 0);
  with_engine(directory_, [](::rocksdb::DB& db) {
    ASSERT_TRUE(db.Delete({}, key_of(instance, Part::Record, 5)).ok());
  });
  expect_refused(directory_, directory_, "differ from their summary");
}

// Goal: RocksDB skips a zeroed block, and must not keep the unsynced batches after it.
TEST_F(RocksDbTest, UnsyncedBatchesAfterAnUnwrittenBlockAreDropped) {
  fill(5, 300);
  overwrite(log_of(directory_), synced_size_, std::string(32'768 - synced_size_, '\0'));
  EXPECT_EQ(intact_prefix(directory_), 5u);
}

TEST_F(RocksDbTest, AfterAFailedWriteEveryCallFails) {
  expect_failure_is_final();
}

}  // namespace
}  // namespace parley::rocksdb
