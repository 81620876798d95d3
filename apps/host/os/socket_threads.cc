// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/socket_threads.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "apps/host/os/socket.h"
#include "apps/host/os/socket_thread.h"
#include "core/base/assert.h"

namespace parley {
namespace {

/// The node's side of a socket whose system calls another thread makes.
class ThreadedSocket final : public ClientSocket, private SocketThread::Listener {
 public:
  ThreadedSocket(std::shared_ptr<SocketThread> thread, int fd, Tasks tasks)
      : thread_(std::move(thread)),
        channel_(thread_->open(fd, *this)),
        state_(tasks.state),
        tasks_(std::make_shared<const Tasks>(std::move(tasks))) {}
  ~ThreadedSocket() override { thread_->close(channel_); }
  ThreadedSocket(const ThreadedSocket&) = delete;
  ThreadedSocket& operator=(const ThreadedSocket&) = delete;

  int fd() const override { return channel_.fd; }

  void await_readable(ReadRoom room) override {
    PARLEY_ASSERT(room.assured > 0 && room.assured <= room.wanted);
    awaits_readable_ = true;
    if (!input_.empty() || end_) return wake_next_turn();
    channel_.assured_read.store(room.assured, std::memory_order_relaxed);
    if (!std::exchange(is_reading_, true)) thread_->read(channel_, room.wanted);
  }

  std::ptrdiff_t read(std::span<std::uint8_t> room) override {
    if (input_.empty()) return end_.value_or(-1);
    const std::size_t size = std::min(room.size(), input_.size());
    std::memcpy(room.data(), input_.data(), size);
    input_.erase(0, size);
    if (input_.empty()) clear_and_free(input_);
    return static_cast<std::ptrdiff_t>(size);
  }

  std::size_t received_bytes() const override { return input_.size(); }
  /// The kernel is asked first, because the thread sets its flag before it takes the bytes.
  bool has_input() const override {
    return !input_.empty() || has_queued_input(fd()) || channel_.has_taken_input;
  }

  void send(std::string& bytes, bool is_urgent) override {
    // The thread is not writing while it holds no bytes.
    if (is_urgent && unsent_bytes() == 0) {
      const std::ptrdiff_t done = write_some(fd(), view_of(bytes));
      bytes.erase(0, static_cast<std::size_t>(std::max(done, {})));
      if (bytes.empty()) return clear_and_free(bytes);
    }
    handed_ += bytes.size();
    thread_->send(channel_, bytes);
  }

  Flow flush() override {
    is_full_ = unsent_bytes() > idle_buffer_bytes_max;
    if (has_failed_) return Flow::Failed;
    return is_full_ ? Flow::Full : Flow::Open;
  }

  bool is_full() const override { return is_full_; }
  std::size_t unsent_bytes() const override {
    return handed_ - channel_.released.load(std::memory_order_acquire);
  }

  void await_writable() override {
    if (std::exchange(awaits_writable_, true)) return;
    if (unsent_bytes() == 0 || has_failed_) return wake_next_turn();
    thread_->await_progress(channel_);
  }

  void end_sending() override { thread_->end_sending(channel_); }

 private:
  void wake_next_turn() {
    if (!std::exchange(is_woken_, true)) thread_->wake_next_turn(channel_);
  }

  void on_received(std::ptrdiff_t result, std::string_view bytes) override {
    is_reading_ = false;
    input_ = bytes;
    if (result <= 0) end_ = result;
    if (std::exchange(awaits_readable_, false)) run(&Tasks::on_readable);
  }

  void prefetch() const override {
    constexpr std::size_t cache_line_bytes = 64;
    __builtin_prefetch(&input_);
    __builtin_prefetch(tasks_.get());
    for (std::size_t at = 0; at < state_.size(); at += cache_line_bytes)
      __builtin_prefetch(&state_[at]);
  }

  void on_next_turn() override {
    is_woken_ = false;
    const bool is_readable = awaits_readable_ && (!input_.empty() || end_);
    const bool is_writable = awaits_writable_ && (unsent_bytes() == 0 || has_failed_);
    // A task may destroy this socket, so the other one gets a turn of its own.
    if (is_readable && is_writable) wake_next_turn();
    if (is_readable) {
      awaits_readable_ = false;
      return run(&Tasks::on_readable);
    }
    if (is_writable) return on_progress();
    if (awaits_writable_) thread_->await_progress(channel_);
  }

  void on_progress() override {
    if (std::exchange(awaits_writable_, false)) run(&Tasks::on_writable);
  }

  void on_write_failed() override {
    has_failed_ = true;
    awaits_writable_ = false;
    run(&Tasks::on_writable);
  }

  void run(Task Tasks::*task) const {
    // The task may destroy this socket.
    const std::shared_ptr<const Tasks> tasks = tasks_;
    ((*tasks).*task)();
  }

  std::shared_ptr<SocketThread> thread_;
  SocketThread::Channel& channel_;
  std::span<const std::byte> state_;
  std::shared_ptr<const Tasks> tasks_;
  std::string input_;
  std::optional<std::ptrdiff_t> end_;  ///< What the last read returned, if nothing follows.
  std::uint64_t handed_ = 0;           ///< To the thread, for sending.
  bool is_reading_ = false;
  bool is_woken_ = false;
  bool awaits_readable_ = false;
  bool awaits_writable_ = false;
  bool is_full_ = false;
  bool has_failed_ = false;
};

}  // namespace

std::unique_ptr<ClientSocket> SocketThreads::open(int fd, ClientSocket::Tasks tasks) {
  if (threads_.empty()) return std::make_unique<DirectSocket>(loop_, fd, std::move(tasks));
  std::shared_ptr<SocketThread>& thread =
      *std::ranges::min_element(threads_, {}, [](const std::shared_ptr<SocketThread>& each) {
        return each == nullptr ? 0 : each->sockets_count();
      });
  if (thread == nullptr) {
    thread = std::make_shared<SocketThread>(
        loop_, [spare = spare_, count = threads_.size()] { return spare() / count; });
  }
  return std::make_unique<ThreadedSocket>(thread, fd, std::move(tasks));
}

}  // namespace parley
