// SPDX-License-Identifier: Apache-2.0
//
// A session with whatever carries its bytes: a socket in production, and a simulated client in the
// simulator.
#pragma once

#include "apps/kv/call_batcher.h"
#include "apps/kv/session.h"

namespace parley::resp {

class ClientLink : public CallBatcher::Caller {
 public:
  void answer(std::optional<ByteView> value) final {
    if (!value || !session().delays_answer(*value)) take_answer(value);
  }
  void read_directly(ReadPermit* permit) override {
    session().read_directly(permit, reply_limit_min);
    resume();
  }
  /// Gives the result of its call to the session, and resumes it.
  virtual void take_answer(std::optional<ByteView> value) = 0;
  /// Code that changes the session from outside must resume the link afterwards.
  virtual Session& session() = 0;
  virtual void resume() = 0;
  /// The same from a task of its own.
  virtual void resume_soon() = 0;
  /// Whether bytes have arrived that the session has not been given yet.
  virtual bool has_unread_requests() const = 0;
  /// Since the last bytes were read.
  virtual Duration idle_time() const = 0;
  /// Since the last bytes arrived or were sent, even if the node was not running then. It is
  /// Duration::max() if the connection has been reset.
  virtual Duration silent_time() const { return idle_time(); }
  /// Closes the connection at once.
  virtual void disconnect() = 0;
  virtual ClientInfo info() const = 0;
  /// Which of the node's Redis ports the client has connected to.
  virtual std::string_view port_name() const { return {}; }
  /// The replies that the client has not read yet.
  virtual std::size_t unread_bytes() const = 0;
  /// A call is in progress, or replies wait to be sent.
  virtual bool busy() const = 0;
};

}  // namespace parley::resp
