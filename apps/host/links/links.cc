// SPDX-License-Identifier: Apache-2.0
#include "apps/host/links/links.h"

#include <chrono>
#include <utility>

#include "apps/host/os/log.h"
#include "core/base/digest.h"

namespace parley {
namespace {

constexpr std::chrono::days expiry_warning_period{30};
/// Messages quote what unknown peers send, so any further ones share a single count.
constexpr std::size_t tls_failures_count_max = 64;

}  // namespace

bool LinkContext::met(PrincipalId peer, std::uint64_t its_incarnation, ByteView extensions) const {
  PeerLife& life = lives[peer.value];
  if (life.current != its_incarnation && life.previous == its_incarnation) return false;
  const std::uint64_t before = std::exchange(life.extensions, fingerprint(extensions));
  if (life.current == its_incarnation) {
    if (before != life.extensions) receiver.on_peer_greeted(peer, extensions);
    return true;
  }
  life.previous = std::exchange(life.current, its_incarnation);
  receiver.on_peer_greeted(peer, extensions);
  if (life.previous == 0) return true;
  if (worth_saying(++counters(peer).restarts)) {
    log_info(self_name(), name(peer) + " has restarted");
  }
  receiver.on_peer_restarted(peer);
  return true;
}

void LinkContext::refuse_evidence(PrincipalId peer, const std::string& address) const {
  const std::uint64_t count = ++statistics.refusals.evidence;
  if (!worth_saying(count)) return;
  log_warning(self_name(),
              "refused a peer that claims to be " + name(peer) + " at " + address +
                  ": it failed authentication with this node's keys. If it really is " +
                  name(peer) + ", compare the output of `parley keys show` on both nodes (" +
                  std::to_string(count) + " so far)");
}

void LinkContext::refuse_tls(const std::string& who, const TlsFailure& failure) const {
  LinkRefusals& refusals = statistics.refusals;
  const bool certificate = failure.kind == TlsFailure::Kind::Certificate;
  ++(certificate ? refusals.certificate : refusals.encryption);
  auto& counts = statistics.tls_failures;
  const bool own_count = counts.size() < tls_failures_count_max || counts.contains(failure.message);
  const std::uint64_t count = ++counts[own_count ? failure.message : std::string{}];
  if (!worth_saying(count)) return;
  log_warning(self_name(), "no link with " + who + ": " + failure.message + " (" +
                               std::to_string(count) + " so far)");
}

void LinkContext::refuse_legacy(PrincipalId peer, const std::string& source) const {
  ++statistics.refusals.hello;
  if (!worth_saying(++counters(peer).legacy_hellos)) return;
  log_error(self_name(), "refused " + name(peer) + " at " + source +
                             ": it runs Parley 0.1.0 (link version 2), which cannot share a " +
                             "cluster with this version. Stop all nodes, upgrade all of them, " +
                             "then start them; see docs/upgrading.md");
}

Links::Links(EventLoop& loop, const Tables& tables, const Keys& keys, PrincipalId self,
             std::uint64_t incarnation, LinkReceiver& receiver, const LinkPatience& patience,
             Resolver resolver)
    : statistics_{.peers = std::vector<LinkCounters>(tables.deployment.principals.size()),
                  .refusals = {}},
      lives_(tables.deployment.principals.size()),
      greeter_(tables, keys, self, incarnation),
      context_{.loop = loop,
               .deployment = tables.deployment,
               .self = self,
               .greeter = greeter_,
               .tls = tls_,
               .receiver = receiver,
               .statistics = statistics_,
               .lives = lives_,
               .patience = patience,
               .resolver = std::move(resolver),
               .dial_tcp = [this](PrincipalId peer) { transport(LinkKind::Tcp).dial(peer); }} {
  add_new_peers();
}

Links::~Links() = default;

void Links::add_new_peers() {
  const std::size_t count = context_.deployment.principals.size();
  statistics_.peers.resize(count);
  lives_.resize(count);
  while (kind_of_peer_.size() < count) {
    const PrincipalId peer{static_cast<std::uint32_t>(kind_of_peer_.size())};
    kind_of_peer_.push_back(kind(context_.self, peer));
    address_of_peer_.push_back(context_.address(peer));
  }
  for (auto& transport : transports_) {
    if (transport != nullptr) transport->grow();
  }
}

void Links::reload(const Reload& next) {
  greeter_.reload(next);
  add_new_peers();
  for (PrincipalId peer{0}; peer.value < address_of_peer_.size(); ++peer.value) {
    const std::string& address = context_.address(peer);
    if (std::exchange(address_of_peer_[peer.value], address) == address) continue;
    log_info(context_.self_name(),
             std::string{base_name(context_.name(peer))} +
                 (address.empty() ? " has been removed" : " has moved to " + address));
    for (auto& transport : transports_) {
      if (transport != nullptr) transport->forget_address(peer);
    }
  }
}

/// Datagram links repeat their hellos anyway.
void Links::greet_again() {
  flush();
  Transport& tcp = transport(LinkKind::Tcp);
  for (PrincipalId peer{0}; peer.value < address_of_peer_.size(); ++peer.value) {
    const bool was_linked = tcp.linked(peer);
    tcp.forget_address(peer);
    if (was_linked) tcp.dial(peer);
  }
}

LinkKind Links::kind(PrincipalId from, PrincipalId to) const {
  const LinkKind declared = link_kind(context_.deployment, from, to);
  return declared == LinkKind::Tls ? LinkKind::Tcp : declared;
}

void Links::use_tls(LinkTls tls) {
  tls_ = std::move(tls);
  for (auto& transport : transports_) {
    if (transport != nullptr) transport->on_tls_changed();
  }
  if (tls_.identity() == nullptr) return;
  const std::int64_t expiry = tls_.identity()->expiry();
  const auto soon = std::chrono::system_clock::now() + expiry_warning_period;
  if (expiry > std::chrono::system_clock::to_time_t(soon)) return;
  log_warning(context_.self_name(), "this node's link certificate expires on " + utc_text(expiry));
}

Transport& Links::transport(LinkKind kind) {
  auto& slot = transports_[static_cast<std::size_t>(kind)];
  if (slot == nullptr) {
    slot = kind == LinkKind::Tcp   ? make_tcp_transport(context_)
           : kind == LinkKind::Udp ? make_udp_transport(context_)
                                   : make_multicast_transport(context_);
  }
  return *slot;
}

Status Links::listen() {
  if (tls_.identity() == nullptr && needs_certificate(context_.deployment, context_.self)) {
    return Error{ErrorCode::Configuration,
                 "node '" + context_.self_name() + "' has tls links but no certificate"};
  }
  // Always tcp: it answers strangers with a hello, which makes wrong addresses visible.
  bool used[3] = {true, false, false};
  for (std::uint32_t peer = 0; peer < context_.deployment.principals.size(); ++peer) {
    used[static_cast<std::size_t>(kind(PrincipalId{peer}, context_.self))] = true;
    used[static_cast<std::size_t>(kind_of_peer_[peer])] = true;
  }
  for (const LinkKind one : {LinkKind::Tcp, LinkKind::Udp, LinkKind::Multicast}) {
    if (!used[static_cast<std::size_t>(one)]) continue;
    if (Status listening = transport(one).listen(); !listening) return listening;
  }
  return {};
}

void Links::dial(const PrincipalSet& peers) {
  peers.for_each([&](PrincipalId peer) {
    if (peer != context_.self && !context_.deployment.principals[peer.value].removed)
      transport(kind_of_peer_[peer.value]).dial(peer);
  });
}

void Links::send(PrincipalId to, const Frame& frame) {
  if (context_.deployment.principals[to.value].removed) return;
  const bool fits = frame_size(frame) <= datagram_frame_size_max;
  transport(fits ? kind_of_peer_[to.value] : LinkKind::Tcp).send(to, frame);
}

void Links::flush() {
  for (auto& transport : transports_) {
    if (transport != nullptr) transport->flush();
  }
}

bool Links::linked(PrincipalId peer) const {
  const auto& transport = transports_[static_cast<std::size_t>(kind_of_peer_[peer.value])];
  return transport != nullptr && transport->linked(peer);
}

bool Links::hears(PrincipalId peer) const {
  const auto& transport = transports_[static_cast<std::size_t>(kind(peer, context_.self))];
  return transport != nullptr && transport->hears(peer);
}

void Links::resume(PrincipalId peer) {
  for (auto& transport : transports_) {
    if (transport != nullptr) transport->resume(peer);
  }
}

void Links::stop_receiving() {
  for (auto& transport : transports_) {
    if (transport != nullptr) transport->stop_receiving();
  }
}

bool Links::idle() const {
  for (const auto& transport : transports_) {
    if (transport != nullptr && !transport->idle()) return false;
  }
  return true;
}

}  // namespace parley
