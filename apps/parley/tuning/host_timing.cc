// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/host_timing.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <system_error>
#include <thread>

#include "apps/assembly/compression.h"
#include "apps/lab/tune/mechanism_timing.h"
#include "core/base/prng.h"

namespace parley::tune {
namespace {

constexpr std::size_t small_size = 128;
constexpr std::int64_t large_kib = 16;
constexpr std::size_t large_size = small_size + large_kib * 1'024;
/// Fitted to the CPU time of real pbft nodes. `./dev bench tune --only loopback` checks it.
constexpr std::int64_t calibrated_slowdown_percent = 220;

struct OwnedSocket {
  explicit OwnedSocket(int opened = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) : fd(opened) {
    const int on = 1;
    static_cast<void>(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)));
  }
  OwnedSocket(const OwnedSocket&) = delete;
  OwnedSocket& operator=(const OwnedSocket&) = delete;
  ~OwnedSocket() {
    if (fd >= 0) close(fd);
  }

  bool write(const Bytes& bytes) const {
    return send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
  }
  /// Waits first, as an event loop does.
  bool read(Bytes& bytes) const {
    pollfd readable{fd, POLLIN, 0};
    return poll(&readable, 1, 10'000) == 1 &&
           recv(fd, bytes.data(), bytes.size(), MSG_WAITALL) == std::ssize(bytes);
  }

  int fd;
};

Duration thread_cpu_time() {
  timespec time{};
  static_cast<void>(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time));
  return std::chrono::seconds{time.tv_sec} + Duration{time.tv_nsec};
}

/// The CPU time of one end for sending or receiving one message, in a ping-pong of two threads.
std::optional<std::int64_t> time_message(std::size_t size) {
  const OwnedSocket listener;
  const OwnedSocket near;
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t length = sizeof(address);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (bind(listener.fd, generic, length) != 0 || listen(listener.fd, 1) != 0 ||
      getsockname(listener.fd, generic, &length) != 0 || connect(near.fd, generic, length) != 0) {
    return std::nullopt;
  }
  const OwnedSocket far{accept4(listener.fd, nullptr, nullptr, SOCK_CLOEXEC)};
  if (far.fd < 0) return std::nullopt;
  std::thread echo{[&] {
    for (Bytes bytes(size); far.read(bytes) && far.write(bytes);) {
    }
  }};
  constexpr std::int64_t round_trips = 60;
  constexpr std::size_t rounds = 9;
  Bytes bytes(size);
  std::vector<Duration> times;
  bool connected = true;
  while (connected && times.size() < rounds) {
    const Duration began = thread_cpu_time();
    for (int i = 0; connected && i < round_trips; ++i)
      connected = near.write(bytes) && near.read(bytes);
    times.push_back(thread_cpu_time() - began);
  }
  static_cast<void>(shutdown(near.fd, SHUT_RDWR));
  echo.join();
  if (!connected) return std::nullopt;
  std::ranges::sort(times);
  return times[rounds / 2].count() / (2 * round_trips);
}

/// The CPU time of a durable append to a temporary file. 0 if there can be no such file.
std::int64_t time_append(std::size_t size) {
  std::FILE* file = std::tmpfile();
  if (file == nullptr) return 0;
  const Bytes bytes(size, 1);
  std::array<Duration, 15> times{};
  for (Duration& time : times) {
    const Duration began = thread_cpu_time();
    if (::write(fileno(file), bytes.data(), size) < 0 || fdatasync(fileno(file)) != 0) break;
    time = thread_cpu_time() - began;
  }
  static_cast<void>(std::fclose(file));
  std::ranges::sort(times);
  return times[times.size() / 2].count();
}

/// The times to compress and to expand bytes that compress to about half.
std::pair<std::int64_t, std::int64_t> time_compression(std::size_t size) {
  const Compression zstd = zstd_compression();
  Prng prng{1};
  Bytes bytes(size);
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(prng.below(16));
  Bytes compressed;
  const std::int64_t compress =
      shortest_time(&real_time, [&] { compressed = zstd.compress(bytes); });
  return {compress,
          shortest_time(&real_time, [&] { static_cast<void>(zstd.expand(compressed, size)); })};
}

}  // namespace

Duration real_time() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

Result<HostCosts> time_host() {
  const std::optional<std::int64_t> small = time_message(small_size);
  const std::optional<std::int64_t> large = small ? time_message(large_size) : std::nullopt;
  if (!small || !large) {
    return Error{ErrorCode::Io, "cannot measure a TCP connection on 127.0.0.1: " +
                                    std::generic_category().message(errno) +
                                    "; give the costs of another machine with --costs"};
  }
  const auto per_kib = [](std::int64_t of_small, std::int64_t of_large) {
    return std::max<std::int64_t>(of_large - of_small, 0) / large_kib;
  };
  const auto [compress_small, expand_small] = time_compression(small_size);
  const auto [compress_large, expand_large] = time_compression(large_size);
  const std::int64_t append = time_append(small_size);
  return HostCosts{.wake = *small,
                   .socket_kib = per_kib(*small, *large),
                   .write = append,
                   .write_kib = per_kib(append, time_append(large_size)),
                   .compress = compress_small,
                   .compress_kib = per_kib(compress_small, compress_large),
                   .expand = expand_small,
                   .expand_kib = per_kib(expand_small, expand_large),
                   .slowdown_percent = calibrated_slowdown_percent};
}

}  // namespace parley::tune
