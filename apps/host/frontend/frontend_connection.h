// SPDX-License-Identifier: Apache-2.0
//
// The socket of one client of a frontend. It handles TLS, reads while the frontend wants more, and
// charges buffered requests and unread replies to the node's budgets for clients.
#pragma once

#include "apps/host/node/port_entrance.h"
#include "apps/host/redis/client_resources.h"
#include "apps/service/frontend/frontend_runner.h"

namespace parley {

class FrontendConnection final : public FrontendLink, private resp::BufferBudget::Client {
 public:
  /// All of these outlive the connection.
  struct Parts {
    EventLoop& loop;
    resp::ClientResources& resources;
    FrontendRunner& runner;
    /// The socket is closed. The caller must destroy the connection later, from a task of its own.
    std::function<void(const FrontendConnection& connection)> on_gone;
  };

  /// Owns `fd`.
  FrontendConnection(Parts parts, int fd, std::string peer, std::shared_ptr<PortEntrance> port);

  void start();
  /// Closes the socket at once.
  void finish();

  void send(ByteView bytes) override;
  std::size_t unsent() const override;
  void close() override;
  void resume() override;

 private:
  enum class Stage : std::uint8_t {
    Handshake,
    Open,      ///< The runner knows the connection only in this stage.
    Flushing,  ///< The last replies are being sent.
    Draining,  ///< Unread input would make a close reset the connection, and lose those replies.
    Closed,
  };

  void on_granted(resp::BufferKind /*kind*/) override { resume(); }
  void on_expired(resp::BufferKind /*kind*/) override { finish(); }
  void on_evicted(resp::BufferKind kind) override;
  bool evictable(resp::BufferKind /*kind*/) const override { return true; }
  bool can_wait(resp::BufferKind /*kind*/) const override { return false; }

  void open();
  void on_readable();
  void on_writable();
  void receive(ByteView bytes);
  bool flush();
  void await_requests();
  void overflow(resp::Overflow which);

  Parts parts_;
  std::string peer_;
  PortVisit visit_;
  std::unique_ptr<TlsChannel> tls_;  ///< Null: none.
  Stage stage_ = Stage::Handshake;
  ConnectionId id_ = 0;
  std::string output_;  ///< What the frontend has sent in this turn.
  std::size_t read_size_ = 0;
  bool awaits_drain_ = false;
  resp::BufferBudget::Share requests_;
  resp::BufferBudget::Share replies_;
  std::unique_ptr<ClientSocket> socket_;
  LoopTimer timer_;
};

}  // namespace parley
