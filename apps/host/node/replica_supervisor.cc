// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/replica_supervisor.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/memory_limits.h"
#include "apps/service/resp_settings.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration supervisor_poll_min = 5ms;
constexpr Duration supervisor_poll_max = 50ms;
constexpr Duration supervisor_request_timeout = 1s;
constexpr Duration host_clock_interval = 200ms;
constexpr Duration log_time_timeout = 5s;
/// How long the cluster version of a new cluster waits for a member that has never started.
constexpr Duration founding_wait = 1s;
/// The logged time is reported as wrong when it is ahead by this much more than clock_skew_max.
constexpr Duration logged_time_slack = 5s;

ClockReading read_clocks() {
  return {SteadyClock::now().time_since_epoch(),
          std::chrono::system_clock::now().time_since_epoch()};
}

double in_seconds(Duration span) {
  return std::chrono::duration<double>{span}.count();
}

std::uint64_t whole_milliseconds(Duration time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time / 1ms, 1));
}

/// The host of an address, with one name for every loopback address.
std::string machine_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  return host.starts_with("127.") || host == "[::1]" ? "localhost" : host;
}

}  // namespace

ReplicaSupervisor::ReplicaSupervisor(const Parts& parts, const InstanceRoute& route,
                                     const SessionObject& object)
    : parts_(parts),
      route_(route),
      managed_(object.managed()),
      poll_interval_(std::clamp(resp_of(parts.tables.deployment).clock_skew_max / 20,
                                supervisor_poll_min, supervisor_poll_max)),
      timer_(parts.loop, [this] { on_timer(); }) {
  const RespSettings& resp = resp_of(parts.tables.deployment);
  if (has_quota() || resp.object == route.name) {
    clock_.emplace(parts.self, random_number() | 1, resp.clock_skew_max);
  }
}

void ReplicaSupervisor::start(std::uint64_t derived_quota) {
  const RespSettings& resp = resp_of(parts_.tables.deployment);
  const bool configured = resp.object == route_.name && resp.memory_quota > 0;
  offers_.set(parts_.self, {configured ? resp.memory_quota : derived_quota, configured});
  on_timer();
}

const ObjectEngine& ReplicaSupervisor::engine() const {
  return dynamic_cast<const ObjectEngine&>(*parts_.driver.node().machine(route_.id));
}

const std::string& ReplicaSupervisor::node_name() const {
  return parts_.tables.deployment.principals[parts_.self.value].name;
}

bool ReplicaSupervisor::takes_commands() const {
  return (!clock_ || clock_->source() != TimeSource::Unknown) && engine().settings().has_value();
}

std::uint64_t ReplicaSupervisor::stamp_ms() {
  const std::uint64_t stamp =
      whole_milliseconds(clock_->time_at(SteadyClock::now().time_since_epoch()));
  if (clock_->source() != TimeSource::Provisional || managed_ == nullptr) return stamp;
  stamped_provisionally_ = true;
  return stamp | stamp_provisional_bit;
}

Duration ReplicaSupervisor::logged_time() const {
  const SessionObject* const state = engine().committed_state();
  if (state == nullptr || managed_ == nullptr) return {};
  const std::uint64_t representable = Duration::max() / 1ms;
  return static_cast<std::int64_t>(std::min(state->managed()->logged_time_ms(), representable)) *
         1ms;
}

void ReplicaSupervisor::on_timer() {
  if (parts_.driver.has_failed()) return;
  const SharedMembership membership = parts_.driver.node().membership(route_.id);
  if (engine().is_byzantine()) {
    supervise_byzantine(*membership);
    return timer_.start_after(poll_interval_);
  }
  if (clock_) {
    const ClockReading now = read_clocks();
    receive_reports(now);
    submit_settings(*membership);
    update_clock(now, membership->members);
    send_reports(now, membership->members);
    report_clock_changes(now);
  } else {
    submit_settings(*membership);
  }
  timer_.start_after(clock_ || !engine().settings() ? poll_interval_ : Duration{1s});
}

// Replicas report only their QuotaOffer, and only to the clients.
void ReplicaSupervisor::supervise_byzantine(const Membership& membership) {
  const ClockReading now = read_clocks();
  const auto ignore = [](const std::optional<SharedBytes>&) {};
  if (clock_) clock_->update(now, {parts_.self}, {});
  if (now.monotonic >= next_clock_at_) {
    next_clock_at_ = now.monotonic + host_clock_interval;
    parts_.driver.request(route_.id, port_host_clock,
                          encode_host_clock(whole_milliseconds(now.wall), true),
                          supervisor_request_timeout, ignore);
  }
  if (engine().takes_calls()) {
    for (const auto& [peer, bytes] : engine().host_reports()) {
      Reader in{bytes};
      const QuotaOffer offer{in.varint(), in.flag()};
      if (in.ok()) offers_.set(peer, offer);
    }
    return submit_settings(membership);
  }
  if (!has_quota() || now.monotonic < next_reports_at_) return;
  next_reports_at_ = now.monotonic + AgreedClock::report_interval;
  const QuotaOffer& offer = offers_.of(parts_.self);
  Bytes reports;
  (route_.hosts - membership.members).for_each([&](PrincipalId client) {
    append_host_report(reports, client, written([&](Writer& out) {
                         out.varint(offer.bytes);
                         out.flag(offer.configured);
                       }));
  });
  parts_.driver.request(route_.id, port_host_reports, reports, supervisor_request_timeout, ignore);
}

// A report is a ClockReport and a QuotaOffer. Since cluster version 4, the version that the host
// has seen and whether it is a founder follow. What a later release appends is ignored.
void ReplicaSupervisor::receive_reports(const ClockReading& now) {
  for (const auto& [peer, bytes] : engine().host_reports()) {
    Reader in{bytes};
    const ClockReport report = read_clock_report(in);
    const QuotaOffer offer{in.varint(), in.flag()};
    if (!in.ok()) continue;
    clock_->receive(peer, report, now.monotonic);
    offers_.set(peer, offer);
    const std::uint64_t version = in.varint();
    if (in.flag()) {
      founders_.insert(peer);
    } else {
      founders_.erase(peer);
    }
    // A host without a replica, or one whose backend shows none, learns the version only here.
    if (version > reported_version_ && version <= version_to_offer()) {
      reported_version_ = static_cast<std::uint32_t>(version);
    }
  }
}

void ReplicaSupervisor::send_reports(const ClockReading& now, const PrincipalSet& members) {
  if (!engine().settings()) return;  // The node takes no requests yet.
  if (now.monotonic < next_reports_at_ && !clock_->is_starting(now.monotonic)) return;
  next_reports_at_ = now.monotonic + AgreedClock::report_interval;
  // Hosts that are no members need only the members, which they may know by their reports alone.
  PrincipalSet peers = members.contains(parts_.self) ? route_.hosts : members;
  for (const auto& [peer, bytes] : engine().host_reports()) peers.insert(peer);
  peers.erase(parts_.self);
  if (peers.empty()) return;
  const QuotaOffer& offer = offers_.of(parts_.self);
  Bytes reports;
  peers.for_each([&](PrincipalId peer) {
    append_host_report(reports, peer, written([&](Writer& out) {
                         write_clock_report(out, clock_->report_for(peer, now));
                         out.varint(offer.bytes);
                         out.flag(offer.configured);
                         out.varint(engine().cluster_version());
                         out.flag(founders_.contains(parts_.self));
                       }));
  });
  parts_.driver.request(route_.id, port_host_reports, reports, supervisor_request_timeout,
                        [](const std::optional<SharedBytes>&) {});
}

/// Versions 3 and 4 add only what clients use. An object that they cannot call stays at version 2,
/// so that an earlier release can still read its log.
std::uint32_t ReplicaSupervisor::version_to_offer() const {
  const bool gets_ids =
      engine().supports_ids() && is_callable(parts_.tables.deployment, route_.name);
  return gets_ids ? engine().version_supported() : cluster_version_baseline;
}

/// The members that a new cluster's version does not wait for. A cluster is new if all its running
/// members started without a client's write. A member that has run with an earlier release still
/// holds the version back, and one that starts with such a release later exits with status 78.
PrincipalSet ReplicaSupervisor::members_never_started(const PrincipalSet& members) {
  const SessionObject* const state = engine().committed_state();
  const std::uint32_t offered = version_to_offer();
  if (state == nullptr || !founders_.contains(parts_.self) ||
      engine().cluster_version() >= offered) {
    return {};
  }
  if (!announced_at_ && engine().has_announced()) announced_at_ = SteadyClock::now();
  if (!announced_at_ || SteadyClock::now() - *announced_at_ < founding_wait) return {};
  PrincipalSet absent;
  for (const PrincipalId member : members.members()) {
    const std::uint32_t announced = state->settings().announced_by(member);
    if (announced >= offered && founders_.contains(member)) continue;
    if (member == parts_.self || announced > cluster_version_baseline ||
        engine().host_reports().contains(member))
      return {};
    absent.insert(member);
  }
  return absent;
}

/// The engine takes its first settings once the replica has read its log.
void ReplicaSupervisor::on_settings_taken() {
  if (!std::exchange(submitting_, false) || !engine().settings()) return;
  const SessionObject* const state = engine().committed_state();
  if (state != nullptr && state->is_unused()) founders_.insert(parts_.self);
}

void ReplicaSupervisor::submit_settings(const Membership& membership) {
  QuotaProposal quota;
  if (has_quota()) {
    quota = engine().is_byzantine() ? offers_.byzantine_proposal(parts_.self, membership.members)
                                    : offers_.proposal(membership);
  }
  const std::optional<SettingsChange>& given = engine().settings();
  const std::uint32_t version = version_to_offer();
  const PrincipalSet absent = members_never_started(membership.members);
  const bool current = given && given->quota == quota && engine().offered_version() == version &&
                       given->version >= reported_version_ && engine().absent_members() == absent &&
                       !engine().has_to_announce();
  // A node that is starting may put requests off, and they must not pile up meanwhile.
  if (!current && (given || !std::exchange(submitting_, true))) {
    parts_.driver.request(route_.id, port_engine_settings,
                          encode_engine_settings(quota, version, reported_version_, absent),
                          supervisor_request_timeout,
                          [this](const std::optional<SharedBytes>&) { on_settings_taken(); });
  }
  const std::uint64_t in_effect = engine().memory_quota();
  if (std::exchange(quota_, in_effect) != in_effect && in_effect != no_memory_quota) {
    log_info(node_name(),
             fmt::format("object {}: the memory quota is {} bytes", route_.name, in_effect));
  }
}

void ReplicaSupervisor::update_clock(const ClockReading& now, const PrincipalSet& members) {
  const Duration before = clock_->time_at(now.monotonic);
  clock_->update(now, members, logged_time());
  if (clock_->source() == TimeSource::Provisional) return;
  if (!std::exchange(stamped_provisionally_, false)) return;
  // The object measures the jump between the last provisional stamp and the first agreed one.
  log_time(whole_milliseconds(before) | stamp_provisional_bit);
  log_time(stamp_ms());
}

void ReplicaSupervisor::log_time(std::uint64_t stamp) {
  const Call call{.timeout = log_time_timeout, .method = managed_->tick_method(stamp)};
  parts_.driver.request(route_.id, port_call, encode_call(call), log_time_timeout,
                        [](const std::optional<SharedBytes>&) {});
}

void ReplicaSupervisor::report_clock_changes(const ClockReading& now) {
  if (clock_->source() == TimeSource::Unknown) return;
  const Duration skew_max = resp_of(parts_.tables.deployment).clock_skew_max;
  const bool agreed = clock_->source() == TimeSource::Agreed;
  const char* const complaint =
      clock_->own_clock_agrees() ? ""
      : agreed ? "this node's wall clock disagrees with the majority, whose time is used instead"
               : "too few members are reachable and have wall clocks that agree, so the logged "
                 "time advances by monotonic time";
  if (clock_complaint_ != complaint) {
    clock_complaint_ = complaint;
    if (clock_complaint_.empty()) {
      log_info(node_name(), fmt::format("object {}: this node's wall clock agrees with the "
                                        "majority again",
                                        route_.name));
    } else {
      log_warning(node_name(), fmt::format("object {}: {} (clock skew {:+.3f} s, "
                                           "clock_skew_max {} s)",
                                           route_.name, complaint, in_seconds(clock_->skew()),
                                           in_seconds(skew_max)));
    }
  }
  if (!agreed) return;
  const Duration ahead = logged_time() - clock_->time_at(now.monotonic);
  const bool is_ahead = ahead > skew_max + logged_time_slack;
  if (!std::exchange(logged_time_ahead_, is_ahead) && is_ahead) {
    log_error(node_name(),
              fmt::format("object {}: the logged time is {:.0f} s ahead of the members' clocks, "
                          "so no key expires; send PARLEY.REWIND to a Redis port to repair it",
                          route_.name, in_seconds(ahead)));
  }
}

ReplicaSupervisors::ReplicaSupervisors(const ReplicaSupervisor::Parts& parts) : parts_(parts) {
  for (std::size_t i = 0; i < parts.tables.objects.size(); ++i) {
    const InstanceRoute& route = parts.tables.instances[i];
    const auto* object = dynamic_cast<const SessionObject*>(parts.tables.objects[i].get());
    if (object == nullptr || !route.hosts.contains(parts.self)) continue;
    all_.push_back(std::make_unique<ReplicaSupervisor>(parts, route, *object));
  }
}

void ReplicaSupervisors::start(std::size_t nodes_in_process) {
  const std::vector<PrincipalEntry>& principals = parts_.tables.deployment.principals;
  const std::string machine = machine_of(principals[parts_.self.value].address);
  MemorySharing sharing{0, 0};
  for (const auto& each : all_) {
    if (!each->has_quota()) continue;
    sharing.in_process += std::min(nodes_in_process, each->route().hosts.size());
    each->route().hosts.for_each([&](PrincipalId host) {
      if (machine_of(principals[host.value].address) == machine) ++sharing.on_machine;
    });
  }
  sharing.on_machine = std::max(sharing.on_machine, sharing.in_process);
  const std::uint64_t quota =
      sharing.in_process == 0 ? 0 : default_memory_quota(read_memory_limits(), sharing);
  for (const auto& each : all_) each->start(quota);
}

void ReplicaSupervisors::stop() {
  for (const auto& each : all_) each->stop();
}

ReplicaSupervisor* ReplicaSupervisors::find(InstanceId instance) const {
  const auto found = std::find_if(all_.begin(), all_.end(),
                                  [&](const auto& each) { return each->route().id == instance; });
  return found == all_.end() ? nullptr : found->get();
}

void ReplicaSupervisors::add_metrics(MetricsText& out) const {
  using Value = std::optional<double>;
  const auto gauge = [&](const char* name, const char* help, const auto& value_of) {
    for (const auto& each : all_) {
      const Value value = value_of(*each);
      if (value) out.gauge(name, help, {{"object", each->route().name}}, *value);
    }
  };
  gauge("parley_cluster_version", "The cluster version that the next write is applied under.",
        [](const ReplicaSupervisor& each) { return Value{each.engine().cluster_version()}; });
  gauge("parley_kv_memory_used_bytes", "Bytes that count against the memory quota.",
        [](const ReplicaSupervisor& each) {
          const std::optional<std::uint64_t> used = each.engine().memory_used();
          return each.has_quota() && used ? Value{static_cast<double>(*used)} : Value{};
        });
  gauge("parley_kv_memory_quota_bytes",
        "The memory quota; writes that grow the state past it are refused.",
        [](const ReplicaSupervisor& each) {
          const std::uint64_t quota = each.engine().memory_quota();
          return quota == no_memory_quota ? Value{} : Value{static_cast<double>(quota)};
        });
  gauge("parley_clock_skew_seconds", "This node's wall clock minus the agreed time.",
        [](const ReplicaSupervisor& each) {
          if (each.clock() == nullptr || each.engine().is_byzantine()) return Value{};
          return Value{in_seconds(each.clock()->skew())};
        });
  gauge("parley_clock_agreed", "1 while this node's wall clock agrees with a majority of members.",
        [](const ReplicaSupervisor& each) {
          if (each.clock() == nullptr || each.engine().is_byzantine()) return Value{};
          return Value{each.clock()->own_clock_agrees() ? 1.0 : 0.0};
        });
}

}  // namespace parley
