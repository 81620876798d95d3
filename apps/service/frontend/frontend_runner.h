// SPDX-License-Identifier: Apache-2.0
//
// Runs one frontend on one node. It keeps each connection's input until the frontend takes it, and
// passes the frontend's calls to the object service. The production host supplies connections that
// are sockets, and the simulator supplies its own. Pure.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "apps/service/frontend/event_signal.h"
#include "apps/service/object_service.h"
#include "core/api/frontend.h"

namespace parley {

/// What carries the bytes of one connection. No function calls the runner before it returns.
class FrontendLink {
 public:
  virtual ~FrontendLink() = default;
  virtual void send(ByteView bytes) = 0;
  virtual std::size_t unsent() const = 0;
  /// Ends the connection after the bytes that were sent. The runner has forgotten the link.
  virtual void close() = 0;
  /// Follows each turn that has concerned the connection. It may call the runner.
  virtual void resume() = 0;
};

class FrontendRunner final : private FrontendHost {
 public:
  /// While a client leaves this much unread, the frontend gets none of its further requests.
  static constexpr std::size_t unsent_max = std::size_t{256} << 10;

  struct Setup {
    std::string port;    ///< The name of the [[frontend]].
    std::string object;  ///< Its name.
    std::function<std::unique_ptr<Frontend>(FrontendHost& host)> create;
    std::function<bool(InstanceId object)> is_ready;
    /// The frontend has thrown an exception, or has broken its contract.
    std::function<void(const std::string& what)> on_fault;
    /// Follows each turn.
    std::function<void()> on_turn{};
  };

  /// The service outlives the runner. The frontend gets its first turn from a task of the driver.
  FrontendRunner(ObjectService& service, Setup setup, Duration request_timeout);
  ~FrontendRunner() override;
  FrontendRunner(const FrontendRunner&) = delete;

  void set_request_timeout(Duration timeout) { request_timeout_ = timeout; }

  /// The link lives until its `close` is called, or until `on_lost`.
  ConnectionId open(FrontendLink& link);
  void receive(ConnectionId connection, ByteView bytes);
  /// The client sends nothing more. It is closed once the frontend has used its earlier requests.
  void on_input_ended(ConnectionId connection);
  /// The client has read all that was sent.
  void on_drained(ConnectionId connection);
  void on_lost(ConnectionId connection);
  /// To be called whenever the node has taken steps.
  void on_settled();
  /// Offers no further input, and closes all connections once the calls have ended.
  void stop();

  /// Whether the frontend waits for more bytes of that connection.
  bool wants_input(ConnectionId connection) const;
  /// Whether the link must call on_drained once it has no unsent bytes.
  bool awaits_drain(ConnectionId connection) const;
  std::size_t input_bytes(ConnectionId connection) const;
  /// What the frontend keeps for that connection in buffers of its own.
  std::size_t buffered_bytes(ConnectionId connection) const;
  bool has_calls() const { return !calls_.empty(); }
  /// Of the methods in flight.
  std::size_t call_bytes() const { return call_bytes_; }
  std::uint64_t calls_total(CallResultKind kind) const;
  const std::map<const NoteDeclaration*, std::uint64_t>& notes() const { return notes_; }

 private:
  struct Client {
    FrontendLink* link = nullptr;  ///< Null once it is closed, until the frontend has been told.
    std::string input{};
    std::size_t taken = 0;  ///< The start of `input` that the frontend has used.
    std::size_t buffered = 0;
    bool is_starved = true;  ///< The frontend takes nothing until more arrives.
    bool is_paused = false;
    bool has_ended = false;
    bool awaits_drain = false;  ///< The frontend has seen unsent bytes.
  };
  struct PendingCall {
    Done done;
    std::size_t size;
  };

  void send(ConnectionId connection, ByteView bytes) override;
  std::size_t unsent(ConnectionId connection) override;
  void close(ConnectionId connection) override;
  void pause_reading(ConnectionId connection, bool is_paused) override;
  void call(ByteView method, bool reads, Done done) override;
  std::optional<Bytes> read_replica(ByteView method) override;
  bool take_event_signal() override;
  void set_buffered(ConnectionId connection, std::size_t bytes) override;
  FrontendStatus status() const override;
  Duration now() const override { return service_.driver().now(); }
  void wake_after(Duration delay) override { wake_timer_->start_after(delay); }
  void note(const NoteDeclaration& what) override { ++notes_[&what]; }

  const Client* find_open(ConnectionId connection) const;
  Client* touch(ConnectionId connection);
  /// Null if this node takes no calls of the object now.
  const InstanceRoute* route() const;
  bool takes_input(const Client& client) const;
  void on_result(std::uint64_t number, const CallResult& result);
  void turn_soon();
  void turn();
  void offer_input(ConnectionId connection, Client& client);
  template <class Event>
  bool survives(const Event& event);
  void close_all();

  ObjectService& service_;
  Setup setup_;
  Duration request_timeout_;
  /// Tasks and answers that come after the runner has gone see that this has expired.
  std::shared_ptr<const void> life_ = std::make_shared<char>();
  std::map<ConnectionId, Client> clients_;
  std::set<ConnectionId> touched_;  ///< Since the last turn.
  std::map<std::uint64_t, PendingCall> calls_;
  std::map<CallResultKind, std::uint64_t> results_;
  std::map<const NoteDeclaration*, std::uint64_t> notes_;
  std::size_t call_bytes_ = 0;
  ConnectionId last_connection_ = 0;
  std::uint64_t last_call_ = 0;
  bool turns_soon_ = false;
  bool is_stopping_ = false;
  EventSignal events_{service_};
  std::unique_ptr<ServiceDriver::Timer> wake_timer_;
  std::unique_ptr<Frontend> frontend_;
};

}  // namespace parley
