// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/import_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "apps/parley/objects/interruption.h"

namespace parley {

ImportInput::ImportInput(std::string path)
    : path_(std::move(path)),
      fd_(path_ == "-" || path_ == "/dev/stdin" ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                                : ::open(path_.c_str(), O_RDONLY | O_CLOEXEC)) {
  struct stat found {};
  if (fd_ < 0 || ::fstat(fd_, &found) != 0) fail_with(errno);
  if (S_ISREG(found.st_mode)) start_ = ::lseek(fd_, 0, SEEK_CUR);
}

ImportInput::~ImportInput() {
  if (fd_ >= 0) ::close(fd_);
}

void ImportInput::fail_with(int error) {
  status_ = Error{ErrorCode::Io, path_ + ": cannot be read: " + std::strerror(error)};
}

ByteView ImportInput::peek(std::size_t size) {
  constexpr int interruption_poll_ms = 100;
  buffer_.erase(buffer_.begin(),
                buffer_.begin() + static_cast<std::ptrdiff_t>(std::exchange(taken_, 0)));
  std::size_t have = buffer_.size();
  buffer_.resize(std::max(have, size));
  while (status_ && have < size) {
    if (Interruption::is_pending()) fail_with(EINTR);
    if (pollfd wanted{fd_, POLLIN, 0}; ::poll(&wanted, 1, interruption_poll_ms) <= 0) continue;
    const ssize_t more = ::read(fd_, &buffer_[have], size - have);
    if (more == 0) break;
    if (more > 0) have += static_cast<std::size_t>(more);
    if (more < 0 && errno != EAGAIN && errno != EINTR) fail_with(errno);
  }
  buffer_.resize(have);
  return ByteView{buffer_}.first(std::min(have, size));
}

ByteView ImportInput::read(std::size_t size) {
  const ByteView bytes = peek(size);
  taken_ = bytes.size();
  return bytes;
}

bool ImportInput::rewind() {
  if (start_ < 0 || ::lseek(fd_, start_, SEEK_SET) < 0) return false;
  taken_ = buffer_.size();
  return true;
}

}  // namespace parley
