// SPDX-License-Identifier: Apache-2.0
//
// The file system as RocksDB sees it. RocksDB cannot go on after a failed write, and also writes on
// its own threads. This layer allocates the blocks before each write, and repeats an allocation or
// an open that fails for lack of space or descriptors.
#pragma once

#include <rocksdb/file_system.h>

#include <mutex>

#include "plugins/store/disk/shortage.h"
#include "plugins/store/rocksdb/engine.h"

namespace parley::rocksdb {

class RetryingFiles final : public engine::FileSystemWrapper {
 public:
  RetryingFiles() : FileSystemWrapper(engine_environment().GetFileSystem()) {}

  void set_retry(const disk::Retry& retry);
  /// Runs `call`, which takes `bytes` of space, until it succeeds or is not to be repeated.
  engine::IOStatus attempt(std::uint64_t bytes, const std::function<engine::IOStatus()>& call);

  const char* Name() const override { return "parley.retrying_files"; }
  engine::IOStatus NewWritableFile(const std::string& path, const engine::FileOptions& options,
                                   std::unique_ptr<engine::FSWritableFile>* file,
                                   engine::IODebugContext* debug) override;
  engine::IOStatus NewRandomAccessFile(const std::string& path, const engine::FileOptions& options,
                                       std::unique_ptr<engine::FSRandomAccessFile>* file,
                                       engine::IODebugContext* debug) override;

 private:
  std::mutex mutex_;
  disk::Retry retry_;
};

}  // namespace parley::rocksdb
