// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_client.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "apps/host/os/socket.h"

namespace parley {
namespace {

using Clock = std::chrono::steady_clock;

/// A connection that ends with its deadline.
class ClientConnection {
 public:
  ClientConnection(int fd, Clock::time_point end) : fd_(fd), end_(end) {}
  ~ClientConnection() { ::close(fd_); }
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  /// Returns 0, or the cause as in errno.
  int await_connection() const { return ready(POLLOUT) ? socket_error(fd_) : ETIMEDOUT; }

  bool send(std::string_view text) const {
    while (!text.empty()) {
      if (!ready(POLLOUT)) return false;
      const std::ptrdiff_t done = write_some(fd_, view_of(text));
      if (done == -2) return false;
      if (done > 0) text.remove_prefix(static_cast<std::size_t>(done));
    }
    return true;
  }

  /// Appends the next bytes. False: the connection has ended, has broken or took too long.
  bool receive(std::string& out) const {
    std::array<std::uint8_t, 65'536> room;
    while (ready(POLLIN)) {
      const std::ptrdiff_t size = read_some(fd_, room);
      if (size == -1) continue;
      if (size > 0) out += text_of(ByteView{room}.first(static_cast<std::size_t>(size)));
      return size > 0;
    }
    return false;
  }

  void set_deadline(Clock::time_point end) { end_ = end; }

 private:
  bool ready(short events) const {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end_ - Clock::now()).count();
    pollfd wanted{fd_, events, 0};
    return left > 0 && ::poll(&wanted, 1, static_cast<int>(left)) > 0;
  }

  int fd_;
  Clock::time_point end_;
};

/// A body that is read as its caller asks for it. The timeout applies to each part.
class ReceivedBody final : public HttpBodyStream {
 public:
  /// `start`: what arrived together with the head.
  ReceivedBody(std::unique_ptr<ClientConnection> connection, std::string start, std::uint64_t size,
               Duration timeout)
      : connection_(std::move(connection)),
        start_(std::move(start)),
        size_(size),
        timeout_(timeout) {}

  std::uint64_t size() const override { return size_; }
  std::string_view next_part() override {
    part_ = std::exchange(start_, {});
    connection_->set_deadline(Clock::now() + timeout_);
    if (part_.empty() && received_ < size_) connection_->receive(part_);
    received_ += part_.size();
    return received_ <= size_ ? part_ : std::string_view{};
  }

 private:
  std::unique_ptr<ClientConnection> connection_;
  std::string start_;
  std::string part_;
  std::uint64_t size_;
  std::uint64_t received_ = 0;
  Duration timeout_;
};

/// nullopt: not a whole response.
std::optional<HttpAnswer> receive_answer(std::unique_ptr<ClientConnection> connection,
                                         bool wants_stream, Duration patience) {
  constexpr std::string_view version = "HTTP/1.1 ";
  constexpr std::string_view length_key = "\r\nContent-Length: ";
  constexpr std::string_view head_end = "\r\n\r\n";
  std::string text;
  while (text.find(head_end) == std::string::npos) {
    if (!connection->receive(text)) return std::nullopt;
  }
  const std::size_t head = text.find(head_end);
  const std::size_t length_at = text.find(length_key);
  if (!text.starts_with(version) || length_at > head) return std::nullopt;
  HttpAnswer answer{.body = text.substr(head + head_end.size())};
  const char* const end = text.data() + text.size();
  std::from_chars(text.data() + version.size(), end, answer.status);
  std::size_t length = 0;
  std::from_chars(text.data() + length_at + length_key.size(), end, length);
  if (wants_stream && answer.status == 200) {
    answer.stream = std::make_shared<ReceivedBody>(
        std::move(connection), std::exchange(answer.body, {}), length, patience);
    return answer;
  }
  while (connection->receive(answer.body)) {
  }
  if (answer.body.size() != length) return std::nullopt;
  return answer;
}

}  // namespace

Result<HttpAnswer> ask_http(const std::string& address, std::string_view method,
                            std::string_view path, std::string_view body, Duration patience) {
  const Result<SocketAddress> to = resolve_address(address, false);
  if (!to) return to.error();
  const Result<int> fd = connect_tcp(*to);
  if (!fd) return fd.error();
  return ask_http_over(*fd, address, {.method = method, .path = path, .body = body}, patience);
}

Result<HttpAnswer> ask_http_over(int fd, const std::string& address, const HttpQuestion& question,
                                 Duration patience) {
  auto connection = std::make_unique<ClientConnection>(fd, Clock::now() + patience);
  if (const int error = connection->await_connection(); error != 0) {
    return Error{ErrorCode::Unavailable,
                 address + (error == ECONNREFUSED ? ": nobody listens" : ": cannot be reached")};
  }
  std::string request{question.method};
  request.append(" ").append(question.path);
  request += " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
  if (!question.authorization.empty()) {
    request += "Authorization: " + question.authorization + "\r\n";
  }
  request += "Content-Length: " + std::to_string(question.body.size()) + "\r\n\r\n";
  request += question.body;
  std::optional<HttpAnswer> answer;
  if (connection->send(request)) {
    answer = receive_answer(std::move(connection), question.wants_stream, patience);
  }
  if (answer) return *std::move(answer);
  return Error{ErrorCode::Unavailable,
               address + ": the connection was lost, or no whole answer came in time"};
}

}  // namespace parley
