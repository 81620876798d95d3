// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/export_output.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <utility>

#include "apps/host/os/durable_file.h"

namespace parley {
namespace {

bool is_open_as(const std::string& path, int fd) {
  struct stat named {};
  struct stat opened {};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(fd, &opened) == 0 &&
         named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

bool is_standard_output(const std::string& path) {
  return path == "-" || is_open_as(path, STDOUT_FILENO);
}

}  // namespace

bool is_stream_path(const std::string& path) {
  std::error_code ignored;
  return is_standard_output(path) || path == "/dev/stderr" || path.starts_with("/dev/fd/") ||
         path.starts_with("/proc/self/fd/") || std::filesystem::is_other(path, ignored);
}

std::FILE* report_stream_for(const std::string& path) {
  return is_standard_output(path) ? stderr : stdout;
}

ExportOutput::ExportOutput(std::string path) : path_(std::move(path)) {
  if (!is_stream_path(path_)) {
    open_aside();
    return;
  }
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  fd_ = is_standard_output(path_) ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                                  : ::open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC);
  if (fd_ < 0) fail_with(std::strerror(errno));
  if (fd_ >= 0 && ::isatty(fd_) != 0) fail_with("it is a terminal; redirect the output");
}

void ExportOutput::open_aside() {
  const std::string aside = path_ + ".new";
  fd_ = ::open(aside.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (fd_ < 0) return fail_with(std::strerror(errno));
  const bool is_locked = ::flock(fd_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (is_locked || !is_open_as(aside, fd_)) return fail_with("another export is writing it");
  aside_ = aside;
  if (::ftruncate(fd_, 0) != 0) return fail_with(std::strerror(errno));
  // An export holds all data, like a store. Some file systems have no permissions.
  ::fchmod(fd_, S_IRUSR | S_IWUSR);
}

ExportOutput::~ExportOutput() {
  if (!aside_.empty()) ::unlink(aside_.c_str());
  if (fd_ >= 0) ::close(fd_);
}

void ExportOutput::fail_with(const std::string& cause) {
  if (status_) status_ = Error{ErrorCode::Io, path_ + ": cannot be written: " + cause};
}

void ExportOutput::write(ByteView bytes) {
  while (status_ && !bytes.empty()) {
    const ssize_t size = ::write(fd_, bytes.data(), bytes.size());
    if (size >= 0) {
      bytes = bytes.subspan(static_cast<std::size_t>(size));
      if (!sync_.on_written(fd_, static_cast<std::size_t>(size))) fail_with(std::strerror(errno));
    } else if (errno == EAGAIN || errno == EINTR) {
      pollfd wanted{fd_, POLLOUT, 0};
      ::poll(&wanted, 1, -1);
    } else {
      fail_with(std::strerror(errno));
    }
  }
}

Status ExportOutput::commit() {
  if (!status_) return status_;
  status_ = commit_file(fd_, aside_, path_ == "-" ? "/dev/stdout" : path_);
  // After the rename, another export may have taken the name.
  if (!is_open_as(aside_, fd_)) aside_.clear();
  return status_;
}

}  // namespace parley
