// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/local_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>
#include <mutex>

#include "apps/host/keys/sha256_stream.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/os/incremental_sync.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/storage/disk_reserve.h"

namespace parley {
namespace {

Status status_of_call(const std::error_code& error) {
  return error ? Error{ErrorCode::Io, error.message()} : Status{};
}

class LocalOutput final : public FileOutput {
 public:
  explicit LocalOutput(const std::string& path)
      : path_(path),
        aside_(path + ".tmp"),
        fd_(::open(aside_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)) {
    check(fd_ >= 0);
  }
  ~LocalOutput() override {
    if (fd_ < 0) return;
    ::unlink(aside_.c_str());
    ::close(fd_);
  }
  LocalOutput(const LocalOutput&) = delete;
  LocalOutput& operator=(const LocalOutput&) = delete;

  Status append(ByteView bytes) override {
    for (ByteView rest = bytes; status_ && !rest.empty();) {
      const ssize_t size = ::write(fd_, rest.data(), rest.size());
      check(size >= 0 || errno == EINTR);
      if (size > 0) rest = rest.subspan(static_cast<std::size_t>(size));
    }
    if (status_) check(sync_.on_written(fd_, bytes.size()));
    return status_;
  }

  Status commit() override { return status_ ? commit_file(fd_, aside_, path_) : status_; }

 private:
  void check(bool succeeded) {
    if (succeeded) return;
    const std::string cause = std::strerror(errno);
    status_ = Error{ErrorCode::Io, path_.string() + ": cannot be written: " + cause};
  }

  std::filesystem::path path_;
  std::string aside_;
  Status status_;
  IncrementalSync sync_;
  int fd_;
};

class Sha256Checksum final : public FileChecksum {
 public:
  void add(ByteView bytes) override { hash_.add(bytes); }
  Digest finish() override { return hash_.finish(); }

 private:
  Sha256Stream hash_;
};

class LocalFiles final : public FileSystem {
 public:
  Facts inspect(const std::string& path) override {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0)
      return {errno == ENOENT || errno == ENOTDIR ? Kind::Missing : Kind::Unknown};
    const Duration written_at = found.st_mtim.tv_sec * 1s + Duration{found.st_mtim.tv_nsec};
    return {S_ISDIR(found.st_mode) ? Kind::Directory : Kind::File,
            std::chrono::system_clock::now().time_since_epoch() - written_at};
  }

  Result<FileInput> open(const std::string& path) override {
    std::error_code error;
    const std::uint64_t length = std::filesystem::file_size(path, error);
    if (error) return status_of_call(error).error();
    const auto stream = std::make_shared<std::ifstream>(path, std::ios::binary);
    if (!stream->is_open()) return Error{ErrorCode::Io, std::strerror(errno)};
    return FileInput{length, [stream](std::uint64_t offset, std::size_t size) -> Result<Bytes> {
                       std::string part(size, '\0');
                       stream->seekg(static_cast<std::streamoff>(offset));
                       stream->read(part.data(), static_cast<std::streamsize>(size));
                       if (!*stream) return Error{ErrorCode::Io, "cannot be read to its end"};
                       return to_bytes(view_of(part));
                     }};
  }

  Result<std::vector<std::string>> list(const std::string& path) override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator at{path, error}, end; !error && at != end;
         at.increment(error)) {
      names.push_back(at->path().filename());
    }
    if (!error || error == std::errc::not_a_directory ||
        error == std::errc::no_such_file_or_directory)
      return names;
    return status_of_call(error).error();
  }

  Status replace(const std::string& path, ByteView content) override {
    Status status = replace_file(path, content);
    // Another thread may make room first, so a last attempt follows even if this one makes none.
    for (bool retries = true; !status && retries; status = replace_file(path, content))
      retries = DiskReserve::make_room_for(path, content.size());
    return status;
  }
  std::unique_ptr<FileOutput> create(const std::string& path) override {
    return std::make_unique<LocalOutput>(path);
  }
  Status make_directory(const std::string& path) override { return make_directory_durably(path); }

  Status rename(const std::string& from, const std::string& to) override {
    std::error_code error;
    std::filesystem::rename(from, to, error);
    return status_of_call(error);
  }

  Status remove(const std::string& path) override {
    std::error_code error;
    std::filesystem::remove(path, error);
    return status_of_call(error);
  }

  std::optional<Space> shared_space(const std::string& path, const std::string& other) override {
    struct stat one {};
    struct stat two {};
    if (::stat(path.c_str(), &one) != 0 || ::stat(other.c_str(), &two) != 0 ||
        one.st_dev != two.st_dev)
      return std::nullopt;
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(path, error);
    return error ? std::nullopt : std::optional{Space{space.capacity, space.available}};
  }

  std::unique_ptr<FileChecksum> make_checksum() override {
    return std::make_unique<Sha256Checksum>();
  }

  void with_known_content(const std::string& path, const KnownContentUser& work) override {
    std::error_code ignored;
    const std::string name = std::filesystem::absolute(path, ignored).lexically_normal();
    std::unique_lock all{mutex_};
    Known& known = known_[name.empty() ? path : name];
    all.unlock();  // One node's hung disk must not hold up the others.
    const std::lock_guard turn{known.mutex};
    work(known.content);
  }

 private:
  struct Known {
    std::mutex mutex;
    std::optional<std::string> content;
  };

  std::mutex mutex_;
  std::map<std::string, Known> known_;
};

}  // namespace

FilePath local_file(const std::filesystem::path& path) {
  // It is never destroyed, because a thread that hangs on its disk may outlive `main`.
  static FileSystem* const files = std::make_unique<LocalFiles>().release();
  return {*files, path};
}

}  // namespace parley
