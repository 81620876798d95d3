// SPDX-License-Identifier: Apache-2.0
//
// A session and its socket: reads while the session wants to, sends what it says,
// and leaves the client in such a way that the last reply still arrives.
//
// While the client does not read its replies, no command is run and its requests are read ahead
// into a backlog: it may not read before it has sent them all. Buffered requests, unread replies
// and the reply of a call in flight are charged to the port's budgets. A direct read reserves
// nothing, and gets only the room that the budget can spare when it runs.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "apps/host/node/port_entrance.h"
#include "apps/host/os/socket_threads.h"
#include "apps/host/redis/client_buffers.h"
#include "apps/kv/client_link.h"
#include "apps/kv/request_backlog.h"
#include "apps/kv/session.h"

namespace parley::resp {

class Connection final : public std::enable_shared_from_this<Connection>,
                         public BufferBudget::Client,
                         public ClientLink {
 public:
  /// What a connection needs of its port, which outlives it.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// Effect: the call is made; connection.answer follows, from a task of its own.
    virtual void submit(const std::shared_ptr<Connection>& connection, Ask ask) = 0;
    /// The same for an Ask for a direct read, which needs no space and has no value.
    virtual void ask_permission(std::weak_ptr<Connection> connection) = 0;
    /// The session has begun to send an RDB file.
    virtual void on_download(const std::shared_ptr<Connection>& connection) = 0;
    /// The socket is closed.
    virtual void on_gone(const Connection& connection) = 0;
    virtual ClientBuffers& buffers() = 0;
    virtual SocketThreads& socket_threads() = 0;
  };

  Connection(EventLoop& loop, int fd, Owner& owner, const PortFacts& facts, SessionHost& host,
             std::uint64_t id, std::string peer, std::shared_ptr<PortEntrance> port);

  void start();
  /// The call's answer; nullopt: none came in time.
  void take_answer(std::optional<ByteView> value) override;
  /// The call was not made.
  void refuse(std::string_view why) override;
  void resubmit(Ask ask) override;
  void read_directly(ReadPermit* permit) override;

  bool busy() const override { return session_.waiting() || unsent_bytes() > 0; }
  ClientInfo info() const override;
  std::uint64_t id() const { return session_.id(); }
  std::string_view port_name() const override { return visit_.port().name; }
  std::size_t unread_bytes() const override;

  Session& session() override { return session_; }
  void resume() override;
  void resume_soon() override;
  bool peer_has_closed() const override;
  bool has_unread_requests() const override;
  Duration idle_time() const override { return SteadyClock::now() - read_at_; }
  Duration silent_time() const override;
  void disconnect() override { finish(); }

 private:
  void on_granted(BufferKind kind) override;
  void on_expired(BufferKind kind) override;
  void on_evicted(BufferKind kind) override;
  bool evictable(BufferKind kind) const override;
  bool can_wait(BufferKind kind) const override;

  bool is_open() const { return socket_ != nullptr; }
  int fd() const { return is_open() ? socket_->fd() : -1; }
  std::size_t unsent_bytes() const { return is_open() ? socket_->unsent_bytes() : 0; }
  /// The session cannot go on before the client reads, or before there is space for a reply.
  bool held_up() const { return (is_open() && socket_->is_full()) || ask_; }
  /// What the client sends is dropped, so that it gets to read its replies.
  bool discards() const { return overflowed_ || session_.closing(); }
  std::size_t requests_bytes() const;
  std::size_t request_reservation() const;
  std::size_t next_read_size();
  void await_requests(std::size_t size);
  void charge();
  void watch_pipeline();
  void on_limit_timer();
  void overflow(Overflow which);

  void on_readable();
  void on_writable();
  bool receive(ByteView bytes);
  void drain();
  void advance();
  void serve();
  void submit_if_room();
  std::size_t reply_reservation_for(const Ask& ask) const;
  void end_call();
  bool awaits_rest_of_packet() const;
  bool fill();
  bool send();
  void begin_leaving();
  void finish();
  void restart_timer();

  Owner& owner_;
  PortVisit visit_;
  PortActivity::Traffic& traffic_;
  Duration idle_timeout_;
  Duration login_timeout_;
  SteadyClock::time_point opened_at_ = SteadyClock::now();
  SteadyClock::time_point read_at_ = opened_at_;
  Session session_;
  RequestBacklog backlog_;
  std::optional<Ask> ask_;    ///< Waits for space for its reply.
  std::size_t expected_ = 0;  ///< Reserved for the reply of the call in flight.
  BufferBudget::Share requests_;
  BufferBudget::Share replies_;
  BufferBudget::Share transfer_;
  /// The size of the last reply that could have been large. It predicts the next one.
  std::optional<std::size_t> likely_reply_bytes_;
  std::size_t uncredited_bytes_ = 0;  ///< Read since the client last counted as making progress.
  std::optional<SteadyClock::time_point> ask_waits_since_;
  bool stranger_ = false;            ///< The timer is that of the login.
  bool at_limit_ = false;            ///< The backlog is full, and `limit_timer_` runs.
  bool overflowed_ = false;          ///< No further request is accepted.
  std::string last_error_;           ///< To be sent after the replies, if `overflowed_`.
  std::unique_ptr<TlsChannel> tls_;  ///< Null: none.
  std::size_t packets_ = 0;          ///< The reads since the session last had nothing to do.
  bool has_popped_ = false;          ///< The output may hold elements that the store has given up.
  std::size_t drained_ = 0;          ///< Bytes thrown away since the client is being left.
  bool ended_ = false;               ///< The client says nothing more.
  bool leaving_ = false;
  std::unique_ptr<ClientSocket> socket_;  ///< Null once it is closed.
  LoopTimer timer_;
  LoopTimer limit_timer_;
};

}  // namespace parley::resp
