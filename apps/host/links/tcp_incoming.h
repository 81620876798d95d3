// SPDX-License-Identifier: Apache-2.0
//
// The receiving end of a TCP link (tcp_transport.cc). It authenticates the dialler, passes its
// frames to the receiver, and acknowledges progress so that the dialler can tell a slow link from a
// dead one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "apps/host/links/link_frame.h"
#include "apps/host/links/link_stream.h"
#include "apps/host/links/links.h"

namespace parley {

class IncomingLink {
 public:
  /// `greeted` reports the authenticated peer and its incarnation; `close` destroys this object.
  IncomingLink(LinkContext& context, int fd, std::string address,
               std::function<void(PrincipalId, std::uint64_t)> greeted,
               std::function<void()> close);

  std::optional<PrincipalId> from() const { return from_; }
  /// Whether data has arrived recently, or reading is paused by this node.
  bool delivers() const;
  void resume();
  /// Whether the peer was accepted without TLS, which is now required of it.
  bool lacks_tls() const;

 private:
  void on_readable();
  /// These return false if the connection must be closed.
  bool detect_tls(std::uint8_t first_byte);
  bool check_tls(PrincipalId claimed);
  bool take_messages();
  bool take(ByteView message);
  bool take_legacy(ByteView message);
  bool take_hello(ByteView message);
  bool answer(const Hello& hello);
  bool acknowledge(SteadyClock::time_point now);
  bool refuse(const std::string& why);
  bool refuse(std::uint64_t& counter, const std::string& why);
  bool outlived() const;
  void on_timer();
  void on_closed();
  void finish();

  LinkContext& context_;
  std::string address_;
  std::uint64_t nonce_ = 0;          ///< 0: not greeted.
  std::optional<PrincipalId> from_;  ///< Proven.
  std::uint64_t incarnation_ = 0;
  LinkParser parser_;
  std::function<void(PrincipalId, std::uint64_t)> greeted_;
  std::function<void()> close_;
  bool started_ = false;  ///< The first byte has arrived.
  bool paused_ = false;
  bool completed_ = false;   ///< A message was completed since `progressed_at_`,
  std::size_t arrived_ = 0;  ///< and this many bytes have arrived.
  SteadyClock::time_point progressed_at_{};
  SteadyClock::time_point acknowledged_at_{};
  Descriptor socket_;
  LinkStream stream_;
  LoopTimer timer_;
};

}  // namespace parley
