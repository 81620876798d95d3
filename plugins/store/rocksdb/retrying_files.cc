// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/retrying_files.h"

namespace parley::rocksdb {
namespace {

class AllocatingFile final : public engine::FSWritableFileOwnerWrapper {
 public:
  /// Each allocation takes `ahead` more bytes than the write needs.
  AllocatingFile(std::unique_ptr<engine::FSWritableFile> file, RetryingFiles& files,
                 std::uint64_t ahead)
      : FSWritableFileOwnerWrapper(std::move(file)), files_(files), ahead_(ahead) {}

  engine::IOStatus Append(const engine::Slice& data, const engine::IOOptions& options,
                          engine::IODebugContext* debug) override {
    size_ += data.size();
    if (size_ > allocated_) {
      const std::uint64_t bytes = size_ + ahead_ - allocated_;
      // If this fails, as on a file system without fallocate, the write itself decides.
      files_.attempt(bytes, [&] { return target()->Allocate(allocated_, bytes, options, debug); })
          .PermitUncheckedError();
      allocated_ += bytes;
    }
    return target()->Append(data, options, debug);
  }
  engine::IOStatus Append(const engine::Slice& data, const engine::IOOptions& options,
                          const engine::DataVerificationInfo&,
                          engine::IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  /// RocksDB would allocate tens of megabytes for each file.
  void PrepareWrite(std::size_t, std::size_t, const engine::IOOptions&,
                    engine::IODebugContext*) override {}

 private:
  RetryingFiles& files_;
  std::uint64_t ahead_;
  std::uint64_t size_ = 0;
  std::uint64_t allocated_ = 0;
};

}  // namespace

void RetryingFiles::set_retry(const disk::Retry& retry) {
  const std::lock_guard lock{mutex_};
  retry_ = retry;
}

engine::IOStatus RetryingFiles::attempt(std::uint64_t bytes,
                                        const std::function<engine::IOStatus()>& call) {
  for (;;) {
    engine::IOStatus status = call();
    if (status.ok()) return status;
    const std::string text = status.ToString();
    const bool lacks_space = status.IsNoSpace() || text.ends_with("Disk quota exceeded");
    if (!lacks_space && !text.contains("Too many open files")) return status;
    std::unique_lock lock{mutex_};
    const disk::Retry retry = retry_;
    lock.unlock();
    if (!retry || !retry(lacks_space ? bytes : 0)) return status;
  }
}

engine::IOStatus RetryingFiles::NewWritableFile(const std::string& path,
                                                const engine::FileOptions& options,
                                                std::unique_ptr<engine::FSWritableFile>* file,
                                                engine::IODebugContext* debug) {
  constexpr std::uint64_t log_ahead = std::uint64_t{32} << 10;
  engine::IOStatus status =
      attempt(1, [&] { return target()->NewWritableFile(path, options, file, debug); });
  if (status.ok()) {
    *file = std::make_unique<AllocatingFile>(std::move(*file), *this,
                                             path.ends_with(".log") ? log_ahead : 0);
  }
  return status;
}

engine::IOStatus RetryingFiles::NewRandomAccessFile(
    const std::string& path, const engine::FileOptions& options,
    std::unique_ptr<engine::FSRandomAccessFile>* file, engine::IODebugContext* debug) {
  return attempt(1, [&] { return target()->NewRandomAccessFile(path, options, file, debug); });
}

}  // namespace parley::rocksdb
