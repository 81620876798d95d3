// SPDX-License-Identifier: Apache-2.0
#include "apps/libraries/client/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <system_error>
#include <thread>
#include <utility>

namespace parley::client {
namespace {

constexpr std::chrono::milliseconds idle_without_probe_max{500};
/// A node that sends without end must not keep the call from its deadline.
constexpr std::size_t receive_bytes_max = std::size_t{1} << 20;

std::string system_message(int error) {
  return std::generic_category().message(error);
}

}  // namespace

std::optional<Endpoint> parse_endpoint(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return std::nullopt;
  std::string host = address.substr(0, colon);
  const std::string port = address.substr(colon + 1);
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  if (is_bracketed) host = host.substr(1, host.size() - 2);
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (error != std::errc{} || end != port.data() + port.size() || number == 0 || host.empty() ||
      host.find_first_of(is_bracketed ? "/ " : ":/ ") != std::string::npos) {
    return std::nullopt;
  }
  return Endpoint{address, host, port};
}

Connection::Connection(const Endpoint& endpoint, const std::string& password, const TlsTrust* trust)
    : endpoint_(endpoint), password_(password), trust_(trust) {
  if (Resolved numeric = resolve(endpoint, AI_NUMERICHOST); numeric.error == 0) {
    on_resolved(std::move(numeric));
    return;
  }
  // A lookup cannot be interrupted, so it gets a thread that nobody has to wait for.
  std::packaged_task<Resolved()> lookup{[endpoint] { return resolve(endpoint, 0); }};
  lookup_ = lookup.get_future();
  std::thread{std::move(lookup)}.detach();
}

Connection::~Connection() {
  if (socket_ >= 0) ::close(socket_);
}

Connection::Resolved Connection::resolve(const Endpoint& endpoint, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(endpoint.host.c_str(), endpoint.port.c_str(), &hints, &found);
  if (error != 0) return {nullptr, error};
  return {{found, ::freeaddrinfo}};
}

void Connection::on_resolved(Resolved resolved) {
  if (resolved.error != 0) {
    return fail(std::string{"cannot resolve the name: "} + ::gai_strerror(resolved.error));
  }
  addresses_ = std::move(resolved.addresses);
  untried_ = addresses_.get();
  connect_next(EADDRNOTAVAIL);
}

void Connection::connect_next(int last_error) {
  state_ = State::Connecting;
  while (untried_ != nullptr) {
    const addrinfo& address = *std::exchange(untried_, untried_->ai_next);
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket_ >= 0 &&
        (::connect(socket_, address.ai_addr, address.ai_addrlen) == 0 || errno == EINPROGRESS)) {
      return;
    }
    last_error = errno;
  }
  fail("cannot connect: " + system_message(last_error));
}

void Connection::finish_connect() {
  pollfd wanted = interest();
  if (::poll(&wanted, 1, 0) <= 0) return;
  int error = 0;
  socklen_t size = sizeof(error);
  if (::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) return connect_next(error);
  const int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (trust_ != nullptr) tls_.emplace(*trust_, endpoint_.host);
  if (password_.empty()) return greet({"PING"});
  greet({"AUTH", password_});
}

void Connection::greet(const std::vector<std::string_view>& words) {
  state_ = State::Greeting;
  plain_out_ = encode_request(words);
  transfer();
}

pollfd Connection::interest() const {
  const bool writes = state_ == State::Connecting || !wire_out_.empty();
  return {socket_, static_cast<short>(writes ? POLLIN | POLLOUT : POLLIN), 0};
}

void Connection::advance() {
  if (state_ == State::Resolving) {
    if (lookup_.wait_for(Clock::duration{}) != std::future_status::ready) return;
    on_resolved(lookup_.get());
  }
  if (state_ == State::Connecting) return finish_connect();
  if (state_ != State::Failed && state_ != State::Answered) transfer();
}

void Connection::send(std::string request) {
  state_ = State::Waiting;
  has_request_ = true;
  plain_out_ = std::move(request);
  transfer();
}

void Connection::probe_if_idle() {
  if (Clock::now() - heard_ > idle_without_probe_max) greet({"PING"});
}

std::string Connection::take_reply() {
  state_ = error_.empty() ? State::Ready : State::Failed;
  return std::exchange(reply_, {});
}

/// Reads first, so that nothing is sent to a node that has already closed the connection.
void Connection::transfer() {
  std::string ended;
  const std::string received = receive(ended);
  const bool was_queued = plain_out_.empty();
  if (!tls_) {
    plain_in_ += received;
    wire_out_ += std::exchange(plain_out_, {});
  } else if (!tls_->exchange(received, plain_out_, plain_in_, wire_out_)) {
    ended = tls_->error();
    misconfigured_ = tls_->certificate_rejected();
  }
  if (!was_queued && plain_out_.empty()) request_unsent_ = wire_out_.size() - wire_sent_;
  if (ended.empty()) flush(ended);
  read_reply();
  if (ended.empty() || state_ == State::Failed) return;
  if (state_ == State::Greeting && !tls_) ended += " (the port may require TLS)";
  if (state_ != State::Answered) return fail(std::move(ended));
  error_ = std::move(ended);
}

std::string Connection::receive(std::string& ended) const {
  std::string received;
  std::array<char, 16'384> buffer;
  while (received.size() < receive_bytes_max) {
    const ssize_t count = ::recv(socket_, buffer.data(), buffer.size(), 0);
    if (count > 0) {
      received.append(buffer.data(), static_cast<std::size_t>(count));
      continue;
    }
    if (count == 0) ended = "the node closed the connection";
    if (count < 0 && errno != EAGAIN && errno != EINTR) ended = system_message(errno);
    break;
  }
  return received;
}

void Connection::flush(std::string& ended) {
  while (wire_sent_ < wire_out_.size()) {
    const ssize_t count =
        ::send(socket_, wire_out_.data() + wire_sent_, wire_out_.size() - wire_sent_, MSG_NOSIGNAL);
    if (count < 0) {
      // A node that refuses a request and closes has still said why; the next read finds that.
      if (errno != EAGAIN && errno != EINTR && errno != EPIPE && errno != ECONNRESET) {
        ended = system_message(errno);
      }
      return;
    }
    wire_sent_ += static_cast<std::size_t>(count);
    request_unsent_ -= std::min(request_unsent_, static_cast<std::size_t>(count));
  }
  wire_out_.clear();
  wire_sent_ = 0;
}

void Connection::read_reply() {
  if (plain_in_.empty()) return;
  const ReplyScanner::Progress progress = scanner_.scan(plain_in_);
  if (progress == ReplyScanner::Progress::Incomplete && state_ != State::Ready) return;
  if (progress != ReplyScanner::Progress::Complete || state_ == State::Ready ||
      scanner_.size() != plain_in_.size()) {
    return fail("the reply is not one reply of the Redis protocol");
  }
  reply_ = std::exchange(plain_in_, {});
  scanner_ = {};
  heard_ = Clock::now();
  if (state_ == State::Waiting) {
    state_ = State::Answered;
    has_request_ = false;
    if (!plain_out_.empty() || !wire_out_.empty()) error_ = "the node did not read the request";
    return;
  }
  if (outage_choice_ == OutageChoice::Sent) {
    // An earlier release refuses the command, and replies with errors anyway.
    outage_choice_ = OutageChoice::Answered;
    state_ = State::Ready;
    return;
  }
  const Verdict verdict = verdict_of(reply_);
  // A node without a password says so, which lets clients get theirs before the nodes do.
  if (verdict == Verdict::Done || reply_.contains("without any password")) {
    if (outage_choice_ == OutageChoice::Unsent) {
      // An error tells whether the request was applied, and a closed connection does not.
      outage_choice_ = OutageChoice::Sent;
      return greet({"CLIENT", "ON-OUTAGE", "ERROR"});
    }
    state_ = State::Ready;
    return;
  }
  misconfigured_ = verdict == Verdict::WrongNode;
  fail(reply_of(reply_).error);
}

void Connection::fail(std::string error) {
  state_ = State::Failed;
  error_ = std::move(error);
}

}  // namespace parley::client
