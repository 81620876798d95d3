// SPDX-License-Identifier: Apache-2.0
//
// The sending end of a TCP link (tcp_transport.cc). It dials each address of the peer in turn until
// the handshake succeeds, writes the queued frames, and redials when the connection breaks or the
// peer stops acknowledging. Frames that are queued on a broken link are dropped. So is a copy of a
// frame that the connection has yet to deliver.
#pragma once

#include <string>

#include "apps/control/links/frames_in_transit.h"
#include "apps/host/links/link_frame.h"
#include "apps/host/links/link_queue.h"
#include "apps/host/links/link_stream.h"
#include "apps/host/links/links.h"
#include "apps/host/os/name_lookup.h"
#include "core/base/prng.h"

namespace parley {

class OutgoingLink {
 public:
  OutgoingLink(LinkContext& context, PrincipalId peer, Prng& jitter);

  void queue(const Frame& frame);
  void flush();
  /// Call when the peer has dialled with a new incarnation. Gives up a link to its previous one,
  /// which would lose what is now retransmitted, and dials without waiting for the back-off.
  void relink();
  /// Redials if the connection uses TLS and should not, or the reverse.
  void on_tls_changed();

  bool linked() const { return state_ == State::Linked; }
  std::size_t pending() const { return queue_.size() + stream_.unsent(); }

 private:
  enum class State { Resting, Resolving, Connecting, Securing, Greeting, Linked };
  /// What the timer waits for while there is a connection.
  enum class Wait { Keepalive, Answer, Grace };

  void forget_delivered();
  void dial();
  void on_resolved(bool changed);
  void connect();
  void on_writable();
  void on_readable();
  void continue_tls_handshake();
  void greet();
  void on_closed(const char* why);
  void refuse_tls(const TlsFailure& failure);
  void read_answer();
  void take_answer(ByteView message);
  void read_acknowledgements();
  void link();
  void wait_for(Wait wait, Duration delay);
  void on_timer();
  void refuse(const std::string& why);
  void retry(const std::string& why, bool timed_out = false);
  void log_lost(const std::string& why);

  LinkContext& context_;
  PrincipalId peer_;
  Prng& jitter_;
  State state_ = State::Resting;
  NameLookup lookup_;
  std::size_t address_ = 0;          ///< Index of the address that is tried next, or in use.
  std::size_t addresses_tried_ = 0;  ///< Since the last back-off.
  Descriptor socket_;
  LinkStream stream_;
  LinkParser parser_;
  std::uint64_t nonce_ = 0;  ///< Of the handshake in progress.
  LinkQueue queue_;
  std::uint64_t written_ = 0;  ///< Bytes that have left the queue. They are positions in transit_.
  FramesInTransit transit_;
  std::uint64_t checked_at_ = 0;  ///< The value of written_ at the last forget_delivered().
  bool blocked_ = false;
  unsigned attempts_ = 0;  ///< Since a link that lasted,
  unsigned hang_ups_ = 0;  ///< and links among them.
  SteadyClock::time_point linked_at_{};
  Wait wait_ = Wait::Answer;
  SteadyClock::time_point due_{};
  LoopTimer timer_;
};

}  // namespace parley
