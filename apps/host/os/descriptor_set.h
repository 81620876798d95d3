// SPDX-License-Identifier: Apache-2.0
//
// The descriptors of an event loop, which Asio waits for as one. Asio makes a system call each time
// that it begins to wait for a descriptor, which would be once per client request. Here a
// descriptor stays registered for reading until it is found readable while no task waits for it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace parley {

class DescriptorSet {
 public:
  /// A non-blocking socket or pipe. Its tasks may close it.
  struct Member : std::enable_shared_from_this<Member> {
    int fd = -1;
    std::function<void()> on_readable;
    std::function<void()> on_writable;
    std::uint32_t awaited = 0;     ///< EPOLLIN and EPOLLOUT.
    std::uint32_t registered = 0;  ///< Includes `awaited`.
  };

  DescriptorSet();
  ~DescriptorSet();
  DescriptorSet(const DescriptorSet&) = delete;
  DescriptorSet& operator=(const DescriptorSet&) = delete;

  /// Readable while a member is ready.
  int fd() const { return epoll_; }
  /// Waits once for EPOLLIN or EPOLLOUT. Returns false if the kernel cannot watch the descriptor,
  /// and the caller must then call `notify` later.
  bool await(Member& member, std::uint32_t event) const;
  /// Runs the member's task if it still waits for the event.
  static void notify(Member& member, std::uint32_t event);
  void close(Member& member) const;
  /// Waits until a member is ready, `wake` is called or the time is over. False in the last case.
  bool poll(std::chrono::milliseconds timeout);
  /// Runs the tasks of the members that `poll` has found ready, until `is_stopped` is set.
  void run_ready(const std::atomic<bool>& is_stopped);
  /// Ends the current or the next poll. Any thread may call it.
  void wake() const;

 private:
  bool set_interest(Member& member, std::uint32_t events) const;

  int epoll_;
  int wake_event_;
  std::vector<std::pair<std::shared_ptr<Member>, std::uint32_t>> ready_;
};

}  // namespace parley
