// SPDX-License-Identifier: Apache-2.0
//
// How this store configures and opens RocksDB. Only the store and its tests include it.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <memory>
#include <string>

#include "core/base/bytes.h"

namespace parley::rocksdb {

namespace engine = ::rocksdb;

inline engine::Slice slice(ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline ByteView view(const engine::Slice& bytes) {
  return view_of({bytes.data(), bytes.size()});
}

/// The environment of `engine_options`. It lives as long as the process.
engine::Env& engine_environment();

engine::Options engine_options(std::uint64_t segment_bytes);

/// Whether RocksDB failed because of the machine, and not because of what the files hold.
bool is_about_the_machine(const engine::Status& status);

struct Database {
  engine::Status status;
  std::shared_ptr<engine::WalFilter> filter{};
  std::unique_ptr<engine::DB> db{};  ///< Null unless the status is ok.
};
Database open_database(engine::Options options, const std::string& directory, bool read_only);

/// The engine does not say whether somebody else has the directory; its lock does.
class DirectoryLock {
 public:
  DirectoryLock(engine::Env& env, const std::string& directory) : env_(env) {
    status_ = env_.LockFile(directory + "/LOCK", &lock_);
  }
  ~DirectoryLock() {
    if (status_.ok()) env_.UnlockFile(lock_).PermitUncheckedError();
  }
  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;
  const engine::Status& status() const { return status_; }

 private:
  engine::Env& env_;
  engine::FileLock* lock_ = nullptr;
  engine::Status status_;
};

}  // namespace parley::rocksdb
