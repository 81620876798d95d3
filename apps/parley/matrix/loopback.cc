// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/loopback.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cstring>

#include "apps/host/os/socket.h"

namespace parley::matrix {
namespace {

SocketAddress any_loopback_port() {
  return *resolve_address("127.0.0.1:0", true);
}

void exchange_bytes(int fd, Stream& stream) {
  if (!stream.unsent.empty()) {
    const std::ptrdiff_t sent = write_some(fd, view_of(stream.unsent));
    if (sent > 0) stream.unsent.erase(0, static_cast<std::size_t>(sent));
  }
  std::array<std::uint8_t, 65'536> buffer;
  std::ptrdiff_t size = read_some(fd, buffer);
  for (; size > 0; size = read_some(fd, buffer)) {
    stream.received += text_of(ByteView{buffer}.first(static_cast<std::size_t>(size)));
  }
  constexpr std::ptrdiff_t would_block = -1;
  stream.is_closed = size != would_block;
}

}  // namespace

Loopback::~Loopback() {
  for (const int fd : reserved_) ::close(fd);
  for (const Relay& relay : relays_) ::close(relay.fd);
  for (const Connection& connection : connections_) ::close(connection.fd);
}

/// The socket stays bound without listening, and SO_REUSEADDR lets the node bind as well.
Result<std::string> Loopback::reserve() {
  const SocketAddress any = any_loopback_port();
  const int on = 1;
  const int fd = reserved_.emplace_back(::socket(any.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (fd < 0 || ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      ::bind(fd, any.pointer(), any.size) != 0) {
    return Error{ErrorCode::Io,
                 std::string{"cannot reserve a port on 127.0.0.1: "} + std::strerror(errno)};
  }
  return local_address(fd).text();
}

Result<std::string> Loopback::relay_to(const std::string& target) {
  const Result<int> fd = listen_tcp(any_loopback_port());
  if (!fd) return fd.error();
  relays_.push_back({*fd, target});
  return local_address(*fd).text();
}

std::shared_ptr<Stream> Loopback::connect(const std::string& address) {
  const Result<int> fd = connect_tcp(*resolve_address(address, true));
  if (!fd) return std::make_shared<Stream>(Stream{.is_closed = true});
  tune_link(*fd);
  connections_.push_back({*fd});
  return connections_.back().stream;
}

void Loopback::transfer(Duration most) {
  connections_.remove_if([](const Connection& connection) {
    const bool has_ended = connection.stream->is_closed || connection.stream.use_count() == 1;
    if (has_ended) ::close(connection.fd);
    return has_ended;
  });
  std::vector<pollfd> watched;
  watched.reserve(connections_.size() + relays_.size());
  for (const auto& [fd, stream] : connections_) {
    watched.push_back(
        {fd, static_cast<short>(stream->unsent.empty() ? POLLIN : POLLIN | POLLOUT), 0});
  }
  for (const Relay& relay : relays_) watched.push_back({relay.fd, POLLIN, 0});
  ::poll(watched.data(), watched.size(), static_cast<int>(std::max<Duration>(most, 1ms) / 1ms));
  auto result = watched.begin();
  for (const auto& [fd, stream] : connections_) {
    if ((result++)->revents != 0) exchange_bytes(fd, *stream);
  }
  serve_relays();
}

void Loopback::serve_relays() {
  for (const Relay& relay : relays_) {
    SocketAddress peer;
    const int fd = accept_tcp(relay.fd, peer);
    if (fd < 0) continue;
    tune_link(fd);
    const Connection accepted{fd};
    connections_.push_back(accepted);
    relayed_.emplace_back(accepted.stream, connect(relay.target));
  }
  const auto forward = [&](Stream& from, Stream& to) {
    if (!is_cut_) to.unsent += from.received;
    from.received.clear();
  };
  for (const auto& [near, far] : relayed_) {
    forward(*near, *far);
    forward(*far, *near);
  }
  if (is_cut_) return;
  std::erase_if(relayed_, [](const StreamPair& ends) {
    return ends.first->is_closed || ends.second->is_closed;
  });
}

}  // namespace parley::matrix
