// SPDX-License-Identifier: Apache-2.0
//
// A killed process loses nothing that it has written, so no test with SIGKILL notices a store that
// forgets to sync. This file therefore replaces fsync and fdatasync in the test program, and
// rebuilds a store's directory from only those bytes that were synced.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <sstream>

#include "core/api/marking_store.h"
#include "plugins/store/journal/journal.h"
#include "plugins/store/rocksdb/rocksdb.h"
#include "tests/unit/plugins/store/durable_store_fixture.h"

namespace parley::power_failure_test {

std::string contents_of(const std::filesystem::path& path) {
  std::ostringstream contents;
  contents << std::ifstream{path}.rdbuf();
  return contents.str();
}

/// While it exists, it keeps the contents that each file had at its latest sync.
class SyncedFiles {
 public:
  SyncedFiles() { set_active(this); }
  ~SyncedFiles() { set_active(nullptr); }
  SyncedFiles(const SyncedFiles&) = delete;
  SyncedFiles& operator=(const SyncedFiles&) = delete;

  /// RocksDB also syncs from threads of its own.
  static void on_sync(int descriptor) {
    const std::scoped_lock lock{mutex_};
    struct stat file {};
    if (active_ == nullptr || ::fstat(descriptor, &file) != 0 || !S_ISREG(file.st_mode)) return;
    active_->by_inode_[file.st_ino] = contents_of("/proc/self/fd/" + std::to_string(descriptor));
  }

  std::string synced_contents(const std::filesystem::path& path) {
    const std::scoped_lock lock{mutex_};
    return by_inode_[inode_of(path)];
  }

  /// Writes what a power failure may leave of a directory. A file that was never synced is empty.
  void write_survivors(const std::filesystem::path& directory, const std::filesystem::path& copy) {
    const std::scoped_lock lock{mutex_};
    std::filesystem::create_directory(copy);
    for (const auto& entry : std::filesystem::directory_iterator{directory}) {
      struct stat file {};
      if (::stat(entry.path().c_str(), &file) != 0 || !S_ISREG(file.st_mode)) continue;
      std::ofstream{copy / entry.path().filename()} << by_inode_[file.st_ino];
    }
  }

 private:
  static ino_t inode_of(const std::filesystem::path& path) {
    struct stat file {};
    EXPECT_EQ(::stat(path.c_str(), &file), 0) << path;
    return file.st_ino;
  }
  static void set_active(SyncedFiles* files) {
    const std::scoped_lock lock{mutex_};
    active_ = files;
  }

  static inline std::mutex mutex_;
  static inline SyncedFiles* active_ = nullptr;
  std::map<ino_t, std::string> by_inode_;
};

template <class Factory>
class PowerFailureTest : public DurableStoreTest<Factory> {};

using Factories = ::testing::Types<journal::Factory, rocksdb::Factory>;
TYPED_TEST_SUITE(PowerFailureTest, Factories);

TYPED_TEST(PowerFailureTest, KeepsEveryRecordForWhichSyncHasReturned) {
  SyncedFiles synced;
  const auto store = this->open(this->directory_).value();
  ASSERT_TRUE(store->recover(this->instance).ok());
  const auto records_after_failure = [&] {
    const std::filesystem::path copy = this->scratch_ / std::to_string(this->images_count_++);
    synced.write_survivors(this->directory_, copy);
    return this->intact_prefix(copy);
  };
  for (std::size_t next = 1; next <= 3;) {
    ASSERT_TRUE(this->append_next(*store, next).ok());
    EXPECT_EQ(records_after_failure(), next - 2) << "the failure must lose an unsynced record";
    ASSERT_TRUE(store->sync().ok());
    EXPECT_EQ(records_after_failure(), next - 1);
  }
}

TYPED_TEST(PowerFailureTest, TheMarkIsSyncedOnRequestAndNotByTheCommit) {
  SyncedFiles synced;
  const auto store = this->open(this->directory_).value();
  ASSERT_TRUE(store->recover(this->instance).ok());
  const std::filesystem::path mark = this->directory_ / "synced";
  for (std::size_t next = 1; next <= 2;) {
    ASSERT_TRUE(this->append_next(*store, next).ok() && store->sync().ok());
    EXPECT_NE(synced.synced_contents(mark), contents_of(mark));
    dynamic_cast<MarkingStore&>(*store).sync_mark();
    const std::filesystem::path copy = this->scratch_ / std::to_string(next);
    synced.write_survivors(this->directory_, copy);
    // Beyond a stale mark, these zeros would pass for an interrupted write.
    const std::vector<std::filesystem::path> files = disk::list_files(copy).value();
    for (const std::filesystem::path& file : files) {
      const std::size_t at = contents_of(file).find(text_of(this->record(next - 1)));
      if (at != std::string::npos) this->overwrite(file, at, std::string(1'024, '\0'));
    }
    const Config config{{{"segment_size", std::int64_t{8} << 20}}};
    EXPECT_EQ(TypeParam{}.inspect(copy, config)->condition, StoreReport::Condition::Damaged);
  }
}

using SyncMarkTest = DurableStoreTest<journal::Factory>;

TEST_F(SyncMarkTest, AMarkNeverHasTwoUnsyncedSlots) {
  SyncedFiles synced;
  const std::filesystem::path path = directory_ / "synced";
  disk::SyncMarkFile file;
  ASSERT_TRUE(file.open(directory_, 1, {}).ok());
  disk::SyncMark mark;
  const auto write = [&] {
    ++mark.synced;
    EXPECT_TRUE(file.write(mark).ok());
    StoreReport report;
    EXPECT_EQ(disk::read_sync_mark(directory_, 1, report).value().value().synced, mark.synced);
    const std::string now = contents_of(path);
    const std::string durable = synced.synced_contents(path);
    EXPECT_TRUE(now.starts_with(durable.substr(0, 512)) || now.ends_with(durable.substr(512)));
  };
  for (int writes = 1; writes <= 4; ++writes) {
    for (int i = 0; i < writes; ++i) write();
    file.sync();
    EXPECT_EQ(synced.synced_contents(path), contents_of(path));
  }
}

}  // namespace parley::power_failure_test

// These are exported, so that RocksDB's shared library calls them too. The parameters have other
// names in the C library's header, which only that library may use.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" __attribute__((visibility("default"))) int fsync(int descriptor) {
  parley::power_failure_test::SyncedFiles::on_sync(descriptor);
  return static_cast<int>(::syscall(SYS_fsync, descriptor));
}

extern "C" __attribute__((visibility("default"))) int fdatasync(int descriptor) {
  parley::power_failure_test::SyncedFiles::on_sync(descriptor);
  return static_cast<int>(::syscall(SYS_fdatasync, descriptor));
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
