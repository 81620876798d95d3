// SPDX-License-Identifier: Apache-2.0
#include "apps/service/replica_supervisor.h"

#include <algorithm>
#include <utility>

#include "apps/service/cache_inquiry.h"
#include "apps/service/comparison/result_check.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/disk/space_gate.h"
#include "apps/service/gateway_rules.h"
#include "apps/service/partitions/partition_upkeep.h"
#include "apps/service/resp_settings.h"
#include "apps/service/second_copy.h"
#include "apps/service/store_upkeep.h"
#include "apps/service/transfer/upload_sweeper.h"
#include "apps/service/version_census.h"
#include "core/kernel/program_lineage.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration supervisor_poll_min = 5ms;
constexpr Duration supervisor_poll_max = 50ms;
constexpr Duration comparison_poll_interval = 200ms;
constexpr Duration supervisor_request_timeout = 1s;
constexpr Duration host_clock_interval = 200ms;
constexpr Duration log_time_timeout = 5s;
/// How long the cluster version of a new cluster waits for a member that has never started.
constexpr Duration founding_wait = 1s;

std::uint64_t whole_milliseconds(Duration time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time / 1ms, 1));
}

}  // namespace

ReplicaSupervisor::ReplicaSupervisor(const Parts& parts, const InstanceRoute& route,
                                     const SessionObject& object)
    : parts_(parts),
      route_(route),
      managed_(object.managed()),
      poll_interval_(std::clamp(resp_of(parts.tables.deployment).clock_skew_max / 20,
                                supervisor_poll_min, supervisor_poll_max)),
      timer_(parts.driver.make_timer([this] { on_timer(); })) {
  const RespSettings& resp = resp_of(parts.tables.deployment);
  if (has_quota() || resp.object == base_name(route.name)) {
    clock_.emplace(parts.self, parts.driver.draw_number() | 1, resp.clock_skew_max,
                   parts.options.clock_mutation);
    stamps_methods_ = parts.targets.of(route.id).takes_stamps();
  }
}

ReplicaSupervisor::~ReplicaSupervisor() = default;

void ReplicaSupervisor::stop() {
  timer_->cancel();
  if (comparison_ != nullptr) comparison_->stop();
  if (upkeep_ != nullptr) upkeep_->stop();
}

bool ReplicaSupervisor::follow_tables() {
  const InstanceRoute* const now = parts_.tables.instance(route_.id);
  if (now == nullptr || !now->hosts.contains(parts_.self)) {
    parts_.memory.erase(route_.id);
    stop();
    return false;
  }
  route_.name = now->name;
  route_.hosts = now->hosts;
  return true;
}

void ReplicaSupervisor::start() {
  const RespSettings& resp = resp_of(parts_.tables.deployment);
  memory_use_.capacity = parts_.driver.capacity_for(route_);
  memory_use_.capacity_for_two = parts_.driver.capacity_for_two(route_);
  memory_use_.configured = configured_quota(parts_.tables.deployment, route_.name);
  update_offer();
  marks_owner_ = engine().marks_owner();
  // A revision with a handover is adopted only if the nodes support this version. The members need
  // not announce it, which a damaged one could not.
  for (const ObjectEntry& entry : parts_.tables.deployment.objects) {
    if (entry.predecessor == route_.id ||
        (entry.instance == route_.id && entry.predecessor != InstanceId{}))
      reported_version_ = std::max(reported_version_, cluster_version_waits);
  }
  if (comparison_ == nullptr && parts_.options.compares_states && engine().marks() != nullptr) {
    comparison_ = std::make_unique<StateComparison>(parts_, route_.id);
  }
  if (result_check_ == nullptr && engine().marks() != nullptr &&
      can_check_results(parts_.tables, *parts_.tables.deployment.object(route_.id))) {
    result_check_ =
        std::make_unique<ResultCheck>(parts_.driver, route_, parts_.self, *engine().marks());
  }
  if (partitions_ == nullptr)
    partitions_ = PartitionUpkeep::of(*this, parts_.driver, parts_.tables);
  if (sweeper_ == nullptr && engine().marks() != nullptr)
    sweeper_ = std::make_shared<UploadSweeper>();
  // A Byzantine replica makes no calls, and no other node could check its choice of keys.
  if (upkeep_ == nullptr && has_quota() && !is_byzantine() && engine().marks() != nullptr &&
      may_have_caches(parts_.targets.of(route_.id).commands()))
    upkeep_ = std::make_unique<StoreUpkeep>(*this, parts_.driver, parts_.self);
  if (census_ == nullptr && is_byzantine()) {
    const PrincipalSet& replicas = route_.membership->members;
    census_ = std::make_unique<VersionCensus>(parts_.self, replicas, route_.hosts - replicas);
    // Replicas check the time of every call, whatever the object is.
    if (!clock_) clock_.emplace(parts_.self, parts_.driver.draw_number() | 1, resp.clock_skew_max);
  }
  on_timer();
}

const ObjectEngine& ReplicaSupervisor::engine() const {
  return dynamic_cast<const ObjectEngine&>(*parts_.driver.machine(route_.id));
}

bool ReplicaSupervisor::is_byzantine() const {
  return engine().is_byzantine();
}

std::uint64_t ReplicaSupervisor::memory_quota() const {
  return engine().memory_quota();
}

std::uint64_t ReplicaSupervisor::unevictable_bytes() const {
  const std::uint64_t used = engine().memory_used().value_or(0);
  if (upkeep_ == nullptr || !upkeep_->has_caches()) return used;
  const auto caches = cache_status_of(replica(), parts_.targets.of(route_.id).commands());
  return used - std::min(used, caches.value_or(CacheStatus{}).evictable_bytes);
}

void ReplicaSupervisor::update_offer() {
  std::uint64_t quota = has_configured_quota() ? memory_use_.configured : memory_use_.capacity;
  // A gateway of a Byzantine backend stores nothing.
  if (has_quota() && !(is_byzantine() && engine().takes_calls())) {
    // A suspended object keeps its last size, because its code must not run.
    if (parts_.driver.suspension(route_.id) == nullptr) memory_use_.used = unevictable_bytes();
    parts_.memory.set(base_name(route_.name), route_.id, memory_use_);
    quota = parts_.memory.quota_of(route_.id);
    const std::uint64_t room = parts_.memory.room_for_two(route_.id);
    if (room > 0 && holds_two_instances(parts_.tables.deployment, route_.id, parts_.self) &&
        second_copy_of(memory_use_.used, memory_use_.used, room) == SecondCopy::Fits)
      quota = std::min(quota, room);
    parts_.background.review_memory();
    const bool is_short = parts_.background.pressure().holds_writers() && replica() != nullptr;
    memory_reports_.set_own({is_short, room}, parts_.driver.now());
  }
  offers_.set_own(parts_.self, {quota, has_configured_quota()});
}

const ManagedObject* ReplicaSupervisor::replica() const {
  if (!has_quota() || parts_.driver.machine(route_.id) == nullptr ||
      parts_.driver.suspension(route_.id) != nullptr)
    return nullptr;
  const SessionObject* const state = engine().committed_state();
  return state == nullptr ? nullptr : state->managed();
}

std::optional<StoreFigures> ReplicaSupervisor::reported_figures() const {
  if (is_byzantine()) return figures_.confirmed(faulty_max(route_.membership->members.size()));
  return figures_.of_leader(engine().standing().owner);
}

/// Empty unless clients have a port for this object.
Bytes ReplicaSupervisor::own_figures() const {
  if (!is_served_store(parts_.tables.deployment, base_name(route_.name)) ||
      parts_.driver.suspension(route_.id) != nullptr)
    return {};
  const std::optional<std::uint64_t> used = engine().memory_used();
  if (!used) return {};
  const auto caches = cache_status_of(replica(), parts_.targets.of(route_.id).commands());
  const auto* const counting = dynamic_cast<const valkey::Replica*>(replica());
  return StoreFigures{*used, memory_quota() == no_memory_quota ? 0 : memory_quota(),
                      caches.value_or(CacheStatus{}),
                      counting == nullptr ? valkey::ExpiredCounts{} : counting->expired_counts()}
      .encode();
}

std::shared_ptr<const void> ReplicaSupervisor::take_capture_turn() {
  if (!capture_turn_.expired()) return nullptr;
  std::shared_ptr<const void> turn = std::make_shared<char>();
  capture_turn_ = turn;
  return turn;
}

void ReplicaSupervisor::tell_engine(PortId port, ByteView value) {
  parts_.driver.request(route_.id, port, value, supervisor_request_timeout,
                        [](const std::optional<SharedBytes>&) {});
}

bool ReplicaSupervisor::takes_commands() const {
  if (clock_ && clock_->source() == TimeSource::Unknown) return false;
  const std::optional<SettingsChange>& settings = engine().settings();
  if (!settings) return false;
  // Other hosts receive the members' offers together with the time. A gateway may have to wait
  // for more of them: the log may have no quota yet.
  return settings->quota.kind != QuotaProposal::Kind::None || !has_quota() || !is_byzantine();
}

std::uint64_t ReplicaSupervisor::current_stamp() const {
  const std::uint64_t stamp = whole_milliseconds(clock_->time_at(parts_.driver.now()));
  const bool is_provisional =
      clock_->source() == TimeSource::Provisional && managed_ != nullptr && !is_byzantine();
  return is_provisional ? stamp | stamp_provisional_bit : stamp;
}

std::uint64_t ReplicaSupervisor::stamp_ms() {
  const std::uint64_t stamp = current_stamp();
  if ((stamp & stamp_provisional_bit) != 0) stamped_provisionally_ = true;
  return stamp;
}

Duration ReplicaSupervisor::logged_time() const {
  const SessionObject* const state = engine().committed_state();
  if (state == nullptr || managed_ == nullptr) return {};
  const std::uint64_t representable = Duration::max() / 1ms;
  return static_cast<std::int64_t>(std::min(state->managed()->logged_time_ms(), representable)) *
         1ms;
}

void ReplicaSupervisor::on_timer() {
  if (parts_.driver.suspension(route_.id) != nullptr) return stop();
  const SharedMembership membership = parts_.driver.membership(route_.id);
  const ClockReading now{parts_.driver.now(), parts_.driver.wall_clock()};
  update_offer();
  receive_reports(now);
  if (is_byzantine()) {
    supervise_byzantine(now, *membership);
  } else {
    submit_settings(*membership);
    if (clock_) update_clock(now, membership->members);
  }
  if (comparison_ != nullptr) comparison_->poll();
  if (partitions_ != nullptr) partitions_->poll();
  if (sweeper_ != nullptr) sweeper_->poll(parts_.driver, route_.id, parts_.self);
  if (upkeep_ != nullptr) upkeep_->poll();
  send_reports(now, membership->members);
  report_time(now);
  parts_.driver.on_supervised(*this);
  const bool is_settled =
      !clock_ && !is_byzantine() && partitions_ == nullptr && engine().settings();
  const bool compares = comparison_ != nullptr && comparison_->takes_part();
  timer_->start_after(!is_settled ? poll_interval_ : compares ? comparison_poll_interval : 1s);
}

void ReplicaSupervisor::exchange_reports() {
  const ClockReading now{parts_.driver.now(), parts_.driver.wall_clock()};
  receive_reports(now);
  send_reports(now, parts_.driver.membership(route_.id)->members);
}

void ReplicaSupervisor::supervise_byzantine(const ClockReading& now, const Membership& membership) {
  PrincipalSet heard;
  for (const auto& [peer, bytes] : engine().host_reports()) heard.insert(peer);
  engine().takes_calls() ? clock_->update_gateway(now, membership.members, heard)
                         : clock_->update(now, {parts_.self}, {});
  // A gateway also numbers its calls by the time.
  if (clock_->source() == TimeSource::Unknown) return;
  if (now.monotonic >= next_clock_at_) {
    next_clock_at_ = now.monotonic + host_clock_interval;
    const bool is_mutant = parts_.options.mutation == ServiceMutation::TrustsOneReplica;
    const ObjectEntry* const object = parts_.tables.deployment.object(route_.id);
    const Duration time =
        clock_->latest_time_at(now.monotonic, object == nullptr ? PrincipalSet{} : object->clients);
    Bytes value = encode_host_clock(whole_milliseconds(time), parts_.options.probes_replicas);
    value.push_back(static_cast<std::uint8_t>(is_mutant ? GatewayRules::TrustsOneReplica
                                                        : GatewayRules::FollowsProgress));
    tell_engine(port_host_clock, value);
  }
  // The gateways that did not raise the version learn of it at once.
  if (!engine().takes_calls() && engine().cluster_version() > reported_version_) {
    reported_version_ = engine().cluster_version();
    next_reports_at_ = {};
  }
  census_->observe(engine().message_counts(), now.monotonic);
  if (const std::uint64_t reached = census_->reached_version(); reached <= version_to_offer()) {
    reported_version_ = std::max(reported_version_, static_cast<std::uint32_t>(reached));
  }
  if (engine().takes_calls()) submit_settings(membership);
}

// Where hosts agree on the time, a report is a ClockReport and a QuotaOffer. Since cluster version
// 4, the version that the host has seen and whether it is a founder follow. Under a Byzantine
// backend a report has only the offer. The reports of the StateComparison, the SpaceGate and the
// VersionCensus follow, if there are any, and then the ClockReport of a Byzantine backend. A
// member's report to another kind of host continues with StoreFigures. The part of the
// MemoryReports is the last. What a later release appends is ignored.
void ReplicaSupervisor::receive_reports(const ClockReading& now) {
  for (const auto& [peer, bytes] : engine().host_reports()) {
    Reader in{bytes};
    if (is_byzantine()) {
      const QuotaOffer offer{in.varint(), in.flag()};
      if (in.ok()) offers_.set(peer, offer);
    } else if (clock_) {
      receive_clock_report(now, peer, in);
    }
    const ByteView compared = in.bytes();
    if (comparison_ != nullptr) comparison_->receive(peer, compared);
    const ByteView space = in.bytes();
    if (space_ != nullptr) space_->receive(peer, space, now.monotonic);
    const bool is_listed_member = route_.membership->members.contains(peer);
    if (census_ != nullptr) {
      census_->receive(peer, in.bytes(), now.monotonic);
      const ClockReport clock = read_clock_report(in);
      // Replicas exchange their clocks only with gateways.
      if (in.ok() && is_listed_member == engine().takes_calls())
        clock_->receive(peer, clock, now.monotonic);
    }
    // A standby may know only the initial members.
    if (is_listed_member || !is_byzantine())
      figures_.receive(peer, bytes, in.bytes(), now.monotonic);
    // A replica that may lie must not be able to stop the writers.
    if (!is_byzantine()) memory_reports_.receive(peer, in.bytes(), now.monotonic);
  }
}

void ReplicaSupervisor::receive_clock_report(const ClockReading& now, PrincipalId peer,
                                             Reader& in) {
  const ClockReport report = read_clock_report(in);
  const QuotaOffer offer{in.varint(), in.flag(), report.reading.monotonic};
  if (!in.ok()) return;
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

/// The hosts that are due a report of the clock or the quota.
PrincipalSet ReplicaSupervisor::periodic_recipients(const ClockReading& now,
                                                    const PrincipalSet& members) {
  if (!clock_) return {};
  const bool is_gateway = is_byzantine() && engine().takes_calls();
  // A gateway's commands wait for the version, and so for these reports.
  const bool is_starting = is_gateway ? clock_->source() == TimeSource::Unknown
                                      : clock_->is_starting(now.monotonic) ||
                                            (is_byzantine() && parts_.options.proposes_settings &&
                                             reported_version_ < version_to_offer());
  if (now.monotonic < next_reports_at_ && !is_starting) return {};
  next_reports_at_ = now.monotonic + AgreedClock::report_interval;
  if (is_byzantine()) return is_gateway ? members : route_.hosts - members;
  // Hosts that are no members need only the members, which they may know by their reports alone.
  PrincipalSet peers = members.contains(parts_.self) ? route_.hosts : members;
  for (const auto& [peer, bytes] : engine().host_reports()) peers.insert(peer);
  peers.erase(parts_.self);
  return peers;
}

void ReplicaSupervisor::send_reports(const ClockReading& now, const PrincipalSet& members) {
  if (!is_byzantine() && !engine().settings()) return;  // The node takes no requests yet.
  PrincipalSet peers = periodic_recipients(now, members);
  if (comparison_ != nullptr) peers |= comparison_->take_recipients();
  const bool has_memory_news = memory_reports_.take_due_report() && !is_byzantine();
  if ((space_ != nullptr && space_->take_due_report()) || has_memory_news)
    peers |= route_.hosts - PrincipalSet{parts_.self};
  if (peers.empty()) return;
  const bool informs = clock_ && members.contains(parts_.self) && !members.includes(peers);
  const Bytes figures = informs ? own_figures() : Bytes{};
  Bytes reports;
  peers.for_each([&](PrincipalId peer) {
    const ByteView appended = members.contains(peer) ? ByteView{} : ByteView{figures};
    append_host_report(reports, peer, report_for(peer, now, appended));
  });
  tell_engine(port_host_reports, reports);
}

Bytes ReplicaSupervisor::report_for(PrincipalId peer, const ClockReading& now, ByteView figures) {
  const QuotaOffer& offer = offers_.of(parts_.self);
  const bool has_time = clock_ && !is_byzantine();
  Bytes report;
  Writer out{report};
  if (has_time) write_clock_report(out, clock_->report_for(peer, now));
  if (has_time || is_byzantine()) {
    out.varint(offer.bytes);
    out.flag(offer.configured);
  }
  if (has_time) {
    out.varint(engine().cluster_version());
    out.flag(founders_.contains(parts_.self));
  }
  // An absent part is written only if another one follows it.
  const Bytes memory = is_byzantine() ? Bytes{} : memory_reports_.report();
  const bool has_later_parts = census_ != nullptr || !figures.empty() || !memory.empty();
  if (comparison_ != nullptr || space_ != nullptr || has_later_parts)
    out.bytes(comparison_ == nullptr ? ByteView{} : ByteView{comparison_->report()});
  if (space_ != nullptr || has_later_parts)
    out.bytes(space_ == nullptr ? SharedBytes{} : space_->report());
  if (census_ != nullptr) {
    out.bytes(census_->report(
        {version_to_offer(), engine().cluster_version(), !engine().started_with_data()},
        now.monotonic));
    write_clock_report(out, clock_->report_for(peer, now));
  }
  // The peer would drop the whole of a report that is too long. The lengths take up to three bytes.
  if (report.size() + figures.size() + memory.size() + 3 > host_report_size_max) figures = {};
  if (!figures.empty() || !memory.empty()) out.bytes(figures);
  if (!memory.empty()) out.bytes(memory);
  return report;
}

/// Versions above 2 add only what clients use. An object that they cannot call stays at version 2,
/// so that an earlier release can still read its log. A partitioned backend learns from the version
/// that all members know its newer statements, and an Oracle that they can all stall.
std::uint32_t ReplicaSupervisor::version_to_offer() const {
  const bool has_clients =
      is_callable(parts_.tables.deployment, std::string{base_name(route_.name)}) ||
      (parts_.options.serves_managed_objects && managed_ != nullptr);
  const bool must_stall =
      std::ranges::any_of(parts_.tables.deployment.programs, [&](const ProgramEntry& program) {
        return program.definition != nullptr && program.definition->stalls() &&
               std::ranges::contains(program.wires, route_.id, &Wire::to);
      });
  return has_clients || must_stall || partitions_ != nullptr ||
                 reported_version_ >= cluster_version_waits
             ? engine().version_supported()
             : cluster_version_baseline;
}

/// The members that a new cluster's version does not wait for. A cluster is new if all its running
/// members started without a client's write. A member that has run with an earlier release still
/// holds the version back, and one that starts with such a release later exits with status 78.
PrincipalSet ReplicaSupervisor::members_never_started(const PrincipalSet& members) {
  const SessionObject* const state =
      partitions_ != nullptr ? partitions_->announcements() : engine().committed_state();
  const std::uint32_t offered = version_to_offer();
  if (state == nullptr || !founders_.contains(parts_.self) ||
      engine().cluster_version() >= offered) {
    return {};
  }
  if (!announced_at_ && engine().has_announced()) announced_at_ = parts_.driver.now();
  if (!announced_at_ || parts_.driver.now() - *announced_at_ < founding_wait) return {};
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
  if (partitions_ != nullptr ? !engine().started_with_data()
                             : state != nullptr && state->is_unused())
    founders_.insert(parts_.self);
}

void ReplicaSupervisor::submit_settings(const Membership& membership) {
  if (!parts_.options.proposes_settings) return;
  QuotaProposal quota;
  if (has_quota()) {
    quota = engine().is_byzantine() ? offers_.byzantine_proposal(parts_.self, membership.members)
                                    : offers_.proposal(membership);
    // A derived quota relies on the budgets of commands, which an upgrade enables only at its end.
    const bool awaits_budgets = engine().offered_version() >= cluster_version_waits &&
                                engine().cluster_version() < cluster_version_waits;
    if (awaits_budgets && quota.kind == QuotaProposal::Kind::Set &&
        !offers_.of(parts_.self).configured)
      quota.kind = QuotaProposal::Kind::Lower;
  }
  const std::optional<SettingsChange>& given = engine().settings();
  const std::uint32_t version = version_to_offer();
  const PrincipalSet absent = census_ != nullptr && engine().cluster_version() < version
                                  ? census_->excused(version, parts_.driver.now())
                                  : members_never_started(membership.members);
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

/// The engine gives this time to a command that has been delayed (core/objects/method_clock.h).
void ReplicaSupervisor::report_time(const ClockReading& now) {
  if (!stamps_methods_ || now.monotonic < next_time_at_ || !takes_commands()) return;
  if (!engine().takes_calls() || parts_.options.mutation == ServiceMutation::StampSurvivesDelay)
    return;
  // An overdue report stays so until the node has taken it, because other inputs may come first.
  const Duration was_due_at = next_time_at_;
  const Bytes report = next_time_report(now.monotonic);
  const Duration next = std::exchange(next_time_at_, was_due_at);
  tell_engine(port_engine_time, report);
  parts_.driver.post([this, next] { next_time_at_ = std::max(next_time_at_, next); });
}

std::optional<Bytes> ReplicaSupervisor::overdue_time(Duration now) {
  const bool is_overdue = next_time_at_ > Duration{} && now > next_time_at_ + 2 * poll_interval_;
  if (!is_overdue || !takes_commands()) return std::nullopt;
  return next_time_report(now);
}

Bytes ReplicaSupervisor::next_time_report(Duration now) {
  next_time_at_ = now + 2 * poll_interval_;
  Bytes report;
  Writer{report}.varint(current_stamp());
  return report;
}

void ReplicaSupervisor::log_time(std::uint64_t stamp) {
  const Call call{.timeout = log_time_timeout, .method = managed_->tick_method(stamp)};
  parts_.driver.request(route_.id, port_call, encode_call(call), log_time_timeout,
                        [](const std::optional<SharedBytes>&) {});
}

}  // namespace parley
