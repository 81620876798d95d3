// SPDX-License-Identifier: Apache-2.0
//
// One thread that makes the system calls of client sockets for a node. The two threads exchange
// batches of messages, at most one in each direction for each turn of their loops, so a request
// costs the node's thread neither a system call nor a lock of its own.
//
// The public functions belong to the node's thread. socket_threads.cc has its side of a socket.
#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "apps/host/os/client_socket.h"

namespace parley {

class SocketThread final : public std::enable_shared_from_this<SocketThread> {
 public:
  /// The node's side of a socket. Each function may close that socket.
  class Listener {
   public:
    /// `result` is as read_some returns it. The bytes are valid during the call.
    virtual void on_received(std::ptrdiff_t result, std::string_view bytes) = 0;
    virtual void on_progress() = 0;
    /// One of the other functions will be called soon.
    virtual void prefetch() const = 0;
    virtual void on_next_turn() = 0;
    virtual void on_write_failed() = 0;

   protected:
    ~Listener() = default;
  };

  /// What the threads know of one socket. It lives until the thread has confirmed the closing.
  class Channel {
   public:
    explicit Channel(int descriptor) : fd(descriptor) {}

    const int fd;
    std::atomic<std::size_t> assured_read = 0;  ///< As in ReadRoom.
    /// The bytes of all `send` calls that the thread no longer holds.
    std::atomic<std::uint64_t> released = 0;
    /// The thread may have taken bytes from the kernel that the listener has not got yet.
    std::atomic<bool> has_taken_input = false;

   private:
    friend class SocketThread;
    // Of the node's thread.
    Listener* listener_ = nullptr;
    std::list<Channel>::iterator place_;
    // Of the socket thread.
    std::optional<DirectSocket> socket_;
    std::size_t wanted_read_ = 0;
    std::uint64_t taken_ = 0;  ///< Of all `send` calls.
    bool reports_progress_ = false;
    bool has_failed_ = false;
  };

  /// `spare` is as SocketThreads::SpareBytes, for this thread alone.
  SocketThread(EventLoop& node_loop, std::function<std::size_t()> spare);
  /// Performs the orders that are left, and ends the thread.
  ~SocketThread();
  SocketThread(const SocketThread&) = delete;
  SocketThread& operator=(const SocketThread&) = delete;

  // The thread performs the orders for a channel in the order of these calls.
  Channel& open(int fd, Listener& listener);
  /// Orders one read. Precondition: the listener has had the result of the previous one.
  void read(Channel& channel, std::size_t wanted);
  void send(Channel& channel, std::string& bytes);
  /// The listener hears once when the kernel has taken all bytes, or some more of them.
  void await_progress(Channel& channel) { order({&channel, Kind::Progress}); }
  void end_sending(Channel& channel) { order({&channel, Kind::EndSending}); }
  /// The listener hears nothing more.
  void close(Channel& channel);
  /// The listener hears `on_next_turn` in the next turn of the node's loop.
  void wake_next_turn(Channel& channel);
  std::size_t sockets_count() const { return channels_.size(); }

 private:
  enum class Kind : std::uint8_t { Open, Read, Send, Progress, WriteFailed, EndSending, Close };
  struct Message {
    Channel* channel;
    Kind kind;
    /// Of a read, what is wanted or its result. Of a send, its part of Batch::bytes, or -1.
    std::ptrdiff_t size = 0;
  };
  struct Batch {
    std::vector<Message> messages{};
    std::string bytes{};  ///< Those of the messages, in their order.
    std::vector<std::string> large_sends{};
    std::size_t unassured_bytes = 0;
  };

  // On the node's thread.
  void order(Message message);
  void post_orders();
  void take_events(const Batch& batch);
  static void prefetch_for(std::span<const Message> later);
  void wake_due();
  void review_spare();

  // On the socket thread.
  void perform(Batch& batch);
  void on_readable(Channel& channel);
  void write(Channel& channel);
  void report(Message message);

  EventLoop& node_loop_;
  std::function<std::size_t()> spare_;
  std::list<Channel> channels_;
  Batch orders_;
  std::vector<Channel*> due_;
  LoopTimer due_timer_{node_loop_, [this] { wake_due(); }};

  std::atomic<std::size_t> unassured_bytes_max_ = 0;
  std::atomic<std::size_t> unassured_bytes_ = 0;  ///< On their way to the node's thread.

  EventLoop loop_;
  Batch events_;
  std::string sending_;
  std::thread thread_;
};

}  // namespace parley
