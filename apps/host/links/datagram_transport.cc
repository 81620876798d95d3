// SPDX-License-Identifier: Apache-2.0
//
// Frames in datagrams, to one peer (udp) or to a group that all nodes have joined
// (multicast). Loss is the network's; the kernel's retransmission makes up for it.
//
//   datagram = hello-message { message }     as link_frame.h writes them
//
// One whose hello Carries has as many frames behind it as fit into one packet, or a
// single longer one. In a multicast datagram the hello's `wanted` is the sender
// itself, and every node takes the frames that name it as a verifier.
//
// One whose hello Beats is for a single peer and says that its sender lives. It
// proves that by answering the peer's last nonce, and is answered at once when it
// does not. Frames are taken from whoever has proven itself lately, while they come
// from its address and its life.
//
// A peer that is not linked is sent beats at all addresses of its name, and the name is looked up
// again. Frames go to the address from which it last proved itself.
#include <algorithm>
#include <array>
#include <deque>

#include "apps/host/links/legacy_link.h"
#include "apps/host/links/link_frame.h"
#include "apps/host/links/links.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/socket.h"
#include "core/base/codec.h"

namespace parley {
namespace {

constexpr std::size_t packet_size_aim = 1'400;
constexpr std::size_t datagram_size_max = 65'000;
static_assert(datagram_frame_size_max + 2 * link_header_size + bare_hello_size_max <=
              datagram_size_max);
constexpr auto beat_interval = std::chrono::milliseconds{500};
constexpr auto silence_max = std::chrono::seconds{2};
constexpr std::size_t nonces_count = silence_max / beat_interval;  ///< That may be answered.
/// A peer that answers no newer nonce does not receive from this node, even if its beats arrive.
constexpr auto answered_age_max = std::chrono::milliseconds{2'750};
/// Beats between two lookups of a peer's name.
constexpr std::uint64_t unlinked_lookup_beats = 4;
constexpr std::uint64_t linked_lookup_beats = 60;
constexpr int datagrams_per_wakeup_max = 256;

class DatagramTransport final : public Transport {
 public:
  DatagramTransport(LinkContext& context, bool multicast)
      : context_(context),
        multicast_(multicast),
        peers_(context.deployment.principals.size()),
        beat_(context.loop, [this] { on_beat(); }) {}

  Status listen() override {
    const Result<SocketAddress> own = resolve_own_address(context_.listen_address());
    if (!own) return own.error();
    family_ = own->family();
    socket_.close();  // The socket of an earlier address may hold the port.
    Result<int> fd = -1;
    if (multicast_) {
      group_ = group_address();
      fd = join_group(*own);
    } else {
      fd = bind_udp(*own);
    }
    if (!fd) return fd.error();
    socket_ = Descriptor{context_.loop, *fd, [this] { on_readable(); }, [] {}};
    socket_.await_readable();
    receiving_ = true;
    on_beat();
    return {};
  }

  void dial(PrincipalId peer) override {
    Peer& to = peers_[peer.value];
    if (to.lookup != nullptr || nonces_.empty()) return;
    to.lookup = std::make_unique<NameLookup>(context_.loop, context_.address(peer),
                                             context_.resolver, [this, peer](bool changed) {
                                               if (changed) on_addresses(peer);
                                             });
    to.lookup->refresh();
    on_addresses(peer);
  }

  void grow() override { peers_.resize(context_.deployment.principals.size()); }

  void forget_address(PrincipalId peer) override {
    peers_[peer.value] = Peer{};
    std::erase(unflushed_, peer);
  }

  void send(PrincipalId to, const Frame& frame) override {
    dial(to);
    Peer& peer = peers_[to.value];
    const std::size_t size = link_header_size + frame_size(frame);
    if (!peer.address) return;  // Not known yet.
    ++context_.counters(to).sent_frames;
    // One multicast datagram serves all destinations of the same bytes.
    if (multicast_ && last_.body == frame.body && last_.evidence == frame.evidence) return;
    if (multicast_) last_ = frame;
    Bytes& packet = multicast_ ? group_packet_ : peer.packet;
    if (!packet.empty() && packet.size() + size > packet_size_aim) transmit(to, packet);
    if (packet.empty()) {
      packet = link_message(
          context_.greeter.hello(HelloKind::Carries, multicast_ ? context_.self : to, 0, 0));
    }
    append_link_frame(packet, frame);
    if (!multicast_ && !peer.unflushed) {
      peer.unflushed = true;
      unflushed_.push_back(to);
    }
  }

  void flush() override {
    if (multicast_ && !group_packet_.empty()) transmit(context_.self, group_packet_);
    last_ = {};
    for (const PrincipalId to : unflushed_) {
      Peer& peer = peers_[to.value];
      peer.unflushed = false;
      if (!peer.packet.empty()) transmit(to, peer.packet);
    }
    unflushed_.clear();
  }

  bool linked(PrincipalId peer) const override {
    return hears(peer) && SteadyClock::now() - peers_[peer.value].answered_at < answered_age_max;
  }

  bool hears(PrincipalId peer) const override {
    const auto proven = peers_[peer.value].proven_at;
    return proven && SteadyClock::now() - *proven < silence_max;
  }

  void resume(PrincipalId /*peer*/) override {}
  void stop_receiving() override { receiving_ = false; }
  bool idle() const override { return true; }

 private:
  struct Peer {
    std::unique_ptr<NameLookup> lookup;  ///< Null: not dialled.
    bool unflushed = false;
    std::optional<SocketAddress> address;
    Bytes packet;
    std::uint64_t nonce = 0;  ///< Its last one.
    std::optional<SteadyClock::time_point> proven_at;
    SteadyClock::time_point answered_at{};  ///< When the newest nonce that it answered was made.
  };
  struct Nonce {
    std::uint64_t value;
    SteadyClock::time_point made_at;
  };

  /// An administratively scoped group (RFC 2365) that the deployment's name picks.
  SocketAddress group_address() const {
    const std::uint64_t number = deployment_number(context_.deployment.name);
    const std::string text = "239.255." + std::to_string(number & 0xFF) + "." +
                             std::to_string((number >> 8) & 0xFF) + ":" +
                             std::to_string(20'000 + (number >> 16) % 10'000);
    return resolve_address(text, true).value();
  }

  /// Peers expect datagrams from the advertised address, so its interface is preferred.
  Result<int> join_group(const SocketAddress& listener) const {
    const Result<SocketAddress> advertised = resolve_own_address(context_.address(context_.self));
    if (advertised) {
      if (Result<int> fd = bind_multicast(group_, *advertised)) return fd;
    }
    return bind_multicast(group_, listener);
  }

  void transmit(PrincipalId to, Bytes& packet) {
    transmit(to, multicast_ ? group_ : *peers_[to.value].address, packet);
    packet.clear();
  }

  void transmit(PrincipalId to, const SocketAddress& address, ByteView packet) {
    const ssize_t done = ::sendto(socket_.fd(), packet.data(), packet.size(), MSG_NOSIGNAL,
                                  address.pointer(), address.size);
    LinkCounters& counters = context_.counters(to);
    if (done > 0) {
      counters.sent_bytes += static_cast<std::uint64_t>(done);
    } else {
      ++counters.dropped_queue_full;
    }
  }

  void on_beat() {
    beat_.start_after(beat_interval);
    if (nonces_.size() == nonces_count) nonces_.pop_front();
    nonces_.push_back({random_number(), SteadyClock::now()});
    ++beats_;
    for (std::uint32_t index = 0; index < peers_.size(); ++index) {
      if (peers_[index].lookup == nullptr) continue;
      const PrincipalId peer{index};
      beat(peer);
      if (beats_ % (linked(peer) ? linked_lookup_beats : unlinked_lookup_beats) != 0) continue;
      peers_[index].lookup->refresh();
      if (!hears(peer))
        send_to_all(peer, legacy_probe(context_.greeter.legacy_hello(HelloKind::Beats, peer)));
    }
  }

  void on_addresses(PrincipalId id) {
    Peer& peer = peers_[id.value];
    const std::vector<SocketAddress>& addresses = peer.lookup->addresses();
    if (addresses.empty()) return;
    if (!peer.address || std::count(addresses.begin(), addresses.end(), *peer.address) == 0) {
      peer.address = addresses.front();
    }
    send_to_all(id, beat_for(id));
  }

  Bytes beat_for(PrincipalId to) const {
    return link_message(
        context_.greeter.hello(HelloKind::Beats, to, nonces_.back().value, peers_[to.value].nonce));
  }

  void beat(PrincipalId to) {
    Bytes packet = beat_for(to);
    if (linked(to)) return transmit(to, packet);
    send_to_all(to, packet);
  }

  void send_to_all(PrincipalId to, ByteView packet) {
    if (multicast_) return transmit(to, group_, packet);
    for (const SocketAddress& address : peers_[to.value].lookup->addresses()) {
      if (address.family() == family_) transmit(to, address, packet);
    }
  }

  void on_readable() {
    for (int reads = 0; reads < datagrams_per_wakeup_max; ++reads) {
      SocketAddress from;
      from.size = sizeof(from.storage);
      const ssize_t size =
          ::recvfrom(socket_.fd(), buffer_.data(), buffer_.size(), 0, from.pointer(), &from.size);
      if (size < 0) break;
      if (receiving_) take(from, ByteView{buffer_}.first(static_cast<std::size_t>(size)));
    }
    context_.receiver.settle();
    socket_.await_readable();
  }

  void take(const SocketAddress& source, ByteView datagram) {
    LinkMessages messages{datagram};
    LinkRefusals& refusals = context_.statistics.refusals;
    const std::optional<ByteView> head = messages.next();
    if (!head) {
      if (const std::optional<ByteView> legacy = messages.legacy()) {
        return take_legacy(*legacy, source);
      }
      return static_cast<void>(++refusals.corrupt);
    }
    const Result<SealedHello> sealed = context_.greeter.read(*head);
    if (!sealed) return static_cast<void>(++refusals.hello);
    const Hello& hello = sealed->hello;
    if (multicast_ && hello.principal == context_.self) return;  // Our own voice.
    const bool carries = hello.kind == HelloKind::Carries;
    if (multicast_ && !carries && hello.wanted != context_.self) return;  // For another.
    const PrincipalId to = multicast_ && carries ? hello.principal : context_.self;
    if (hello.wanted != to || hello.principal == context_.self ||
        !comes_from(hello.principal, source)) {
      return static_cast<void>(++refusals.hello);
    }
    // Beats are still needed if this node sends datagrams to the peer.
    if (context_.tls.required_from(hello.principal) &&
        (carries || context_.tls.encrypts_to(hello.principal))) {
      if (multicast_ && carries) return;  // For other members of the group.
      return context_.refuse_tls(
          context_.name(hello.principal) + " at " + source.text(),
          {TlsFailure::Kind::Protocol, "it sent a datagram, but the link's kind is tls"});
    }
    if (carries) return take_frames(hello, messages);
    take_beat(*sealed, source);
  }

  bool comes_from(PrincipalId peer, const SocketAddress& source) {
    dial(peer);
    const std::vector<SocketAddress>& addresses = peers_[peer.value].lookup->addresses();
    // A group is spoken to from the group's port.
    return std::any_of(addresses.begin(), addresses.end(), [&](const SocketAddress& address) {
      return multicast_ ? source.same_host(address) : source == address;
    });
  }

  void take_legacy(ByteView message, const SocketAddress& source) {
    const std::optional<Hello> hello = decode_legacy_hello(message);
    if (!hello) return;  // A probe that is meant for a 0.1.0 node.
    if (!context_.greeter.knows(*hello) || hello->principal == context_.self ||
        !comes_from(hello->principal, source)) {
      return static_cast<void>(++context_.statistics.refusals.hello);
    }
    context_.refuse_legacy(hello->principal, source.text());
    // Parley 0.1.0 logs a version mismatch only on TCP.
    context_.dial_tcp(hello->principal);
  }

  void take_beat(const SealedHello& sealed, const SocketAddress& source) {
    const Hello& hello = sealed.hello;
    const PrincipalId from = hello.principal;
    Peer& peer = peers_[from.value];
    peer.nonce = hello.nonce;
    const auto answered = std::find_if(nonces_.begin(), nonces_.end(), [&](const Nonce& nonce) {
      return nonce.value == hello.answered;
    });
    // It cannot know our nonce yet.
    if (answered == nonces_.end())
      return transmit(from, multicast_ ? group_ : source, beat_for(from));
    if (!context_.greeter.proves(sealed, HelloKind::Beats, hello.answered)) {
      return context_.refuse_evidence(from, source.text());
    }
    if (!context_.met(from, hello.incarnation, hello.extensions)) {
      return static_cast<void>(++context_.statistics.refusals.outlived);
    }
    const bool is_new = !linked(from);
    peer.proven_at = SteadyClock::now();
    peer.answered_at = std::max(peer.answered_at, answered->made_at);
    peer.address = source;
    if (is_new) beat(from);
  }

  void take_frames(const Hello& hello, LinkMessages& messages) {
    const PrincipalId from = hello.principal;
    LinkRefusals& refusals = context_.statistics.refusals;
    if (!hears(from) || hello.incarnation != context_.lives[from.value].current) {
      return static_cast<void>(++refusals.outlived);
    }
    LinkCounters& counters = context_.counters(from);
    while (const std::optional<ByteView> frame = messages.next()) {
      ++counters.received_frames;
      counters.received_bytes += link_header_size + frame->size();
      // A congested peer's datagrams are lost, as on any busy network.
      if (!context_.receiver.congested(from)) context_.receiver.on_frame(from, *frame);
    }
    if (!messages.finished()) ++refusals.corrupt;
  }

  LinkContext& context_;
  bool multicast_;
  bool receiving_ = false;
  int family_ = AF_INET;
  SocketAddress group_;
  Descriptor socket_;
  std::vector<Peer> peers_;
  std::uint64_t beats_ = 0;
  std::deque<Nonce> nonces_;  ///< Of the last beats, the newest behind.
  Bytes group_packet_;
  Frame last_;
  std::vector<PrincipalId> unflushed_;
  std::array<std::uint8_t, std::size_t{64} << 10> buffer_;
  LoopTimer beat_;
};

}  // namespace

std::unique_ptr<Transport> make_udp_transport(LinkContext& context) {
  return std::make_unique<DatagramTransport>(context, false);
}

std::unique_ptr<Transport> make_multicast_transport(LinkContext& context) {
  return std::make_unique<DatagramTransport>(context, true);
}

}  // namespace parley
