// SPDX-License-Identifier: Apache-2.0
//
// A directory with a store of one instance's numbered records, and copies of it to
// be hurt.
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <csignal>
#include <fstream>

#include "core/api/store.h"
#include "plugins/store/disk/sync_mark.h"

namespace parley {

/// No file of this process grows beyond a size, for as long as this lives.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(rlim_t bytes) {
    std::signal(SIGXFSZ, SIG_IGN);
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FileSizeLimit() { ::setrlimit(RLIMIT_FSIZE, &before_); }

 private:
  rlimit before_{};
};

/// Leaves the sync mark of a closed store as a power failure may: without any of its syncs.
inline void make_mark_stale(const std::filesystem::path& directory, std::uint64_t format) {
  StoreReport report;
  disk::SyncMark mark = disk::read_sync_mark(directory, format, report).value().value();
  mark.synced = mark.synced_before = mark.file_size = 0;
  mark.boot = disk::current_boot() + 2;
  ASSERT_TRUE(disk::SyncMarkFile{}.open(directory, format, mark).ok());
}

template <class Factory>
class DurableStoreTest : public ::testing::Test {
 protected:
  static constexpr InstanceId instance{1};

  DurableStoreTest() {
    std::string pattern = std::filesystem::temp_directory_path() / "parley_store_XXXXXX";
    EXPECT_NE(::mkdtemp(pattern.data()), nullptr);
    scratch_ = pattern;
    directory_ = scratch_ / "store";
    std::filesystem::create_directory(directory_);
  }
  ~DurableStoreTest() override { std::filesystem::remove_all(scratch_); }

  static Result<std::unique_ptr<Store>> open(const std::filesystem::path& directory,
                                             std::int64_t segment_size = 8 << 20) {
    return Factory{}.open(directory, Config{{{"segment_size", segment_size}}});
  }

  /// The record of that number: sizes vary so that appends cross blocks.
  static Bytes record(std::size_t number) {
    return Bytes(number * 97 % 700, static_cast<std::uint8_t>(number));
  }

  static Status append_next(Store& store, std::size_t& next) {
    const StoreChange change{instance, {Append{SharedBytes{record(next++)}}}};
    return store.append({&change, 1});
  }

  /// How many records the store holds, all of them as written, without gaps.
  static std::size_t intact_prefix(const std::filesystem::path& directory) {
    auto store = open(directory);
    EXPECT_TRUE(store.ok()) << store.error().message;
    if (!store.ok()) return 0;
    const auto recovered = (*store)->recover(instance);
    EXPECT_TRUE(recovered.ok());
    for (std::size_t i = 0; i < recovered->records.size(); ++i) {
      EXPECT_EQ(recovered->records[i].index.value, i + 1);
      EXPECT_EQ(recovered->records[i].bytes, record(i + 1));
    }
    return recovered->records.size();
  }

  /// A copy of the directory, to be hurt.
  std::filesystem::path image() {
    const std::filesystem::path copy = scratch_ / ("image" + std::to_string(images_count_++));
    std::filesystem::copy(directory_, copy, std::filesystem::copy_options::recursive);
    return copy;
  }

  static void overwrite(const std::filesystem::path& file, std::uint64_t offset,
                        const std::string& bytes) {
    std::fstream stream{file, std::ios::in | std::ios::out | std::ios::binary};
    stream.seekp(static_cast<std::streamoff>(offset));
    stream.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  }

  static void flip_byte(const std::filesystem::path& file, std::uint64_t offset) {
    std::ifstream stream{file, std::ios::binary};
    stream.seekg(static_cast<std::streamoff>(offset));
    overwrite(file, offset, std::string(1, static_cast<char>(stream.get() ^ 0x10)));
  }

  /// Damage where something synced lies behind it. Asked twice: a refusal must not
  /// consume the evidence.
  static void expect_refused(const std::filesystem::path& directory,
                             const std::filesystem::path& file, const std::string& words) {
    for (int i = 0; i < 2; ++i) {
      const auto store = open(directory);
      ASSERT_FALSE(store.ok());
      EXPECT_NE(store.error().message.find(file.string()), std::string::npos);
      EXPECT_NE(store.error().message.find(words), std::string::npos) << store.error().message;
    }
  }

  void expect_one_user() const {
    const auto first = open(directory_);
    ASSERT_TRUE(first.ok());
    const auto second = open(directory_);
    ASSERT_FALSE(second.ok());
    EXPECT_NE(second.error().message.find("exclusive use of the directory"), std::string::npos);
    EXPECT_NE(second.error().message.find(directory_.string()), std::string::npos);
  }

  void expect_unusable_directories_refused() const {
    for (const std::filesystem::path& unusable :
         {std::filesystem::path{"/proc/self"}, scratch_ / "missing" / "store"}) {
      const auto store = open(unusable);
      ASSERT_FALSE(store.ok());
      EXPECT_EQ(store.error().code, ErrorCode::Io);
      EXPECT_NE(store.error().message.find(unusable.string()), std::string::npos);
    }
  }

  void expect_failure_is_final() {
    auto store = open(directory_).value();
    ASSERT_TRUE(store->recover(instance).ok());
    std::size_t next = 1;
    ASSERT_TRUE(append_next(*store, next).ok());
    ASSERT_TRUE(store->sync().ok());
    std::string first_message;
    {
      const FileSizeLimit limit{16'384};
      Status status;
      for (int i = 0; i < 1'000 && status.ok(); ++i) {
        status = append_next(*store, next);
        if (status.ok()) status = store->sync();
      }
      ASSERT_FALSE(status.ok());
      EXPECT_EQ(status.error().code, ErrorCode::Io);
      first_message = status.error().message;
    }
    // Also when the disk has room again: what it lost in between nobody knows.
    EXPECT_EQ(append_next(*store, next).error().message, first_message);
    EXPECT_EQ(store->sync().error().message, first_message);
    EXPECT_EQ(store->recover(instance).error().message, first_message);
    store.reset();
    EXPECT_GE(intact_prefix(directory_), 1u);
  }

  std::filesystem::path scratch_;
  std::filesystem::path directory_;
  std::uint64_t synced_size_ = 0;  ///< Of the log file.
  int images_count_ = 0;
};

}  // namespace parley
