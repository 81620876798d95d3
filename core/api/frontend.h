// SPDX-License-Identifier: Apache-2.0
//
// A client protocol, which turns the bytes of connections into calls on one object. It is pure: the
// host owns sockets, TLS, limits and clocks. docs/plugins/frontends.md explains each function.
#pragma once

#include <functional>
#include <memory>

#include "core/api/call.h"
#include "core/api/config.h"
#include "core/api/note.h"

namespace parley {

using ConnectionId = std::uint64_t;

struct FrontendStatus {
  std::map<std::string, std::string> addresses{};  ///< At which clients reach this port, by node.
  std::string self{};
  std::string leader{};  ///< Empty: this node knows none.
  std::uint64_t term = 0;
  bool is_ready = false;
  bool has_tls = false;
  std::string cluster{};  ///< The name of the deployment.
};

/// No function calls the frontend before it returns. A closed connection is ignored.
class FrontendHost {
 public:
  using Done = std::function<void(const CallResult& result)>;
  virtual ~FrontendHost() = default;
  virtual void send(ConnectionId connection, ByteView bytes) = 0;
  /// If it is not 0, on_drained follows once the client has taken those bytes.
  virtual std::size_t unsent(ConnectionId connection) = 0;
  /// The client still gets what was sent.
  virtual void close(ConnectionId connection) = 0;
  virtual void pause_reading(ConnectionId connection, bool is_paused) = 0;
  /// Linearizable, and applied at most once unless it `reads`. `done` always runs, exactly once.
  virtual void call(ByteView method, bool reads, Done done) = 0;
  /// Runs a read on this node's durable replica, which may be old. nullopt: there is none now.
  virtual std::optional<Bytes> read_replica(ByteView method) = 0;
  /// Without a replica: whether the object has had events since the last call. It may miss some.
  virtual bool take_event_signal() { return false; }
  /// Charges what the frontend keeps for that connection to the node's budget for clients.
  virtual void set_buffered(ConnectionId /*connection*/, std::size_t /*bytes*/) {}
  virtual FrontendStatus status() const = 0;
  virtual Duration now() const = 0;
  /// Asks for on_turn, in place of the previous request.
  virtual void wake_after(Duration delay) = 0;
  virtual void note(const NoteDeclaration& what) = 0;
};

class Frontend {
 public:
  virtual ~Frontend() = default;
  virtual void on_open(ConnectionId /*connection*/) {}
  /// Returns how many bytes it has taken. The host offers the rest again, with any that follow.
  virtual std::size_t on_bytes(ConnectionId connection, ByteView bytes) = 0;
  virtual void on_drained(ConnectionId /*connection*/) {}
  virtual void on_closed(ConnectionId /*connection*/) {}
  /// No further bytes are offered. The connections close once all calls have ended.
  virtual void on_stopping() {}
  /// Follows each batch of the other events, and of the node's steps while a connection is open.
  virtual void on_turn() {}
};

class FrontendFactory {
 public:
  virtual ~FrontendFactory() = default;
  /// The object plugin whose methods the frontend sends. Empty: any.
  virtual std::string object_type() const = 0;
  /// The ALPN names that a TLS port accepts, with the preferred one first.
  virtual std::vector<std::string> tls_protocols() const { return {}; }
  /// The host outlives the frontend.
  virtual std::unique_ptr<Frontend> create(FrontendHost& host, const Config& config) const = 0;
};

}  // namespace parley
