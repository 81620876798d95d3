// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/routing/quorum_stream.h"

#include <algorithm>

#include "core/kernel/kernel_notes.h"

namespace parley::routing {
namespace {

// A backlog must stay within a backend's window of unacknowledged messages.
constexpr std::size_t backlog_bytes_max = std::size_t{256} << 10;
constexpr std::size_t backlog_count_max = 64;

constexpr Duration pause_first = 250ms;
constexpr std::uint32_t pause_doublings_max = 6;

}  // namespace

QuorumStream::QuorumStream(const StreamSetting& setting, std::size_t stage)
    : setting_(setting),
      stage_(stage),
      plugin_(setting.rule.stages[stage].factory->create(setting.self,
                                                         setting.rule.stages[stage].config)),
      timer_(setting.outlet, setting.instance),
      pause_(setting.outlet, setting.instance) {}

void QuorumStream::send(Broadcast message, const PrincipalSet& members) {
  if (message.record.size() < staged_size_min) {
    const PrincipalId peer = message.to.members().front();
    if (backlogs_.contains(peer)) return defer(peer, message.record);
  }
  const PrincipalSet first = first_recipients(message.to, members);
  first.for_each([&](PrincipalId peer) { release(peer); });
  setting_.send_directly(first, message.record);
  if (first == message.to) return;
  (message.to - first).for_each([&](PrincipalId peer) { defer(peer, message.record); });
  if (timer_.start(std::min(setting_.rule.stages[stage_].escalate_after, setting_.heartbeat()))) {
    targets_ = unheard_ = first;
    awaited_index_ = setting_.status().last;
  }
}

/// The plugin selects among the members, because the recipients may include learners and lack
/// members that are down. A majority of the recipients would then be no quorum.
PrincipalSet QuorumStream::first_recipients(const PrincipalSet& recipients,
                                            const PrincipalSet& members) {
  if (recipients.size() < 2 || pause_.is_running()) return recipients;
  PrincipalSet voters;
  members.for_each([&](PrincipalId member) {
    if (member != setting_.self && setting_.covers({member})) voters.insert(member);
  });
  PrincipalSet targets = plugin_->targets(voters.empty() ? recipients : voters);
  if (recipients.includes(targets)) return targets;
  plugin_->on_escalation(targets - recipients);
  return recipients;
}

void QuorumStream::defer(PrincipalId peer, const SharedBytes& record) {
  Backlog& backlog = backlogs_[peer];
  backlog.records.push_back(record);
  backlog.bytes += record.size();
  if (backlog.bytes >= backlog_bytes_max || backlog.records.size() >= backlog_count_max) {
    release(peer);
  }
}

void QuorumStream::release(PrincipalId peer) {
  const auto backlog = backlogs_.extract(peer);
  if (backlog.empty()) return;
  for (const SharedBytes& record : backlog.mapped().records) {
    setting_.outlet.send_directly(setting_.instance, {peer, setting_.type, record}, true);
  }
}

void QuorumStream::on_heard(PrincipalId peer) {
  unheard_.erase(peer);
  plugin_->on_answer(peer);
}

void QuorumStream::on_timer(std::uint64_t timer) {
  if (pause_.expires(timer) || !timer_.expires(timer)) return;
  judge_targets();
  flush();
}

void QuorumStream::judge_targets() {
  const ReplicaStatus status = setting_.status();
  stalls_ = status.leads && status.committed < awaited_index_ ? stalls_ + 1 : 0;
  if (stalls_ == 0 && unheard_.empty()) return;
  setting_.outlet.note(kernel_notes::stage_escalated, {0, stage_});
  // A member with a stalled disk still answers heartbeats, so it cannot be told from the others.
  plugin_->on_escalation(unheard_.empty() ? targets_ : unheard_);
  if (stalls_ > 1) pause_.start(pause_first * (1u << std::min(stalls_ - 2, pause_doublings_max)));
}

void QuorumStream::flush() {
  while (!backlogs_.empty()) release(backlogs_.begin()->first);
}

}  // namespace parley::routing
