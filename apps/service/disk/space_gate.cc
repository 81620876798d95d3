// SPDX-License-Identifier: Apache-2.0
#include "apps/service/disk/space_gate.h"

#include <algorithm>

namespace parley {
namespace {

constexpr Duration idle_offer_interval = 400ms;
constexpr Duration active_offer_interval = 10ms;
constexpr Duration offer_activity_time = 200ms;
/// A replica that does not catch up slows the writes down, but does not stop them.
constexpr Duration offer_lag_max = 2s;

}  // namespace

std::string no_space_error(std::string_view node, std::uint64_t bytes) {
  return std::string{no_space_code}.append("the disk of ").append(node) +
         " has no room for this write of " + std::to_string(bytes) +
         " bytes (delete data, or free or enlarge that disk)";
}

void SpaceGate::update(const Round& round) {
  const bool has_moved = round.position != round_.position || admitted_ != *answered_;
  if (round.offer != round_.offer || (has_moved && is_limited()))
    active_until_ = round.now + offer_activity_time;
  round_ = round;
  take(self_, {static_cast<std::uint64_t>(round.now / 1ms), round.position, round.offer},
       round.now);
  if (round.offer.is_ample() && !is_active()) return;
  if (round.now - reported_at_ < (is_active() ? active_offer_interval : idle_offer_interval))
    return;
  reported_at_ = round.now;
  is_report_due_ = true;
}

SharedBytes SpaceGate::report() const {
  return round_.offer.is_ample() ? SharedBytes{} : encode(replicas_.at(self_).report);
}

void SpaceGate::receive(PrincipalId peer, ByteView report, Duration now) {
  const std::optional<Report> decoded = decode<Report>(report);
  const auto known = replicas_.find(peer);
  if (!decoded) {
    replicas_.erase(peer);
  } else if (known == replicas_.end() || known->second.report.stamp != decoded->stamp) {
    take(peer, *decoded, now);
  }
}

void SpaceGate::take(PrincipalId from, const Report& report, Duration now) {
  Replica& replica = replicas_.try_emplace(from, Replica{.mark_bytes = *answered_}).first->second;
  replica.report = report;
  replica.heard_at = now;
  if (report.position < replica.mark_position && now - replica.marked_at < offer_lag_max) return;
  replica.included = std::exchange(replica.mark_bytes, *answered_);
  replica.mark_position = round_.position;
  replica.marked_at = now;
}

std::shared_ptr<void> SpaceGate::claim(std::uint64_t bytes) {
  admitted_ += bytes;
  return {nullptr, [answered = answered_, bytes](void*) { *answered += bytes; }};
}

bool SpaceGate::limits(PrincipalId node, const Replica& replica) const {
  return !replica.report.offer.is_ample() && round_.replicas.contains(node) &&
         round_.now - replica.heard_at < report_lifetime;
}

bool SpaceGate::is_limited() const {
  return std::ranges::any_of(replicas_,
                             [this](const auto& each) { return limits(each.first, each.second); });
}

PrincipalSet SpaceGate::full_replicas() const {
  PrincipalSet full;
  for (const auto& [node, replica] : replicas_) {
    if (limits(node, replica) && replica.report.offer.is_full()) full.insert(node);
  }
  return full;
}

/// One of the replicas, if the object would stop when all of them fail.
std::optional<PrincipalId> SpaceGate::first_needed(const PrincipalSet& replicas) const {
  for (const SpareMembers& need : round_.needs) {
    const PrincipalSet lost = replicas & need.working;
    if (lost.size() > need.spare) return lost.members().front();
  }
  return std::nullopt;
}

std::optional<SpaceGate::Objection> SpaceGate::objection(WriteKind kind,
                                                         std::uint64_t bytes) const {
  if (kind == WriteKind::Read) return std::nullopt;
  PrincipalSet objecting;
  PrincipalSet refusing;
  std::optional<Objection> brief;
  for (const auto& [node, replica] : replicas_) {
    if (!limits(node, replica)) continue;
    const SpaceOffer& offer = replica.report.offer;
    const std::uint64_t offered = kind == WriteKind::Growth ? offer.growth : offer.cleanup;
    const std::uint64_t unreported = admitted_ - replica.included;
    // A write that is larger than this gate's share goes alone.
    if (unreported + bytes <= offered / (unreported == 0 ? 1 : round_.writers)) continue;
    objecting.insert(node);
    if (bytes > offered && !offer.is_freeing) {
      refusing.insert(node);
    } else if (!offer.is_full() && !round_.may_lie) {
      // Otherwise a burst would use up the space that the replica needs for its compaction.
      brief = Objection{node, Delay::Brief};
    }
  }
  if (const auto node = first_needed(refusing)) return Objection{*node, Delay::Refusal};
  if (const auto node = first_needed(objecting)) return Objection{*node, Delay::UntilRoom};
  return brief;
}

}  // namespace parley
