// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/leader_mover.h"

#include <fmt/format.h>

#include "apps/control/revision/electorate.h"
#include "apps/control/revision/registry_frames.h"
#include "apps/service/leader_placement.h"
#include "apps/service/object_service.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

constexpr Duration leader_move_poll_interval = 20ms;
/// Calls pause during a transfer, so one that fails is not repeated at once. This also leaves the
/// health checks time to see a new leader before the old one is asked again.
constexpr Duration leader_move_retry_interval = 2s;

/// A clause about the backend. It is empty if the backend can move its leader while all nodes run.
std::string why_leader_stays(const Capabilities& backend, const ObjectEntry& object) {
  if (backend.declares(PARLEY_GUARANTEE_PARTITIONS)) return "it has no single leader";
  if (!backend.has(Capability::LeaderReports)) return "it does not report its leader";
  if (!backend.has(Capability::LeadershipTransfer))
    return "it cannot be asked to pass on its leadership";
  if (!object.is_byzantine() && wire_from(port_configuration, object.wires) == nullptr) return {};
  return "it passes on its leadership only when the leader stops, so restart that node instead";
}

}  // namespace

LeaderMover::LeaderMover(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment),
      health_(health),
      timer_(environment.driver().make_timer([this] { poll(); })) {}

Status LeaderMover::check(InstanceId object, std::optional<PrincipalId> to) const {
  const ObjectEntry& entry = *environment_.tables().deployment.object(object);
  const std::string why = why_leader_stays(environment_.service().capabilities(entry), entry);
  if (!why.empty()) {
    return Error{ErrorCode::Configuration,
                 fmt::format("backend {} cannot do that: {}", backend_name_of(entry), why)};
  }
  const InstanceHealth* const health = health_.find(object);
  if (health == nullptr) return Error{ErrorCode::Unavailable, "this node is still starting"};
  const PrincipalSet& members = health->view().membership->members;
  if (to && !members.contains(*to)) {
    return Error{ErrorCode::Configuration,
                 fmt::format("expected one of the members {}, found {}",
                             environment_.names(members), environment_.name(*to))};
  }
  if (!to && members.size() < 2) return Error{ErrorCode::Configuration, "it has only one member"};
  return {};
}

void LeaderMover::move(InstanceId object, std::optional<PrincipalId> to, Done done) {
  if (const Status possible = check(object, to); !possible) return done(possible.error());
  moves_.push_back({object, to, std::move(done), environment_.now() + patience});
  timer_->start_after({});
}

void LeaderMover::stop() {
  timer_->cancel();
  for (const Move& move : std::exchange(moves_, {}))
    move.done(Error{ErrorCode::Unavailable, "the node is stopping, so the outcome is unknown"});
}

void LeaderMover::poll() {
  for (auto at = moves_.begin(); at != moves_.end();) {
    const std::optional<Result<Moved>> result = advance(*at);
    if (result) at->done(*result);
    at = result ? moves_.erase(at) : std::next(at);
  }
  if (!moves_.empty()) timer_->start_after(leader_move_poll_interval);
}

std::optional<Result<LeaderMover::Moved>> LeaderMover::advance(Move& move) {
  const Duration now = environment_.now();
  const InstanceHealth* const health = health_.find(move.object);
  if (health == nullptr) return Error{ErrorCode::Unavailable, "the object has left this node"};
  // The verdict outlives a leader by up to a health window, so only later evidence counts.
  const std::optional<PrincipalId> leader = health->leader_since(now, move.deadline - patience);
  if (leader && !move.from) move.from = leader;
  if (leader && (move.to ? leader == move.to : leader != move.from))
    return Moved{move.from.value_or(*leader), *leader};
  if (now >= move.deadline) return timed_out(move, leader);
  if (!leader || now < move.asks_at) return std::nullopt;
  move.asks_at = now + leader_move_retry_interval;
  if (leader == environment_.self()) {
    transfer(move.object, move.to);
    return std::nullopt;
  }
  const SharedBytes request = written([&](Writer& out) {
    out.u16(move.object.value);
    if (move.to) out.varint(move.to->value);
  });
  revision::send_sealed(environment_, *leader, request, revision::SealedKind::LeaderMove);
  return std::nullopt;
}

Error LeaderMover::timed_out(const Move& move, std::optional<PrincipalId> leader) const {
  const std::string after = fmt::format("after {} s, ", patience / 1s);
  if (!leader) return {ErrorCode::Unavailable, after + "this node knows no leader with a quorum"};
  return {ErrorCode::Unavailable,
          fmt::format("{}{} is the leader. It hands over only to a member that is running and "
                      "keeps up with the log; check {} with `parley status`",
                      after, environment_.name(*leader),
                      move.to ? environment_.name(*move.to) : "the other members")};
}

void LeaderMover::transfer(InstanceId object, std::optional<PrincipalId> to) {
  const InstanceHealth* const health = health_.find(object);
  if (health == nullptr) return;
  const InstanceHealth::Verdict verdict = health->verdict(environment_.now());
  // A member whose disk is full would pass the leadership on again.
  PrincipalSet candidates =
      verdict.available - PrincipalSet{environment_.self()} - health_.full_replicas(object);
  if (to) candidates &= PrincipalSet{*to};
  if (!verdict.is_leader || !pursue_transfer(environment_.driver(), object, {candidates})) return;
  environment_.log(LogLevel::Info,
                   fmt::format("object {}: transferring the leadership at an operator's request",
                               environment_.tables().instance(object)->name));
}

bool LeaderMover::on_frame(PrincipalId from, ByteView frame) {
  const std::optional<ByteView> message = revision::open_registry_frame(
      environment_.greeter(), from, environment_.self(), frame, revision::SealedKind::LeaderMove);
  if (!message) return false;
  Reader in{*message};
  const InstanceId object{in.u16()};
  std::optional<PrincipalId> to;
  if (in.remaining() > 0) to = PrincipalId{static_cast<std::uint32_t>(in.varint())};
  const Deployment& deployment = environment_.tables().deployment;
  const ObjectEntry* const entry = deployment.object(object);
  // A Byzantine replica must not be able to disturb another object.
  if (in.finished() && entry != nullptr && entry->hosts().contains(from) &&
      (!to || to->value < deployment.principals.size()) &&
      revision::electorate_of(deployment, {}).trusted.contains(from))
    transfer(object, to);
  return true;
}

}  // namespace parley
