// SPDX-License-Identifier: Apache-2.0
//
// The floor: the I/O of a replicated write, and nothing else. The leader forwards the SET commands
// that have arrived, writes and syncs them, and replies once one follower has done the same. There
// is no state, checksum, authentication, election or recovery.
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>

#include <algorithm>
#include <map>

#include "tests/bench/kv/loopback.h"
#include "tests/bench/kv/servers.h"

namespace parley::bench {
namespace {

/// Overwrites one file in a circle, so that a sync has no metadata to write.
class FloorLog {
 public:
  explicit FloorLog(const std::string& path)
      : fd_(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) {
    // One large write would get large pages in the page cache, which make each sync slower.
    const std::string page(4096, '\0');
    while (offset_ < capacity && write(page)) {
    }
  }

  bool commit(std::string_view bytes) { return write(bytes) && ::fdatasync(fd_) == 0; }

 private:
  static constexpr off_t capacity = 16 << 20;

  bool write(std::string_view bytes) {
    if (offset_ + std::ssize(bytes) > capacity) offset_ = 0;
    const ssize_t written = ::pwrite(fd_, bytes.data(), bytes.size(), offset_);
    offset_ += written;
    return written == std::ssize(bytes);
  }

  int fd_;
  off_t offset_ = 0;
};

/// Acknowledges each sync with the number of bytes that are durable.
void follow_floor(FloorLog& log, int leader) {
  std::uint64_t durable = 0;
  for (std::string bytes; receive_some(leader, bytes) && log.commit(bytes); bytes.clear()) {
    durable += bytes.size();
    send_all(leader, {reinterpret_cast<const char*>(&durable), sizeof(durable)});
  }
}

class FloorLeader {
 public:
  FloorLeader(int listener, const std::vector<std::string>& followers) : listener_(listener) {
    watch(listener);
    for (const std::string& address : followers) {
      int fd = open_socket(address, SocketEnd::Connect);
      for (; fd < 0; fd = open_socket(address, SocketEnd::Connect)) ::poll(nullptr, 0, 10);
      followers_.push_back({fd, POLLIN, 0});
    }
  }

  bool serve_batch(FloorLog& log) {
    batch_.clear();
    waiting_.clear();
    epoll_event events[256];
    const int count = ::epoll_wait(epoll_, events, std::size(events), -1);
    for (int i = 0; i < count; ++i) read(events[i].data.fd);
    if (batch_.empty()) return true;
    for (const pollfd& follower : followers_) send_all(follower.fd, batch_);
    sent_ += batch_.size();
    if (!log.commit(batch_) || !await_follower()) return false;
    for (const int client : waiting_) {
      std::string replies;
      for (auto& lines = lines_[client]; lines >= lines_per_set; lines -= lines_per_set) {
        replies += "+OK\r\n";
      }
      send_all(client, replies);
    }
    return true;
  }

 private:
  /// The keys and values of the load contain no line feed.
  static constexpr std::ptrdiff_t lines_per_set = 7;

  void watch(int fd) const {
    epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
    ::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  }

  void read(int fd) {
    if (fd == listener_) return watch(::accept(fd, nullptr, nullptr));
    const std::ptrdiff_t before = std::ssize(batch_);
    if (receive_some(fd, batch_)) {
      lines_[fd] += std::count(batch_.begin() + before, batch_.end(), '\n');
      waiting_.push_back(fd);
    } else {
      lines_.erase(fd);
      ::close(fd);
    }
  }

  bool await_follower() {
    for (bool acknowledged = false; !acknowledged;) {
      if (::poll(followers_.data(), followers_.size(), -1) < 0) return false;
      for (const pollfd& follower : followers_) {
        if (follower.revents == 0) continue;
        std::uint64_t durable[64];
        const ssize_t size = ::recv(follower.fd, durable, sizeof(durable), 0);
        if (size <= 0 || size % 8 != 0) return false;
        acknowledged = acknowledged || durable[size / 8 - 1] == sent_;
      }
    }
    return true;
  }

  int listener_;
  int epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  std::vector<pollfd> followers_;
  std::map<int, std::ptrdiff_t> lines_;  ///< Received and not answered, by client.
  std::string batch_;
  std::vector<int> waiting_;
  std::uint64_t sent_ = 0;
};

}  // namespace

void serve_floor(const std::string& log, const std::string& address,
                 const std::vector<std::string>& followers) {
  FloorLog file{log};
  const int listener = open_socket(address, SocketEnd::Listen);
  if (listener < 0) return;
  if (followers.empty()) return follow_floor(file, ::accept(listener, nullptr, nullptr));
  for (FloorLeader leader{listener, followers}; leader.serve_batch(file);) {
  }
}

}  // namespace parley::bench
