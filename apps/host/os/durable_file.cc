// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/durable_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace parley {
namespace {

Error failed_output(const std::filesystem::path& path) {
  const std::string cause = std::strerror(errno);
  return {ErrorCode::Io, path.string() + ": cannot be written: " + cause};
}

/// A directory that may not be read cannot be opened, and some file systems cannot sync one. The
/// whole file system is synced then.
Status sync_name_of(int fd, const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::canonical(path, error).parent_path();
  const int opened = error ? -1 : ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  bool is_synced = opened >= 0 && ::fsync(opened) == 0;
  if (!is_synced && (opened < 0 || errno == EINVAL)) is_synced = ::syncfs(fd) == 0;
  Status status = is_synced ? Status{} : failed_output(path);
  if (opened >= 0) ::close(opened);
  return status;
}

}  // namespace

Status commit_file(int fd, const std::filesystem::path& aside, const std::filesystem::path& path) {
  struct stat facts {};
  if (::fstat(fd, &facts) != 0) return failed_output(path);
  if (::fsync(fd) != 0 && errno != EINVAL) return failed_output(path);
  if (!aside.empty() && ::rename(aside.c_str(), path.c_str()) != 0) return failed_output(path);
  return S_ISREG(facts.st_mode) ? sync_name_of(fd, path) : Status{};
}

Status commit_file(const std::filesystem::path& aside, const std::filesystem::path& path) {
  const int fd = ::open(aside.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return failed_output(path);
  Status committed = commit_file(fd, aside, path);
  ::close(fd);
  return committed;
}

Status write_output_file(const std::filesystem::path& path, std::string_view content) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  if (fd < 0) return failed_output(path);
  Status status;
  while (status && !content.empty()) {
    const ssize_t size = ::write(fd, content.data(), content.size());
    if (size >= 0) content.remove_prefix(static_cast<std::size_t>(size));
    if (size < 0 && errno != EINTR) status = failed_output(path);
  }
  if (status) status = commit_file(fd, {}, path);
  ::close(fd);
  return status;
}

}  // namespace parley
