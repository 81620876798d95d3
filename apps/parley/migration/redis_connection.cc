// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/redis_connection.h"

#include <poll.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>

#include "apps/host/os/socket.h"
#include "apps/libraries/client/connection.h"
#include "apps/text/units.h"
#include "core/text/text.h"

namespace parley::migration {
namespace {

constexpr int redis_poll_ms = 100;
constexpr int redis_connect_ms = 3'000;
/// No writes are forwarded while a node is awaited, and any other node can answer instead.
constexpr Duration node_silence_max = 15s;

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view digits = text.substr(at + 1, 2);
    std::uint8_t byte = 0;
    const bool is_escape =
        text[at] == '%' && digits.size() == 2 &&
        std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr ==
            digits.data() + digits.size();
    decoded += is_escape ? static_cast<char>(byte) : text[at];
    if (is_escape) at += digits.size();
  }
  return decoded;
}

Result<std::vector<SocketAddress>> socket_addresses_of(const std::string& place) {
  if (!place.starts_with('/')) return resolve_addresses(place, false);
  sockaddr_un local{};
  if (place.size() >= sizeof local.sun_path)
    return Error{ErrorCode::Configuration, "the path is too long"};
  local.sun_family = AF_UNIX;
  place.copy(local.sun_path, place.size());
  SocketAddress address{.size = sizeof local};
  std::memcpy(&address.storage, &local, sizeof local);
  return std::vector{address};
}

}  // namespace

Result<RedisAddress> parse_redis_url(std::string_view url) {
  const Error malformed{ErrorCode::Configuration,
                        "expected redis://[[USER]:PASSWORD@]HOST[:PORT], rediss://... or "
                        "unix:///PATH; all databases are copied, so the URL names none"};
  constexpr std::string_view separator = "://";
  const std::size_t scheme_size = url.find(separator);
  if (scheme_size == std::string_view::npos) return malformed;
  const std::string_view scheme = url.substr(0, scheme_size);
  url.remove_prefix(scheme_size + separator.size());
  RedisAddress address{.is_source = true};
  if (const std::size_t at = url.rfind('@');
      at != std::string_view::npos && !url.starts_with('/')) {
    const std::string_view login = url.substr(0, at);
    const std::size_t colon = login.find(':');
    const bool has_user = colon != std::string_view::npos;
    if (has_user) address.user = percent_decoded(login.substr(0, colon));
    address.password = percent_decoded(login.substr(has_user ? colon + 1 : 0));
    url.remove_prefix(at + 1);
  }
  address.place = url;
  if (scheme == "unix" && url.starts_with('/')) return address;
  if (url.ends_with('/') || url.ends_with("/0")) address.place.resize(url.rfind('/'));
  if (!client::parse_endpoint(address.place)) address.place += ":6379";
  if (scheme == "rediss" || scheme == "valkeys") address.tls.emplace();
  const bool is_known = address.tls || scheme == "redis" || scheme == "valkey";
  if (!is_known || !client::parse_endpoint(address.place)) return malformed;
  return address;
}

std::int64_t leading_number(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

CommandReply take_reply(std::string_view& bytes, std::size_t depth) {
  const auto take = [&](std::size_t size) {
    const std::string_view taken = bytes.substr(0, size);
    bytes.remove_prefix(std::min(bytes.size(), taken.size() + 2));
    return taken;
  };
  const std::string_view line = take(bytes.find("\r\n"));
  if (line.empty() || depth > command_depth_max) return resp::failure("ERR the reply is malformed");
  if (line[0] == '+') return {CommandReply::Status{std::string{line.substr(1)}}};
  if (line[0] == '-') return resp::failure(std::string{line.substr(1)});
  const std::int64_t number = leading_number(line.substr(1));
  if (line[0] == ':') return {number};
  if (number < 0) return {};
  if (line[0] == '$') return {std::string{take(static_cast<std::size_t>(number))}};
  CommandReply::Array items;
  while (std::ssize(items) < number && !bytes.empty())
    items.push_back(take_reply(bytes, depth + 1));
  return {std::move(items)};
}

std::string reply_string(const CommandReply& reply) {
  return std::visit(overloaded{[](const std::string& text) { return text; },
                               [](const CommandReply::Status& status) { return status.text; },
                               [](const CommandReply::Failure& failure) { return failure.text; },
                               [](std::int64_t number) { return std::to_string(number); },
                               [](const auto& /*other*/) { return std::string{}; }},
                    reply.value);
}

std::span<const CommandReply> reply_items(const CommandReply& reply) {
  if (const auto* const items = std::get_if<CommandReply::Array>(&reply.value)) return *items;
  return {};
}

bool is_error_reply(const CommandReply& reply) {
  return std::holds_alternative<CommandReply::Failure>(reply.value);
}

std::string info_field(const CommandReply& info, const std::string& name) {
  const std::string text = reply_string(info);
  const std::size_t line = text.find('\n' + name + ':');
  if (line == std::string::npos) return {};
  const std::size_t begin = line + name.size() + 2;
  return text.substr(begin, text.find('\r', begin) - begin);
}

RedisConnection::RedisConnection(const RedisAddress& address, const std::atomic<bool>* cancelled)
    : place_(address.place), cancelled_(cancelled), silence_max_(address.silence_max) {
  connect_to(place_);
  if (status_ && address.tls) {
    const client::TlsTrust trust = client::load_trust(*address.tls);
    if (!trust.error.empty()) fail(ErrorCode::Configuration, trust.error);
    if (status_ && !address.certificate_file.empty()) {
      const std::string error =
          client::use_certificate(trust, address.certificate_file, address.key_file);
      if (!error.empty()) fail(ErrorCode::Configuration, error);
    }
    awaits_source_tls_ = address.is_source;
    if (status_)
      tls_.emplace(trust, client::parse_endpoint(place_).value_or(client::Endpoint{}).host);
  }
  if (!address.user.empty()) {
    require({"AUTH", address.user, address.password});
  } else if (!address.password.empty()) {
    require({"AUTH", address.password});
  }
}

RedisConnection::~RedisConnection() {
  if (socket_ >= 0) ::close(socket_);
}

void RedisConnection::connect_to(const std::string& place) {
  const Result<std::vector<SocketAddress>> addresses = socket_addresses_of(place);
  if (!addresses) return fail(ErrorCode::Unavailable, addresses.error().message);
  int error = 0;
  for (const SocketAddress& address : *addresses) {
    socket_ = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error = socket_ >= 0 && ::connect(socket_, address.pointer(), address.size) == 0 ? 0 : errno;
    if (pollfd wanted{socket_, POLLOUT, 0}; error == EINPROGRESS)
      error = ::poll(&wanted, 1, redis_connect_ms) > 0 ? socket_error(socket_) : ETIMEDOUT;
    if (error == 0) return tune_link(socket_);
    ::close(std::exchange(socket_, -1));
  }
  fail(ErrorCode::Unavailable, std::strerror(error));
}

void RedisConnection::fail(ErrorCode code, const std::string& cause) {
  if (status_) status_ = Error{code, place_ + ": " + printable(cause)};
}

void RedisConnection::fail_with_reply(const std::string& command, const std::string& error) {
  const std::string code = error.substr(0, error.find(' '));
  const bool is_lasting = code == "ERR" || code == "NOAUTH" || code == "WRONGPASS" ||
                          code == "NOPERM" || code == "DENIED";
  // A server that does not know a command repeats its arguments.
  fail(is_lasting ? ErrorCode::Configuration : ErrorCode::Unavailable,
       command + " was refused: " + error.substr(0, error.find(", with args")));
}

void RedisConnection::fail_transport(const std::string& cause) {
  const bool is_rejected = tls_ && tls_->certificate_rejected();
  const char* advice = "";
  if (awaits_source_tls_ && !is_rejected) {
    advice =
        "; if the server demands a client certificate, pass one that it trusts with --source-cert "
        "and --source-key";
  } else if (awaits_source_tls_) {
    advice = cause.ends_with("mismatch")
                 ? "; pass the name in its certificate with --source-server-name"
                 : "; pass the certificates to trust with --source-ca";
  }
  fail(is_rejected ? ErrorCode::Configuration : ErrorCode::Unavailable, cause + advice);
}

void RedisConnection::send(const Words& words) {
  requests_ += client::encode_request({words.begin(), words.end()});
}

void RedisConnection::flush() {
  if (!status_) return;
  if (!tls_) {
    unsent_ += std::exchange(requests_, {});
  } else if (!tls_->exchange({}, requests_, received_, unsent_)) {
    return fail_transport(tls_->error());
  }
  const std::ptrdiff_t size = unsent_.empty() ? 0 : write_some(socket_, view_of(unsent_));
  if (size > 0) unsent_.erase(0, static_cast<std::size_t>(size));
}

void RedisConnection::transfer() {
  if (cancelled_ != nullptr && *cancelled_) fail(ErrorCode::Unavailable, "cancelled");
  if (silence_ > silence_max_)
    fail(ErrorCode::Unavailable, "it has not answered for " + duration_text(silence_max_));
  flush();
  if (!status_) return;
  pollfd wanted{socket_, static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0};
  if (::poll(&wanted, 1, redis_poll_ms) == 0) silence_ += redis_poll_ms * 1ms;
  std::array<std::uint8_t, std::size_t{64} << 10> room;
  const std::ptrdiff_t size = read_some(socket_, room);
  if (size == -1) return;
  if (size <= 0) return fail_transport("the connection was closed");
  silence_ = {};
  received_.erase(0, std::exchange(taken_, 0));
  const std::string_view bytes = text_of(ByteView{room}.first(static_cast<std::size_t>(size)));
  if (!tls_) {
    received_ += bytes;
  } else if (!tls_->exchange(bytes, requests_, received_, unsent_)) {
    fail_transport(tls_->error());
  }
  if (!received_.empty()) awaits_source_tls_ = false;
}

CommandReply RedisConnection::read_reply() {
  using Progress = client::ReplyScanner::Progress;
  for (client::ReplyScanner scanner; status_; transfer()) {
    const Progress progress = scanner.scan(unread());
    if (progress == Progress::Malformed)
      fail(ErrorCode::Configuration, "it does not speak the Redis protocol");
    if (progress != Progress::Complete) continue;
    std::string_view bytes = unread().substr(0, scanner.size());
    taken_ += bytes.size();
    return take_reply(bytes);
  }
  return {};
}

CommandReply RedisConnection::require(const Words& words) {
  send(words);
  CommandReply reply = read_reply();
  if (is_error_reply(reply)) fail_with_reply(words.front(), reply_string(reply));
  return reply;
}

std::string RedisConnection::read_line() {
  constexpr std::size_t line_size_max = 4'096;
  for (; status_; transfer()) {
    while (unread().starts_with('\n')) ++taken_;
    if (const std::size_t size = unread().find("\r\n"); size != std::string_view::npos) {
      return received_.substr(std::exchange(taken_, taken_ + size + 2), size);
    }
    if (unread().size() > line_size_max)
      fail(ErrorCode::Configuration, "it does not speak the Redis protocol");
  }
  return {};
}

std::string RedisConnection::read_available() {
  if (unread().empty()) transfer();
  return received_.substr(std::exchange(taken_, received_.size()));
}

std::vector<RedisAddress> addresses_of_nodes(const client::Options& cluster) {
  std::vector<RedisAddress> addresses;
  addresses.reserve(cluster.nodes.size());
  for (const std::string& place : cluster.nodes)
    addresses.push_back({place, "", cluster.password, cluster.tls, node_silence_max});
  return addresses;
}

void prefer_next_node(client::Options& cluster) {
  if (!cluster.nodes.empty()) std::ranges::rotate(cluster.nodes, cluster.nodes.begin() + 1);
}

std::unique_ptr<RedisConnection> connect_to_cluster(const client::Options& cluster) {
  std::unique_ptr<RedisConnection> node;
  for (const RedisAddress& address : addresses_of_nodes(cluster)) {
    node = std::make_unique<RedisConnection>(address);
    node->require({"DBSIZE"});
    if (node->status()) break;
  }
  PARLEY_ASSERT(node != nullptr);
  return node;
}

}  // namespace parley::migration
