// SPDX-License-Identifier: Apache-2.0
//
// Frames over TCP. One connection a direction: whoever has something to send
// dials and sends; whoever accepts reads. Writes are whole queues, reads are whole
// buffers. Neither talks to a stranger, nor gives one the place of a peer:
//
//   dialler   Dials(n)      Confirms(m), frames and keepalives ...
//   acceptor      Answers(n; m)          acknowledgements ...
//
// On a `tls` link all of this travels inside TLS (link_stream.h), on the same port.
//
// The acceptor acknowledges whenever it has made progress, at a bounded rate, and also while it
// pauses for backpressure. The dialler sends a keepalive when no acknowledgement has come for a
// while, and redials after LinkPatience::silence. TCP's own acknowledgements would not do: a hung
// proxy or middlebox keeps sending them.
#include <algorithm>
#include <list>
#include <optional>

#include "apps/host/links/links.h"
#include "apps/host/links/tcp_incoming.h"
#include "apps/host/links/tcp_outgoing.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/socket.h"
#include "core/base/prng.h"

namespace parley {
namespace {

/// A peer needs one connection to us, two while a broken one goes unnoticed.
constexpr std::ptrdiff_t incoming_per_peer_max = 2;
/// Connections whose other end has not said who it is, beside one of each peer: all may dial at
/// once, when a node comes or another one goes.
constexpr std::size_t strangers_max = 64;
/// The same while descriptors are scarce.
constexpr std::size_t reserved_strangers_max = 4;

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(LinkContext& context)
      : context_(context),
        jitter_(random_number()),
        acceptor_(context.loop, context.self_name(),
                  [this](int fd, const SocketAddress& peer) { on_connection(fd, peer); }),
        outgoing_(context.deployment.principals.size()) {}

  Status listen() override { return acceptor_.listen(context_.listen_address()); }

  void dial(PrincipalId peer) override { outgoing(peer); }

  void grow() override { outgoing_.resize(context_.deployment.principals.size()); }

  void forget_address(PrincipalId peer) override {
    outgoing_[peer.value].reset();
    std::erase(unflushed_, peer);
    context_.counters(peer).queue_bytes = 0;
  }

  void send(PrincipalId to, const Frame& frame) override {
    outgoing(to).queue(frame);
    if (std::find(unflushed_.begin(), unflushed_.end(), to) == unflushed_.end()) {
      unflushed_.push_back(to);
    }
  }

  void flush() override {
    for (const PrincipalId peer : unflushed_) outgoing_[peer.value]->flush();
    unflushed_.clear();
  }

  bool linked(PrincipalId peer) const override {
    const auto& link = outgoing_[peer.value];
    return link != nullptr && link->linked();
  }

  bool hears(PrincipalId peer) const override {
    return std::any_of(incoming_.begin(), incoming_.end(),
                       [&](const auto& link) { return link->from() == peer && link->delivers(); });
  }

  void resume(PrincipalId peer) override {
    for (const auto& link : incoming_) {
      if (link->from() == peer) link->resume();
    }
  }

  void on_tls_changed() override {
    incoming_.remove_if([](const auto& link) { return link->lacks_tls(); });
    for (const auto& link : outgoing_) {
      if (link != nullptr) link->on_tls_changed();
    }
  }

  void stop_receiving() override {
    acceptor_.close();
    incoming_.clear();
  }

  bool idle() const override {
    return std::all_of(outgoing_.begin(), outgoing_.end(), [](const auto& link) {
      return link == nullptr || !link->linked() || link->pending() == 0;
    });
  }

 private:
  OutgoingLink& outgoing(PrincipalId peer) {
    auto& link = outgoing_[peer.value];
    if (link == nullptr) link = std::make_unique<OutgoingLink>(context_, peer, jitter_);
    return *link;
  }

  void on_connection(int fd, const SocketAddress& peer) {
    tune_link(fd);
    const auto place = incoming_.emplace(incoming_.end());
    *place = std::make_unique<IncomingLink>(
        context_, fd, peer.text(),
        [this, place](PrincipalId from, std::uint64_t incarnation) {
          incoming_.splice(incoming_.end(), incoming_, place);  // Newest of its peer.
          make_room(from, incoming_per_peer_max);
          const auto& link = outgoing_[from.value];
          if (link != nullptr && context_.lives[from.value].current != incarnation) link->relink();
        },
        [this, place] { incoming_.erase(place); });
    // Who is honest greets at once, so the one that has waited longest goes.
    const std::size_t allowed = is_reserved_descriptor(fd) ? reserved_strangers_max : strangers_max;
    make_room(std::nullopt, static_cast<std::ptrdiff_t>(allowed + outgoing_.size()));
  }

  /// Of a peer, or of those that have not greeted.
  std::ptrdiff_t incoming_count(std::optional<PrincipalId> from) const {
    return std::count_if(incoming_.begin(), incoming_.end(),
                         [&](const auto& link) { return link->from() == from; });
  }

  /// Whoever has not proven who it is must not use up what the peers need. The oldest
  /// link is the likeliest to be dead.
  void make_room(std::optional<PrincipalId> from, std::ptrdiff_t links_max) {
    while (incoming_count(from) > links_max) {
      ++context_.statistics.refusals.crowded;
      incoming_.erase(std::find_if(incoming_.begin(), incoming_.end(),
                                   [&](const auto& link) { return link->from() == from; }));
    }
  }

  LinkContext& context_;
  Prng jitter_;
  Acceptor acceptor_;
  std::list<std::unique_ptr<IncomingLink>> incoming_;
  std::vector<std::unique_ptr<OutgoingLink>> outgoing_;
  std::vector<PrincipalId> unflushed_;
};

}  // namespace

std::unique_ptr<Transport> make_tcp_transport(LinkContext& context) {
  return std::make_unique<TcpTransport>(context);
}

}  // namespace parley
