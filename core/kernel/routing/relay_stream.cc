// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/routing/relay_stream.h"

#include <algorithm>
#include <utility>

#include "core/kernel/kernel_notes.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley::routing {
namespace {

// These bound a backend without flow control. Beyond them, its messages may be reordered or lost.
constexpr std::size_t waiting_count_max = 256;
constexpr std::size_t in_flight_count_max = 1'024;
constexpr std::size_t in_flight_bytes_max = std::size_t{16} << 20;

/// Release 0.2.0 accepts a relayed message from before its issuer's restart, which a backend's
/// recovery need not tolerate. An object has no history id while a member may run that release.
/// The cluster version would not tell, because it stays at 2 for an object without clients.
bool may_have_earlier_release(const StreamSetting& setting) {
  const RecoveryGuard* const guard = setting.outlet.recovery_guard();
  if (guard == nullptr) return false;
  const auto* const exchange = dynamic_cast<const histories::HistoryExchange*>(guard->histories());
  const auto* const history = exchange == nullptr ? nullptr : exchange->find(setting.instance);
  return history != nullptr && history->state().stage != histories::Stage::Identified;
}

}  // namespace

RelayStream::RelayStream(const StreamSetting& setting, PathHealth& health)
    : setting_(setting),
      health_(health),
      wait_timer_(setting.outlet, setting.instance),
      stall_timer_(setting.outlet, setting.instance) {
  for (std::size_t i = 0; i < setting.rule.stages.size(); ++i) {
    const StageRoute& stage = setting.rule.stages[i];
    if (stage.relays && stage.owned_factory == nullptr) {
      plugins_[i] = stage.factory->create(setting.self, stage.config);
    }
  }
}

void RelayStream::send(Broadcast message, const PrincipalSet& members) {
  members_ = members;
  waiting_.push_back({++last_number_, std::move(message)});
  send_ready(waiting_.size() > waiting_count_max ? waiting_.front().number : 0);
}

RelayStream::Path RelayStream::path_for(const Broadcast& message) const {
  const PrincipalSet avoided = health_.avoided();
  const PrincipalSet audience = message.to - avoided;
  if (audience.size() < 2 || !setting_.covers(audience) || may_have_earlier_release(setting_))
    return {};
  const PrincipalSet issuers =
      setting_.rule.issuers & setting_.tables.instance(setting_.instance)->hosts;
  for (const auto& [position, plugin] : plugins_) {
    const StageRoute& stage = setting_.rule.stages[position];
    const std::optional<PrincipalId> target =
        stage.target_name.empty() ? stage.target
                                  : setting_.machine.principal_named(stage.target_name);
    const RelayedStatement statement{setting_.self, audience, issuers, target, 1};
    const PrincipalSet reached = reached_without(*plugin, statement, {});
    const bool saves = !plugin->next_hops(statement, setting_.self).includes(audience);
    if (saves && !reached.empty() && (reached & avoided).empty()) {
      return {position, audience, reached - audience};
    }
  }
  return {};
}

bool RelayStream::would_overtake(const Waiting& waiting, const Path& path) const {
  return std::ranges::any_of(in_flight_, [&](const InFlight& earlier) {
    return earlier.number < waiting.number && earlier.path != path &&
           !(earlier.owed & waiting.message.to).empty();
  });
}

void RelayStream::send_ready(std::uint64_t overdue) {
  PrincipalSet blocked;
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto waiting = next++;
    const Broadcast& message = waiting->message;
    if ((message.to & blocked).empty()) {
      const Path path = path_for(message);
      if (waiting->number <= overdue || !would_overtake(*waiting, path)) {
        transmit(*waiting, path);
        waiting_.erase(waiting);
        continue;
      }
    }
    if (message.record.size() >= staged_size_min) blocked |= message.to;
  }
  drop_finished();
  start_timers();
}

void RelayStream::transmit(const Waiting& waiting, const Path& path) {
  const SharedBytes& record = waiting.message.record;
  setting_.send_directly(waiting.message.to - path.audience, record);
  if (path.audience.empty()) return;
  const PublicationId id = setting_.outlet.send_relayed(
      {setting_.instance, setting_.type, setting_.self, path.audience, {}, record}, path.stage);
  in_flight_.push_back({waiting.number, id, record, path, path.audience});
  in_flight_bytes_ += record.size();
}

/// An acknowledgement covers the earlier messages too. If one of them was lost, the backend
/// notices the gap sooner than a timer would.
void RelayStream::on_acknowledged(PrincipalId peer, PublicationId id) {
  const auto found = std::ranges::find(in_flight_, id, &InFlight::id);
  if (found == in_flight_.end() || !found->owed.contains(peer)) return;
  std::for_each(in_flight_.begin(), found + 1, [&](InFlight& sent) { sent.owed.erase(peer); });
  stalled_.erase(peer);
  found->path.helpers.for_each([&](PrincipalId helper) { health_.on_acknowledged(helper); });
  send_ready();
}

void RelayStream::on_timer(std::uint64_t timer) {
  if (wait_timer_.expires(timer)) return send_ready(waited_);
  if (!stall_timer_.expires(timer)) return;
  if (!stalled_.empty() && !in_flight_.empty()) escalate();
  send_ready();
}

void RelayStream::escalate() {
  const InFlight& oldest = in_flight_.front();
  setting_.outlet.note(kernel_notes::stage_escalated, {oldest.id.value, oldest.path.stage});
  const PrincipalSet& helpers = oldest.path.helpers;
  const bool helper_failed = !helpers.empty() && stalled_.includes(oldest.path.audience);
  health_.on_missed(helper_failed ? helpers : stalled_);
  // A relay that is no member has nothing to send to this node, so its silence means nothing.
  (helpers - members_).for_each([&](PrincipalId helper) { health_.on_heard(helper); });
  for (InFlight& sent : in_flight_) {
    setting_.send_directly(sent.owed & stalled_, sent.record);
    sent.owed -= stalled_;
  }
}

void RelayStream::drop_finished() {
  while (!in_flight_.empty() &&
         (in_flight_.front().owed.empty() || in_flight_.size() > in_flight_count_max ||
          in_flight_bytes_ > in_flight_bytes_max)) {
    in_flight_bytes_ -= in_flight_.front().record.size();
    in_flight_.pop_front();
  }
}

/// The stall timer measures the time between acknowledgements, and not the age of a message. On a
/// saturated link every message is old, and sending them again would only add to the queue.
void RelayStream::start_timers() {
  if (!waiting_.empty() && wait_timer_.start(setting_.heartbeat())) waited_ = last_number_;
  if (in_flight_.empty()) return;
  const DisseminationRoute& rule = setting_.rule;
  const Duration batching = rule.batch ? 2 * rule.batch->delay : Duration{};
  if (!stall_timer_.start(rule.stages[in_flight_.front().path.stage].escalate_after + batching)) {
    return;
  }
  stalled_.clear();
  for (const InFlight& sent : in_flight_) stalled_ |= sent.owed;
}

void RelayStream::flush() {
  for (const Waiting& waiting : std::exchange(waiting_, {})) transmit(waiting, {});
}

}  // namespace parley::routing
