// SPDX-License-Identifier: Apache-2.0
//
// One connection to a Redis port, which never blocks: its owner polls it and calls `advance`. It is
// ready only after the node has answered AUTH or PING, so a node that is hung from the start never
// gets a request that would then be in doubt.
#pragma once

#include <netdb.h>
#include <poll.h>

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "apps/libraries/client/resp.h"
#include "apps/libraries/client/tls_session.h"

namespace parley::client {

using Clock = std::chrono::steady_clock;

struct Endpoint {
  std::string address;  ///< As the user wrote it.
  std::string host;
  std::string port;
};

/// Reads "host:port" or "[v6]:port".
std::optional<Endpoint> parse_endpoint(const std::string& address);

class Connection {
 public:
  enum class State {
    Resolving,
    Connecting,
    Greeting,
    Ready,
    Waiting,   ///< For the reply to a request.
    Answered,  ///< `take_reply` has it.
    Failed,
  };

  /// `trust` is null without TLS. All three arguments outlive the connection.
  Connection(const Endpoint& endpoint, const std::string& password, const TlsTrust* trust);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  State state() const { return state_; }
  /// What to wait for. While a name is being resolved, the descriptor is negative.
  pollfd interest() const;
  void advance();

  /// Precondition: Ready.
  void send(std::string request);
  /// Precondition: Ready. Checks again that the node answers, if it has been idle for a while.
  void probe_if_idle();
  /// Precondition: Answered.
  std::string take_reply();

  /// Whether the node may have received the whole of a request that it has not answered.
  bool in_doubt() const { return has_request_ && plain_out_.empty() && request_unsent_ == 0; }
  const std::string& error() const { return error_; }
  /// Whether it failed because of the password or the certificate.
  bool is_misconfigured() const { return misconfigured_; }

 private:
  enum class OutageChoice { Unsent, Sent, Answered };
  struct Resolved {
    std::shared_ptr<addrinfo> addresses;
    int error = 0;
  };

  static Resolved resolve(const Endpoint& endpoint, int flags);
  void on_resolved(Resolved resolved);
  void connect_next(int last_error);
  void finish_connect();
  void greet(const std::vector<std::string_view>& words);
  void transfer();
  std::string receive(std::string& ended) const;
  void flush(std::string& ended);
  void read_reply();
  void fail(std::string error);

  const Endpoint& endpoint_;
  const std::string& password_;
  const TlsTrust* trust_;
  State state_ = State::Resolving;
  OutageChoice outage_choice_ = OutageChoice::Unsent;
  std::future<Resolved> lookup_;
  std::shared_ptr<addrinfo> addresses_;
  const addrinfo* untried_ = nullptr;
  int socket_ = -1;
  std::optional<TlsSession> tls_;
  std::string plain_in_;
  std::string plain_out_;
  std::string wire_out_;
  std::size_t wire_sent_ = 0;       ///< How much of `wire_out_` has left.
  std::size_t request_unsent_ = 0;  ///< Bytes of `wire_out_` up to the end of the request.
  bool has_request_ = false;
  ReplyScanner scanner_;
  std::string reply_;
  Clock::time_point heard_{};
  std::string error_;
  bool misconfigured_ = false;
};

}  // namespace parley::client
