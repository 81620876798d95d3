// SPDX-License-Identifier: Apache-2.0
//
// Blocking TCP sockets for the small servers that the benchmark itself provides.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <string_view>

namespace parley::bench {

inline std::string port_of(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

enum class SocketEnd : std::uint8_t { Connect, Listen };

/// `address` is "127.0.0.1:PORT". Returns -1 on failure. Accepted sockets inherit TCP_NODELAY.
inline int open_socket(const std::string& address, SocketEnd end) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  ::inet_pton(AF_INET, address.substr(0, address.rfind(':')).c_str(), &to.sin_addr);
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(port_of(address))));
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  const auto* generic = reinterpret_cast<const sockaddr*>(&to);
  if (end == SocketEnd::Listen) {
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (::bind(fd, generic, sizeof(to)) == 0 && ::listen(fd, SOMAXCONN) == 0) return fd;
  } else if (::connect(fd, generic, sizeof(to)) == 0) {
    return fd;
  }
  ::close(fd);
  return -1;
}

inline bool send_all(int fd, std::string_view bytes) {
  return ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
}

/// Waits for bytes, and appends them. Returns false when the connection has ended.
inline bool receive_some(int fd, std::string& out) {
  char room[1 << 18];
  const ssize_t size = ::recv(fd, room, sizeof(room), 0);
  if (size > 0) out.append(room, static_cast<std::size_t>(size));
  return size > 0;
}

}  // namespace parley::bench
