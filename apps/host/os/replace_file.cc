// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/replace_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "apps/host/os/durable_file.h"

namespace parley {
namespace {

Error unwritable(const std::filesystem::path& path) {
  return {ErrorCode::Io, path.string() + ": cannot write: " + std::strerror(errno)};
}

}  // namespace

Status replace_file(const std::filesystem::path& path, ByteView content) {
  const std::filesystem::path aside = path.string() + ".new";
  const int fd = ::open(aside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (fd < 0) return unwritable(aside);
  const bool written =
      ::write(fd, content.data(), content.size()) == static_cast<ssize_t>(content.size());
  Status committed = written ? commit_file(fd, aside, path) : unwritable(aside);
  ::close(fd);
  return committed;
}

Status sync_directory(const std::filesystem::path& directory) {
  const char* name = directory.empty() ? "." : directory.c_str();
  const int folder = ::open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return unwritable(directory);
  const bool synced = ::fsync(folder) == 0;
  ::close(folder);
  if (!synced) return unwritable(directory);
  return {};
}

Status make_directory_durably(const std::filesystem::path& directory) {
  std::error_code error;
  if (directory.empty() || std::filesystem::is_directory(directory, error)) return {};
  if (Status made = make_directory_durably(directory.parent_path()); !made) return made;
  std::filesystem::create_directory(directory, error);
  if (error) {
    return Error{ErrorCode::Io, directory.string() + ": cannot create: " + error.message()};
  }
  return sync_directory(directory.parent_path());
}

}  // namespace parley
