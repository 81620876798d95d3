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

#include "plugins/store/journal/journal.h"
#include "plugins/store/rocksdb/rocksdb.h"
#include "tests/unit/plugins/store/durable_store_fixture.h"

namespace parley::power_failure_test {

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
    std::ostringstream contents;
    contents << std::ifstream{"/proc/self/fd/" + std::to_string(descriptor)}.rdbuf();
    active_->by_inode_[file.st_ino] = contents.str();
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
