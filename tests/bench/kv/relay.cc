// SPDX-License-Identifier: Apache-2.0
//
// Adds a delay to TCP connections on loopback. Unlike netem, it needs no privilege.
#include <poll.h>
#include <sys/prctl.h>

#include <algorithm>
#include <deque>
#include <thread>

#include "tests/bench/kv/load.h"
#include "tests/bench/kv/loopback.h"
#include "tests/bench/kv/servers.h"

namespace parley::bench {
namespace {

void forward_delayed(int from, int to, std::chrono::microseconds delay) {
  std::deque<std::pair<Clock::time_point, std::string>> queue;
  for (pollfd source{from, POLLIN, 0}; source.fd >= 0 || !queue.empty();) {
    timespec timeout{};
    if (!queue.empty()) {
      const std::chrono::nanoseconds left = queue.front().first - Clock::now();
      timeout.tv_nsec = std::clamp<std::int64_t>(left.count(), 0, 999'999'999);
    }
    if (::ppoll(&source, 1, queue.empty() ? nullptr : &timeout, nullptr) > 0 &&
        !receive_some(from, queue.emplace_back(Clock::now() + delay, "").second)) {
      source.fd = -1;
    }
    for (; !queue.empty() && queue.front().first <= Clock::now(); queue.pop_front()) {
      if (!send_all(to, queue.front().second)) source.fd = -1;
    }
  }
  ::shutdown(to, SHUT_RDWR);
}

void relay_connection(int near, const std::string& target, std::chrono::microseconds delay) {
  // The target may still be starting, and the other end already believes that it is connected.
  int far = open_socket(target, SocketEnd::Connect);
  for (int attempt = 0; far < 0 && attempt < 500; ++attempt) {
    ::poll(nullptr, 0, 10);
    far = open_socket(target, SocketEnd::Connect);
  }
  if (far >= 0) {
    std::thread back{forward_delayed, far, near, delay};
    forward_delayed(near, far, delay);
    back.join();
    ::close(far);
  }
  ::close(near);
}

}  // namespace

void serve_relay(const std::string& address, const std::string& target,
                 std::chrono::microseconds delay) {
  ::prctl(PR_SET_TIMERSLACK, 1);
  const int listener = open_socket(address, SocketEnd::Listen);
  while (true) {
    const int near = ::accept(listener, nullptr, nullptr);
    if (near < 0) return;
    std::thread{relay_connection, near, target, delay}.detach();
  }
}

}  // namespace parley::bench
