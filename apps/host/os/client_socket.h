// SPDX-License-Identifier: Apache-2.0
//
// The socket of a client's connection, whatever its protocol. It moves bytes, and keeps those that
// the kernel has not taken yet. Either the node's thread makes the system calls (DirectSocket), or
// another thread does (socket_threads.h). All functions and tasks belong to the node's thread.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "apps/host/os/event_loop.h"

namespace parley {

class ClientSocket {
 public:
  /// They may close the socket.
  struct Tasks {
    Task on_readable;
    Task on_writable;
    /// The memory that they work on. With many clients it is rarely in the processor's cache, so
    /// it is loaded while the previous client is served.
    std::span<const std::byte> state{};
  };
  /// How much the next read may take. The caller has accounted for `assured` bytes. A thread that
  /// reads ahead takes more only while the port has memory to spare.
  struct ReadRoom {
    std::size_t wanted = 0;
    std::size_t assured = 0;
  };
  enum class Flow : std::uint8_t { Open, Full, Failed };

  /// Closes the socket. Bytes that the kernel does not take at once are dropped.
  virtual ~ClientSocket() = default;
  /// For questions to the kernel, and not for reading or writing.
  virtual int fd() const = 0;

  /// Calls `on_readable` once, when `read` has something to tell.
  virtual void await_readable(ReadRoom room) = 0;
  /// As read_some.
  virtual std::ptrdiff_t read(std::span<std::uint8_t> room) = 0;
  /// The bytes that have left the kernel, and wait for `read`.
  virtual std::size_t received_bytes() const { return 0; }
  /// Whether bytes have arrived that `read` has not returned yet, wherever they are.
  virtual bool has_input() const = 0;

  /// Takes the bytes and leaves the string empty. Call `flush` next. With `is_urgent`, they reach
  /// the kernel before `flush` returns, unless earlier bytes are still on their way.
  virtual void send(std::string& bytes, bool is_urgent) = 0;
  /// Full: the caller should send no more, and wait with `await_writable`.
  virtual Flow flush() = 0;
  /// Whether the last `flush` returned Full.
  virtual bool is_full() const = 0;
  /// The memory that `send` has taken, until the kernel has all of it.
  virtual std::size_t unsent_bytes() const = 0;
  /// Calls `on_writable` once: in the loop's next turn if nothing is unsent, or else when the
  /// kernel takes more.
  virtual void await_writable() = 0;
  /// Tells the client that nothing follows the bytes that the kernel takes now.
  virtual void end_sending() = 0;
};

class DirectSocket final : public ClientSocket {
 public:
  /// Owns `fd`, and must not outlive the loop.
  DirectSocket(EventLoop& loop, int fd, Tasks tasks)
      : descriptor_(loop, fd, std::move(tasks.on_readable), std::move(tasks.on_writable)) {}

  int fd() const override { return descriptor_.fd(); }
  void await_readable(ReadRoom /*room*/) override { descriptor_.await_readable(); }
  std::ptrdiff_t read(std::span<std::uint8_t> room) override;
  bool has_input() const override;
  void send(std::string& bytes, bool is_urgent) override;
  Flow flush() override;
  bool is_full() const override { return !sending_.empty(); }
  std::size_t unsent_bytes() const override { return sending_.size(); }
  void await_writable() override { descriptor_.await_writable(); }
  void end_sending() override;

 private:
  Descriptor descriptor_;
  std::string sending_;
  std::size_t sent_ = 0;
};

/// An idle connection keeps buffers of up to this size, which need no accounting.
inline constexpr std::size_t idle_buffer_bytes_max = std::size_t{8} << 10;

inline void clear_and_free(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > idle_buffer_bytes_max) std::string{}.swap(buffer);
}

}  // namespace parley
