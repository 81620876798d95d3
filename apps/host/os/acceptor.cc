// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/acceptor.h"

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/host/os/unix_socket.h"
#include "apps/text/unix_address.h"

namespace parley {
namespace {

constexpr auto retry_delay = std::chrono::milliseconds{100};

}  // namespace

/// The system gives out the lowest free number, so the highest numbers are the reserve.
bool is_reserved_descriptor(int fd) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
  const rlim_t kept =
      std::min(std::clamp<rlim_t>(limit.rlim_cur / 4, 256, 1'024), limit.rlim_cur / 2);
  return static_cast<rlim_t>(fd) >= limit.rlim_cur - kept;
}

bool lacks_descriptors() {
  const int fd = ::eventfd(0, EFD_CLOEXEC);
  if (fd >= 0) ::close(fd);
  return fd < 0 || is_reserved_descriptor(fd);
}

Acceptor::Acceptor(EventLoop& loop, std::string who, Take take)
    : loop_(loop), who_(std::move(who)), take_(std::move(take)), retry_(loop, [this] {
        if (socket_.is_open()) socket_.await_readable();
        if (other_loopback_.is_open()) other_loopback_.await_readable();
      }) {}

Status Acceptor::listen(const std::string& text) {
  if (!socket_.is_open()) return open(text);
  if (text == text_) return {};
  close_after_queue();  // First, because the two addresses may overlap.
  Status moved = open(text);
  if (moved) {
    log_info(who_, "listens at " + text + " now");
  } else if (const Status back = open(std::string{text_}); !back) {
    log_error(who_, back.error().message);
  }
  return moved;
}

Status Acceptor::open(const std::string& text) {
  if (is_unix_address(text)) {
    const Result<int> fd = listen_unix_for_all(socket_path_of(text));
    if (!fd) return fd.error();
    listen_on(*fd);
    socket_file_ = socket_path_of(text);
    text_ = text;
    return {};
  }
  const Result<SocketAddress> address = resolve_own_address(text);
  if (!address) return address.error();
  Result<int> fd = listen_tcp(*address);
  if (!fd) return fd.error();
  listen_on(*fd);
  text_ = text;
  if (!address->is_loopback() || resolve_address(text, true)) return {};
  listen_on_other_loopback(text, *address);
  // Debian maps a machine's own name to 127.0.1.1.
  if (!text.starts_with("localhost")) {
    log_warning(who_, text + " resolves to the loopback address " + address->text() +
                          ", which other machines cannot reach; to accept their connections, " +
                          "listen on 0.0.0.0");
  }
  return {};
}

/// Clients differ in whether they try IPv4 or IPv6 for "localhost".
void Acceptor::listen_on_other_loopback(const std::string& text, const SocketAddress& first) {
  const Result<std::vector<SocketAddress>> addresses = resolve_addresses(text, false);
  if (!addresses) return;
  for (const SocketAddress& address : *addresses) {
    if (!address.is_loopback() || address.family() == first.family()) continue;
    const Result<int> fd = listen_tcp(address);
    if (!fd) continue;
    other_loopback_ = Descriptor{loop_, *fd, [this] { on_readable(other_loopback_); }, [] {}};
    return other_loopback_.await_readable();
  }
}

void Acceptor::listen_on(int fd) {
  socket_ = Descriptor{loop_, fd, [this] { on_readable(socket_); }, [] {}};
  socket_.await_readable();
}

void Acceptor::close_after_queue() {
  if (socket_.is_open()) on_readable(socket_);
  if (other_loopback_.is_open()) on_readable(other_loopback_);
  close();
}

void Acceptor::close() {
  if (!socket_file_.empty()) ::unlink(std::exchange(socket_file_, {}).c_str());
  socket_.close();
  other_loopback_.close();
  retry_.cancel();
}

std::string Acceptor::address() const {
  if (!socket_file_.empty()) return socket_file_ + ":0";  // As Redis shows it.
  return socket_.is_open() ? local_address(socket_.fd()).text() : std::string{};
}

void Acceptor::on_readable(Descriptor& socket) {
  SocketAddress peer;
  int fd = accept_tcp(socket.fd(), peer);
  for (; fd >= 0; fd = accept_tcp(socket.fd(), peer)) take_(fd, peer);
  if (fd == -1) return socket.await_readable();
  // The connection goes on waiting, so the socket would be readable at once.
  if (worth_saying(++failures_)) {
    log_warning(who_, "no file descriptors or memory left for new connections at " + address() +
                          " (" + std::to_string(failures_) + " times so far)");
  }
  retry_.start_after(retry_delay);
}

}  // namespace parley
