// SPDX-License-Identifier: Apache-2.0
//
// How a node's frames reach its peers: one Transport per link kind, and Links,
// which gives each frame to the transport that the deployment names for the pair.
// A link may lose frames, never alter, reorder by intent or invent them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/control/start/founding_order.h"
#include "apps/control/start/greeter.h"
#include "apps/host/links/link_frame.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/os/name_lookup.h"
#include "apps/host/tls/link_tls.h"
#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// Who takes what links bring. Calls come on the loop's thread.
class LinkReceiver {
 public:
  virtual ~LinkReceiver() = default;
  /// `frame` is valid during the call.
  virtual void on_frame(PrincipalId from, ByteView frame) = 0;
  virtual void on_peer_restarted(PrincipalId peer) = 0;
  /// The extensions of a peer's authenticated hello, before any frame that depends on them.
  virtual void on_peer_greeted(PrincipalId /*peer*/, ByteView /*extensions*/) {}
  /// A TCP connection has begun or ended, so earlier frames from or to that peer may be lost.
  virtual void on_connection_changed() {}
  /// The frames of one wake-up have been given.
  virtual void settle() = 0;
  /// Whether the link from `peer` had better not be read for now.
  virtual bool congested(PrincipalId peer) const = 0;
};

/// What happened on the links with one peer since the start.
struct LinkCounters {
  std::uint64_t sent_frames = 0;
  std::uint64_t sent_bytes = 0;
  std::uint64_t received_frames = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t dropped_queue_full = 0;
  std::uint64_t dropped_too_long = 0;
  std::uint64_t connects = 0;
  std::uint64_t connect_failures = 0;
  std::uint64_t redials = 0;  ///< Connections given up because they delivered nothing.
  std::uint64_t restarts = 0;
  std::uint64_t legacy_hellos = 0;  ///< Refused because the peer runs Parley 0.1.0.
  std::uint64_t queue_bytes = 0;    ///< A gauge.
  /// The latest attempt to connect found the peer's host up, and nothing listening there.
  bool is_stopped = false;
};

/// What came over links from nobody in particular and was thrown away.
struct LinkRefusals {
  std::uint64_t hello = 0;       ///< Not a hello, another deployment, not for us.
  std::uint64_t evidence = 0;    ///< A hello that does not prove who sent it.
  std::uint64_t corrupt = 0;     ///< A checksum that does not fit.
  std::uint64_t too_long = 0;    ///< A length over the maximum.
  std::uint64_t crowded = 0;     ///< Closed for a newer one: too many of one peer, or of strangers.
  std::uint64_t silent = 0;      ///< No hello in time.
  std::uint64_t outlived = 0;    ///< Of a life of the peer that has ended.
  std::uint64_t unfinished = 0;  ///< A frame that stopped arriving.
  std::uint64_t certificate = 0;  ///< One end refused the certificate of the other.
  std::uint64_t encryption = 0;   ///< Only one end uses TLS, or TLS failed for another reason.
};

struct LinkStatistics {
  std::vector<LinkCounters> peers;  ///< By principal.
  LinkRefusals refusals;
  /// By message, so that a frequent failure does not keep a new one out of the log.
  std::map<std::string, std::uint64_t> tls_failures{};
};

/// Which start of its process a peer is in, as its hellos have proven.
struct PeerLife {
  std::uint64_t current = 0;     ///< Incarnations; 0: never heard.
  std::uint64_t previous = 0;    ///< Whatever still comes of it is outdated.
  std::uint64_t extensions = 0;  ///< The fingerprint of those of its latest hello.
};

/// How long the other end of a link may take, and is left alone where it cannot be reached.
struct LinkPatience {
  Duration greeting = 5s;  ///< For the handshake of an accepted connection.
  Duration frame = 10s;    ///< An accepted connection is closed after this long without progress.
  /// The dialler redials after this long without an answer or an acknowledgement.
  Duration silence = 2500ms;
  Duration rest_min = 20ms;  ///< After the first attempt that failed, then twice as long,
  Duration rest_max = 2s;    ///< up to this.
  /// The same bound while nobody accepts the connection. A peer that starts without its data must
  /// hear from this node before it founds a cluster (core/kernel/recovery/object_history.h).
  Duration absent_rest_max() const { return rest_max / 5; }

  /// A keepalive is sent after this long without an acknowledgement.
  Duration keepalive() const { return silence * 3 / 10; }
  /// The least time between acknowledgements. Shorter than keepalive(), so each keepalive gets one.
  Duration acknowledgement() const { return silence / 5; }
};

/// What every transport of a node works with.
struct LinkContext {
  EventLoop& loop;
  const Deployment& deployment;
  PrincipalId self;
  const Greeter& greeter;
  const LinkTls& tls;
  LinkReceiver& receiver;
  LinkStatistics& statistics;
  std::vector<PeerLife>& lives;  ///< By principal.
  LinkPatience patience;
  Resolver resolver;
  std::function<void(PrincipalId)> dial_tcp;  ///< Whatever the kind of the link.
  FilePath directory{};  ///< The node's. Without it, `parley apply --found` gets no answer.

  const std::string& name(PrincipalId principal) const {
    return deployment.principals[principal.value].name;
  }
  const std::string& address(PrincipalId principal) const {
    return deployment.principals[principal.value].address;
  }
  /// What this node's listeners bind.
  const std::string& listen_address() const {
    const PrincipalEntry& own = deployment.principals[self.value];
    return own.listen.empty() ? own.address : own.listen;
  }
  const std::string& self_name() const { return name(self); }
  LinkCounters& counters(PrincipalId peer) const { return statistics.peers[peer.value]; }
  /// Effect: the peer is in this life, as a hello has proven; a new one is reported.
  /// False: that life has ended, and the hello was on its way for long.
  bool met(PrincipalId peer, std::uint64_t its_incarnation, ByteView extensions) const;
  /// Effect: counts and says, not too often, that somebody could not prove to be `peer`.
  void refuse_evidence(PrincipalId peer, const std::string& address) const;
  /// Counts a connection with `who` that TLS has ended, and logs it at growing intervals.
  void refuse_tls(const std::string& who, const TlsFailure& failure) const;
  /// Counts a hello of Parley 0.1.0, and logs the upgrade steps at growing intervals.
  void refuse_legacy(PrincipalId peer, const std::string& source) const;
};

class Transport {
 public:
  virtual ~Transport() = default;
  /// Effect: listens. The error names the address.
  virtual Status listen() = 0;
  /// Effect: begins to reach for the peer, if it has not.
  virtual void dial(PrincipalId peer) = 0;
  /// Makes room for the principals that a reload has appended.
  virtual void grow() = 0;
  /// Drops the peer's address and what is queued for it. The next dial reads the address again.
  virtual void forget_address(PrincipalId peer) = 0;
  /// Effect: queues the frame, or drops and counts it when the queue is full.
  virtual void send(PrincipalId to, const Frame& frame) = 0;
  /// Effect: what is queued leaves as far as the system takes it.
  virtual void flush() = 0;
  virtual bool linked(PrincipalId peer) const = 0;  ///< What is sent has a way.
  virtual bool hears(PrincipalId peer) const = 0;   ///< The peer's frames have a way.
  /// The peer is no longer congested.
  virtual void resume(PrincipalId peer) = 0;
  /// Closes the connections that the context's new TLS settings no longer permit.
  virtual void on_tls_changed() {}
  /// Effect: takes nothing in any more.
  virtual void stop_receiving() = 0;
  virtual bool idle() const = 0;  ///< Nothing is queued for a linked peer.
};

/// What no datagram takes goes over tcp, whatever the link.
inline constexpr std::size_t datagram_frame_size_max = 64'000;

std::unique_ptr<Transport> make_tcp_transport(LinkContext& context);
std::unique_ptr<Transport> make_udp_transport(LinkContext& context);
std::unique_ptr<Transport> make_multicast_transport(LinkContext& context);

/// Where a driver puts the frames that its node sends.
class FrameOutlet {
 public:
  virtual ~FrameOutlet() = default;
  virtual void send(PrincipalId to, const Frame& frame) = 0;
  virtual void flush() = 0;
  /// Frames of this peer are welcome again.
  virtual void resume(PrincipalId peer) = 0;
};

class Links final : public FrameOutlet {
 public:
  /// `tables` and `keys` outlive the links. `incarnation`: of this start of the process.
  Links(EventLoop& loop, const Tables& tables, const Keys& keys, PrincipalId self,
        std::uint64_t incarnation, LinkReceiver& receiver, const LinkPatience& patience = {},
        Resolver resolver = system_resolver);
  ~Links() override;

  /// Sets the certificate and the pairs that use TLS. A node with `tls` links calls it before
  /// listen(). Later calls keep every connection whose kind has not changed.
  void use_tls(LinkTls tls);
  void set_directory(FilePath directory) { context_.directory = std::move(directory); }
  Greeter& greeter() { return greeter_; }
  const LinkTls& tls() const { return tls_; }
  /// Listens on every kind of link that leads to this node. A later call moves the listeners to the
  /// node's present address, and keeps the connections.
  Status listen();
  /// Takes in appended principals, and redials peers whose address has changed. Other connections
  /// stay. Precondition: `tables` has been updated to `next.tables`.
  void reload(const Reload& next);
  /// Repeats the handshake with every peer before the next frame. Queued frames may be lost.
  void greet_again();
  void dial(const PrincipalSet& peers);
  void send(PrincipalId to, const Frame& frame) override;
  void flush() override;
  void resume(PrincipalId peer) override;
  /// Whether the peer has recently acknowledged what this node sends.
  bool linked(PrincipalId peer) const;
  /// Whether frames or keepalives of the peer have recently arrived.
  bool hears(PrincipalId peer) const;
  void stop_receiving();
  bool idle() const;
  const LinkStatistics& statistics() const { return statistics_; }

 private:
  void add_new_peers();
  Transport& transport(LinkKind kind);
  /// The transport that carries frames from `from` to `to`. That of a `tls` link is TCP.
  LinkKind kind(PrincipalId from, PrincipalId to) const;

  LinkStatistics statistics_;
  std::vector<PeerLife> lives_;
  Greeter greeter_;
  LinkTls tls_;
  LinkContext context_;
  std::vector<LinkKind> kind_of_peer_;
  std::vector<std::string> address_of_peer_;  ///< As the transports know it.
  std::unique_ptr<Transport> transports_[3];
};

}  // namespace parley
