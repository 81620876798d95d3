// SPDX-License-Identifier: Apache-2.0
//
// A blocking connection to a Redis server or to a Redis port of the cluster, with pipelines and
// access to the raw bytes of replication. After the first failure, every read returns nothing.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "apps/libraries/client/tls_session.h"
#include "apps/libraries/parley/client.h"
#include "apps/service/command_values.h"
#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley::migration {

using resp::Words;

struct RedisAddress {
  std::string place{};  ///< "host:port", or the absolute path of a socket.
  std::string user{};
  std::string password{};
  std::optional<client::Tls> tls{};
  /// Redis's default for repl-timeout. It pings its replicas every ten seconds.
  Duration silence_max = 60s;
  std::string certificate_file{};  ///< To present with `tls`, if it is not empty.
  std::string key_file{};
  bool is_source = false;  ///< The options --source-* apply to it.

  /// Another server with the same credentials.
  RedisAddress at(const std::string& host, const std::string& port) const {
    const bool is_ipv6 = host.contains(':');
    RedisAddress other = *this;
    other.place = (is_ipv6 ? '[' + host + ']' : host) + ':' + port;
    return other;
  }
};

/// Reads redis://, rediss:// and unix:// URLs. The error does not quote the password.
Result<RedisAddress> parse_redis_url(std::string_view url);

/// Precondition: `bytes` begins with a whole RESP2 reply, which is taken from it.
CommandReply take_reply(std::string_view& bytes, std::size_t depth = 0);
/// Of a string, a status, an error or an integer; otherwise empty.
std::string reply_string(const CommandReply& reply);
std::span<const CommandReply> reply_items(const CommandReply& reply);
bool is_error_reply(const CommandReply& reply);
/// 0 unless the text begins with a number.
std::int64_t leading_number(std::string_view text);
/// A field of the reply to INFO; empty if it is absent.
std::string info_field(const CommandReply& info, const std::string& name);

/// Answers commands in the order in which they were sent.
class CommandPipeline {
 public:
  virtual ~CommandPipeline() = default;
  virtual void send(const Words& words) = 0;
  virtual CommandReply read_reply() = 0;
};

class RedisConnection final : public CommandPipeline {
 public:
  /// Connects and logs in. Any wait ends once `cancelled`, which may be null, is set.
  explicit RedisConnection(const RedisAddress& address,
                           const std::atomic<bool>* cancelled = nullptr);
  ~RedisConnection() override;
  RedisConnection(const RedisConnection&) = delete;
  RedisConnection& operator=(const RedisConnection&) = delete;

  /// An error of the kind Unavailable may pass by itself.
  const Status& status() const { return status_; }
  void fail(ErrorCode code, const std::string& cause);
  /// Fails the connection with the server's error.
  void fail_with_reply(const std::string& command, const std::string& error);

  /// The request leaves with the next read or flush.
  void send(const Words& words) override;
  void flush();
  CommandReply read_reply() override;
  /// An error reply fails the connection.
  CommandReply require(const Words& words);

  /// Skips the empty lines that a server sends while it saves.
  std::string read_line();
  /// What has arrived, after waiting briefly if nothing has.
  std::string read_available();

 private:
  void connect_to(const std::string& place);
  void transfer();
  void fail_transport(const std::string& cause);
  std::string_view unread() const { return std::string_view{received_}.substr(taken_); }

  std::string place_;
  const std::atomic<bool>* cancelled_;
  Status status_;
  int socket_ = -1;
  std::optional<client::TlsSession> tls_;
  std::string requests_;
  std::string unsent_;  ///< After encryption.
  std::string received_;
  std::size_t taken_ = 0;
  Duration silence_{};
  Duration silence_max_;
  bool awaits_source_tls_ = false;  ///< It has not answered yet, so an option may be missing.
};

inline constexpr std::int64_t cluster_databases_count = 16;

std::vector<RedisAddress> addresses_of_nodes(const client::Options& cluster);
/// Moves the first node to the end, so that the others are tried before it.
void prefer_next_node(client::Options& cluster);
/// The first node that can read the store, or else a connection that has failed.
/// Precondition: a node has a Redis port.
std::unique_ptr<RedisConnection> connect_to_cluster(const client::Options& cluster);

}  // namespace parley::migration
