// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/report_exchange.h"

#include <algorithm>
#include <utility>

#include "apps/host/dashboard/report_message.h"
#include "apps/host/dashboard/status_json.h"

namespace parley::dashboard {
namespace {

constexpr Duration first_retry_after = 100ms;

}  // namespace

ReportExchange::ReportExchange(EventLoop& loop, Links& links, PrincipalId self,
                               std::function<std::string()> own_report)
    : links_(links), self_(self), own_report_(std::move(own_report)), retry_(loop, [this] {
        finish_if_complete();
        if (done_) ask_silent_peers();
      }) {}

void ReportExchange::begin_round(const PrincipalSet& peers, std::function<void()> done) {
  round_began_ = SteadyClock::now();
  done_ = std::move(done);
  std::erase_if(peers_, [&](const auto& entry) { return !peers.contains(entry.first); });
  peers.for_each([&](PrincipalId peer) { peers_.try_emplace(peer, Peer{round_began_}); });
  links_.dial(peers);
  ask_silent_peers();
  finish_if_complete();
}

/// Requests are repeated, because a datagram may be lost and a link may still be coming up.
void ReportExchange::ask_silent_peers() {
  const auto stamp = static_cast<std::uint64_t>(round_began_.time_since_epoch().count());
  for (const auto& [id, peer] : peers_) {
    if (has_answered(peer) || !links_.linked(id)) continue;
    links_.send(id, encode_report_message({.to = id, .stamp = stamp}));
  }
  links_.flush();
  const Time now = SteadyClock::now();
  const Duration pause = std::max<Duration>(first_retry_after, now - round_began_);
  retry_.start_at(std::min<Time>(now + pause, round_began_ + round_time_max));
}

void ReportExchange::finish_if_complete() {
  const Time now = SteadyClock::now();
  const bool waits = std::ranges::any_of(peers_, [&](const auto& entry) {
    const auto& [id, peer] = entry;
    return !has_answered(peer) && (links_.linked(id) || now - peer.first_dialled < round_time_max);
  });
  if (!done_ || (waits && now - round_began_ < round_time_max)) return;
  retry_.cancel();
  std::exchange(done_, nullptr)();
}

bool ReportExchange::on_frame(PrincipalId from, ByteView frame) {
  const std::optional<ReportMessage> message = decode_report_message(frame);
  if (!message) return false;
  if (message->to != self_ || from == self_) return true;
  if (!message->is_reply) {
    links_.dial({from});
    // Replies would otherwise fill the queue of a link that is down. The driver flushes the links.
    if (!links_.linked(from)) return true;
    const std::string report = own_report_();
    links_.send(from,
                encode_report_message(
                    {.to = from, .stamp = message->stamp, .is_reply = true, .report = report}));
    return true;
  }
  const auto peer = peers_.find(from);
  const auto stamp = static_cast<std::uint64_t>(round_began_.time_since_epoch().count());
  if (peer == peers_.end() || message->stamp != stamp || has_answered(peer->second)) return true;
  if (std::optional<NodeReport> report = decode_report(message->report)) {
    peer->second.report = std::move(report);
    peer->second.asked = round_began_;
    finish_if_complete();
  }
  return true;
}

NodeStatus ReportExchange::status_of(PrincipalId peer) const {
  const Peer& known = peers_.at(peer);
  NodeStatus status;
  if (known.report) {
    status = answered_with(*known.report);
    const auto age =
        std::chrono::floor<std::chrono::milliseconds>(SteadyClock::now() - known.asked);
    status.age_ms = static_cast<std::uint64_t>(age.count());
  }
  if (has_answered(known)) return status;
  status.state = known.report ? NodeState::Stale : NodeState::Unreachable;
  status.reason = links_.linked(peer) ? "it did not answer within 1 s" : "the link to it is down";
  return status;
}

}  // namespace parley::dashboard
