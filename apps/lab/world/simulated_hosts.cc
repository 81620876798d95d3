// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/simulated_hosts.h"

#include <algorithm>

#include "apps/service/resp_settings.h"
#include "core/api/managed_object.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// The true time of day when a run begins.
constexpr Duration simulated_epoch = std::chrono::hours{24 * 365 * 50};
/// Jumps are between 2 s and about two years, forwards or backwards.
constexpr std::uint64_t jump_doublings = 26;
/// No caller has this request, so nobody waits for the reply.
constexpr RequestId host_request{0xFFFF'FFFF};

const SessionObject* session_object_of(const Tables& tables, const InstanceRoute& route) {
  if (route.id.value > tables.objects.size()) return nullptr;
  return dynamic_cast<const SessionObject*>(tables.objects[route.id.value - 1U].get());
}

}  // namespace

SimulatedHosts::SimulatedHosts(World& world, const Tables& tables, bool with_clocks,
                               ClockMutation mutation)
    : world_(world),
      tables_(tables),
      timed_(with_clocks ? timed_object(tables) : nullptr),
      mutation_(mutation) {}

const InstanceRoute* SimulatedHosts::timed_object(const Tables& tables) {
  for (const InstanceRoute& route : tables.instances) {
    const SessionObject* object = session_object_of(tables, route);
    if (object == nullptr || object->managed() == nullptr) continue;
    if (!tables.deployment.objects[route.id.value - 1U].is_byzantine()) return &route;
  }
  return nullptr;
}

bool SimulatedHosts::has_clocks(const Tables& tables) {
  return timed_object(tables) != nullptr ||
         std::ranges::any_of(tables.deployment.objects, &ObjectEntry::is_byzantine);
}

void SimulatedHosts::on_booted(PrincipalId node, bool needs_latest_version) {
  for (const InstanceRoute& route : tables_.instances) {
    if (!route.hosts.contains(node) || session_object_of(tables_, route) == nullptr) continue;
    // In a simulation, only the calls of DApps can have ids. A ManagedObject, such as kv, also has
    // methods that depend on the version.
    const Deployment& deployment = tables_.deployment;
    const bool gets_ids = !deployment.dapps.empty() && is_callable(deployment, route.name);
    const auto* const engine = dynamic_cast<const ObjectEngine*>(world_.machine(node, route.id));
    const bool is_managed = session_object_of(tables_, route)->managed() != nullptr;
    const bool rises = gets_ids || needs_latest_version ||
                       (is_managed && engine != nullptr && engine->supports_ids());
    world_.submit(node, route.id, host_request, port_engine_settings,
                  SharedBytes{encode_engine_settings(
                      {}, rises ? cluster_version_supported : cluster_version_baseline)});
  }
  if (timed_ == nullptr || !timed_->hosts.contains(node)) return;
  const AgreedClock clock{node, ++boots_, resp_of(tables_.deployment).clock_skew_max, mutation_};
  hosts_.insert_or_assign(node, Host{clock, world_.now()});
}

/// A report of a wrong clock counts for a while after the clock is corrected, so the minority is
/// the same throughout a run.
bool SimulatedHosts::jump(PrincipalId node, Prng& prng) {
  const PrincipalSet wrong = ever_wrong_ | PrincipalSet{node};
  const auto is_replica = [&](const ObjectEntry& object) {
    return object.is_byzantine() && object.membership.members.contains(node);
  };
  // The replicas of a Byzantine backend exchange no reports, so any of them may be wrong.
  if (timed_ == nullptr ? std::ranges::none_of(tables_.deployment.objects, is_replica)
                        : 2 * wrong.size() >= timed_->membership->members.size()) {
    return false;
  }
  ever_wrong_ = wrong;
  const Duration size = 2s * (std::int64_t{1} << prng.below(jump_doublings));
  errors_[node] = prng.below(2) == 0 ? size : -size;
  return true;
}

Duration SimulatedHosts::wall_time(PrincipalId node) const {
  const auto error = errors_.find(node);
  return simulated_epoch + world_.now() + (error == errors_.end() ? Duration{} : error->second);
}

ClockReading SimulatedHosts::read(PrincipalId node) const {
  return {world_.now() - hosts_.at(node).booted + 1s, wall_time(node)};
}

void SimulatedHosts::tell_time(PrincipalId node) {
  const std::vector<ObjectEntry>& objects = tables_.deployment.objects;
  for (std::size_t position = 0; position < objects.size(); ++position) {
    if (!objects[position].is_byzantine() || !objects[position].hosts().contains(node)) continue;
    const auto now_ms = static_cast<std::uint64_t>(wall_time(node) / 1ms);
    world_.submit(node, object_instance(position), host_request, port_host_clock,
                  SharedBytes{encode_host_clock(now_ms, false)});
  }
}

void SimulatedHosts::exchange_reports(PrincipalId node, Host& host) {
  const auto& engine = dynamic_cast<const ObjectEngine&>(*world_.machine(node, timed_->id));
  const ClockReading now = read(node);
  for (const auto& [peer, bytes] : engine.host_reports()) {
    Reader in{bytes};
    host.clock.receive(peer, read_clock_report(in), now.monotonic);
  }
  // The first members, whatever they are by now: the minority is counted among these.
  host.clock.update(now, timed_->membership->members, {});
  if (!engine.settings()) return;
  Bytes reports;
  (timed_->hosts - PrincipalSet{node}).for_each([&](PrincipalId peer) {
    append_host_report(reports, peer, written([&](Writer& out) {
                         write_clock_report(out, host.clock.report_for(peer, now));
                       }));
  });
  world_.submit(node, timed_->id, host_request, port_host_reports, SharedBytes{reports});
}

std::optional<Violation> SimulatedHosts::poll() {
  for (std::uint32_t node = 0; node < world_.nodes_count(); ++node) tell_time(PrincipalId{node});
  for (auto& [node, host] : hosts_) {
    if (!world_.alive(node)) continue;
    exchange_reports(node, host);
    if (host.clock.source() < TimeSource::Holdover) continue;
    const Duration time = host.clock.time_at(read(node).monotonic);
    const Duration error = std::chrono::abs(time - (simulated_epoch + world_.now()));
    if (error <= 2 * resp_of(tables_.deployment).clock_skew_max) continue;
    return Violation{"agreed_time",
                     "node " + tables_.deployment.principals[node.value].name +
                         ": expected its clock to agree with the majority, found it " +
                         std::to_string(error / 1ms) + " ms off"};
  }
  return std::nullopt;
}

}  // namespace parley
