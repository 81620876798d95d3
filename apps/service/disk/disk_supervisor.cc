// SPDX-License-Identifier: Apache-2.0
#include "apps/service/disk/disk_supervisor.h"

#include "apps/service/coverage_mark.h"
#include "core/api/replica_status.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration idle_disk_round = 100ms;
constexpr Duration busy_disk_round = 5ms;
constexpr Duration compaction_reply_timeout = 30s;
constexpr Duration declined_order_pause = 1s;
constexpr Duration snapshot_time_per_byte = 20ns;
constexpr std::uint64_t initial_reserve_margin = std::uint64_t{2} << 20;
/// A store copies no more than this to free its files, unless space is short.
constexpr std::uint64_t cheap_reclaim_room = std::uint64_t{4} << 20;
constexpr std::size_t concurrent_writers_max = 8;

std::optional<std::uint64_t> state_bytes_of(const ObjectEngine& engine) {
  const std::optional<std::uint64_t> used = engine.memory_used();
  const SessionObject* const state = engine.committed_state();
  if (!used || state == nullptr) return used;
  return *used + state->extra_bytes() + state->large_values().bytes();
}

}  // namespace

DiskSupervisor::DiskSupervisor(ObjectService& service, ManagedDisk& disk, NeedsOf needs_of,
                               ServiceDriver::Task after_round)
    : service_(service),
      disk_(disk),
      needs_of_(std::move(needs_of)),
      after_round_(std::move(after_round)),
      timer_(service.driver().make_timer([this] { on_timer(); })) {
  follow_instances();
}

void DiskSupervisor::follow_instances() {
  for (auto next = replicas_.begin(); next != replicas_.end();) {
    const auto each = next++;
    if (service_.supervisor_of(each->supervisor.route().id) != &each->supervisor)
      retired_.splice(retired_.end(), replicas_, each);
  }
  if (replicas_.size() == service_.supervisors().size()) return;
  for (const auto& supervisor : service_.supervisors()) {
    const auto is_its = [&](const Replica& each) { return &each.supervisor == supervisor.get(); };
    if (std::ranges::any_of(replicas_, is_its)) continue;
    Replica& replica =
        replicas_.emplace_back(Replica{*supervisor, SpaceGate{service_.self()},
                                       std::make_unique<SnapshotPace>(service_.background())});
    supervisor->attach(replica.gate);
    const Machine* const backend = backend_in(service_.driver().machine(supervisor->route().id));
    if (dynamic_cast<const CheckpointBackend*>(backend) != nullptr)
      replica.control = Control::Orders;
  }
}

void DiskSupervisor::on_timer() {
  constexpr ManagedDisk::Space unbounded{UINT64_MAX, UINT64_MAX};
  const Duration now = service_.driver().now();
  follow_instances();
  for (Replica& replica : replicas_) observe(replica, now);
  decide(disk_.space().value_or(unbounded), now);
  bool is_busy = is_compacting_;
  for (Replica& replica : replicas_) {
    publish(replica, now);
    is_busy = is_busy || replica.gate.is_active();
  }
  after_round_();
  timer_->start_after(is_busy ? busy_disk_round : idle_disk_round * (replicas_.empty() ? 10 : 1));
}

void DiskSupervisor::observe(Replica& replica, Duration now) {
  const InstanceId id = replica.supervisor.route().id;
  const std::uint64_t snapshots = replica.log ? replica.log->snapshots : 0;
  replica.log = service_.driver().suspension(id) == nullptr ? disk_.log_of(id) : std::nullopt;
  if (!replica.log) return;
  const ManagedDisk::Log& log = *replica.log;
  if (log.snapshots != snapshots) {
    replica.appended_at_snapshot = log.appended_bytes;
    replica.snapshot_at = now;
  }
  // A backend may take orders only from some version on.
  const SessionObject* const state = replica.supervisor.engine().committed_state();
  const std::uint32_t version = state == nullptr ? 0 : state->settings().version();
  if (replica.control == Control::Checkpoints &&
      std::exchange(replica.cluster_version, version) != version) {
    replica.control = Control::Orders;
    replica.status_as_of.reset();
  }
  const ObjectEntry& entry = *service_.tables().deployment.object(id);
  const bool is_program = !entry.source_digest.empty() || !entry.program_digest.empty();
  const bool takes_orders = replica.control == Control::Orders && !replica.has_declined;
  const std::uint64_t appended = log.appended_bytes - replica.appended_at_snapshot;
  if (!takes_orders) {
    replica.status = {.snapshot = log.snapshot_bytes, .log = appended};
  } else if (replica.status_as_of && replica.status_as_of->snapshots != log.snapshots) {
    // A snapshot has ended since the backend's last reply.
    replica.status = {std::max(replica.status.snapshot, replica.status.written), appended};
  }
  replica.schedule.observe({.stored = replica.status,
                            .state = state_bytes_of(replica.supervisor.engine()),
                            .stores_only_state = takes_orders && !is_program,
                            .snapshots = log.snapshots,
                            .work = log.work,
                            .measured_bound = measured_bound(replica, log.appended_bytes, now)});
}

/// Deletes lengthen the log of an object that keeps no count of its size. If its snapshot seems
/// not to fit, only encoding the state shows that it does.
std::uint64_t DiskSupervisor::measured_bound(Replica& replica, std::uint64_t appended,
                                             Duration now) {
  std::optional<Measurement>& last = replica.measurement;
  const bool is_due = !last || (now >= last->valid_until && appended > last->appended_bytes);
  if (replica.is_held && !replica.schedule.knows_size() && is_due) {
    if (const SessionObject* const state = replica.supervisor.engine().committed_state()) {
      Bytes encoded;
      state->snapshot(encoded);
      const auto size = static_cast<Duration::rep>(encoded.size());
      last = {encoded.size(), appended, now + 1s + 4 * size * snapshot_time_per_byte};
    }
  }
  return last ? last->state_bytes + (appended - last->appended_bytes) : UINT64_MAX;
}

void DiskSupervisor::decide(const ManagedDisk::Space& space, Duration now) {
  SpacePolicy::Reading reading{space.capacity, minus_or_zero(space.available, space.unsynced)};
  std::uint64_t written = 0;
  for (const InstanceRoute& route : service_.tables().instances) {
    const ManagedDisk::Log log = disk_.log_of(route.id).value_or(ManagedDisk::Log{});
    written += log.appended_bytes;
    if (service_.supervisor_of(route.id) == nullptr) reading.snapshots += log.snapshot_bytes;
  }
  std::uint64_t next = reading.snapshots;
  std::uint64_t left = minus_or_zero(reading.room, SpacePolicy::working_bytes / 2);
  for (const Replica& replica : replicas_) {
    if (!replica.log) continue;
    next += replica.schedule.next_bytes();
    reading.snapshots += replica.schedule.remaining_bytes();
    if (!replica.schedule.is_running()) continue;
    reading.is_compacting = true;
    left = minus_or_zero(left, replica.schedule.remaining_bytes());
  }
  std::vector<std::pair<Replica*, bool>> fitting;
  for (Replica& replica : replicas_) {
    if (!replica.log || replica.control == Control::None) continue;
    const SnapshotSchedule& schedule = replica.schedule;
    const bool fits = schedule.is_running() || schedule.next_bytes() <= left;
    fitting.emplace_back(&replica, fits);
    if (!fits || schedule.is_running()) continue;
    left -= schedule.next_bytes();
    reading.garbage += schedule.garbage_bytes();
  }
  plan_ = policy_.update(now, reading);
  needed_bytes_ = SpacePolicy::working_bytes + next + plan_.margin;
  is_compacting_ = reading.is_compacting;
  const bool is_short = plan_.surplus < plan_.margin;
  for (const auto& [replica, fits] : fitting) {
    // No order is sent before the last one is answered, so its bytes are saved for the next.
    const std::uint64_t paced =
        replica->is_asking ? 0
                           : replica->pace->advance({now, replica->status.log, replica->log->work,
                                                     is_short, replica->schedule.is_running()});
    // A slow disk sets the pace.
    const std::uint64_t bytes =
        std::min(paced, minus_or_zero(SnapshotPace::order_bytes_max, space.unsynced));
    const bool begins = fits && wants_snapshot(*replica, reading.garbage, now);
    if (begins || (reading.is_compacting && now < reclaims_until_)) reclaims_until_ = now + 1s;
    if (begins) service_.driver().mark(CoverageMark::SnapshotOrdered);
    if (!fits) service_.driver().mark(CoverageMark::SnapshotHeld);
    order(*replica, {.holds = !fits, .begins = begins, .bytes = bytes}, now);
  }
  // A node that hardly writes needs little of the margin.
  disk_.reserve(std::min(needed_bytes_, initial_reserve_margin + 2 * next + written));
  if (!plan_.offer.is_ample() || plan_.surplus / 2 < next || now < reclaims_until_) {
    const bool may_copy = is_short && !reading.is_compacting && !plan_.compacts;
    // Another process may take any space outside the reserve in the middle of a copy.
    disk_.reclaim(std::min(reading.room, may_copy ? needed_bytes_ : cheap_reclaim_room));
  }
}

bool DiskSupervisor::wants_snapshot(const Replica& replica, std::uint64_t garbage,
                                    Duration now) const {
  const SnapshotSchedule& schedule = replica.schedule;
  if (schedule.is_running()) return false;
  if (plan_.compacts && schedule.garbage_bytes() >= garbage / replicas_.size()) return true;
  // Only a snapshot shows whether deletes have made an object of unknown size smaller.
  const auto size = static_cast<Duration::rep>(schedule.next_bytes());
  const bool measures = plan_.surplus < plan_.margin && !schedule.knows_size() &&
                        replica.log->appended_bytes > replica.appended_at_snapshot &&
                        now - replica.snapshot_at > 1s + 4 * size * snapshot_time_per_byte;
  return measures || schedule.is_due();
}

void DiskSupervisor::order(Replica& replica, CompactionOrder order, Duration now) {
  if (replica.is_asking) return;
  if (replica.has_declined && now - replica.asked_at < declined_order_pause) return;
  if (order.begins && (replica.control == Control::Checkpoints || replica.has_declined))
    return request_checkpoint(replica, now);
  const bool is_current = replica.status_as_of && replica.status_as_of->work == replica.log->work &&
                          replica.status_as_of->appended_bytes == replica.log->appended_bytes;
  const bool has_news =
      order.begins || order.holds != replica.is_held || replica.schedule.is_running();
  if (replica.control == Control::Checkpoints || (is_current && !has_news)) return;
  replica.is_asking = true;
  replica.asked_at = now;
  replica.is_held = order.holds;
  service_.driver().request(
      replica.supervisor.route().id, port_compaction, encode(order), compaction_reply_timeout,
      [&replica, as_of = replica.log](const std::optional<SharedBytes>& reply) {
        const auto status = reply ? decode<CompactionStatus>(*reply) : std::nullopt;
        if (reply && reply->empty()) replica.control = Control::Checkpoints;
        replica.is_asking = false;
        replica.has_declined = !status && replica.control == Control::Orders;
        replica.status = status.value_or(replica.status);
        replica.status_as_of = reply ? as_of : std::nullopt;
      });
}

void DiskSupervisor::request_checkpoint(Replica& replica, Duration now) {
  replica.is_asking = true;
  replica.asked_at = now;
  service_.driver().request(
      replica.supervisor.route().id, port_checkpoint, view_of("in parts"), compaction_reply_timeout,
      [&replica](const std::optional<SharedBytes>&) { replica.is_asking = false; });
}

void DiskSupervisor::publish(Replica& replica, Duration now) {
  const InstanceRoute& route = replica.supervisor.route();
  if (service_.driver().suspension(route.id) != nullptr) return replica.gate.update({.now = now});
  const SharedMembership membership = service_.driver().membership(route.id);
  const bool follows = service_.follows_log(route.id);
  const bool is_byzantine = replica.supervisor.is_byzantine();
  const auto* const reporter =
      dynamic_cast<const ReplicaReporter*>(backend_in(service_.driver().machine(route.id)));
  // A host outside the log may not know the current members, but only replicas limit their offers.
  const PrincipalSet replicas =
      follows || is_byzantine ? membership->members | membership->learners : route.hosts;
  std::vector<SpareMembers> needs = needs_of_(route.id);
  if (service_.mutation() == ServiceMutation::AnyReplicaVetoes) needs.assign(1, {replicas});
  replica.gate.update(
      {.now = now,
       .offer = follows && replica.log ? plan_.offer : SpaceOffer{},
       .position = follows && reporter != nullptr ? reporter->replica_status().committed : 0,
       .replicas = replicas,
       .may_lie = is_byzantine,
       .writers = std::min(route.hosts.size() * replicas_.size(), concurrent_writers_max),
       .needs = std::move(needs)});
  replica.supervisor.exchange_reports();
}

}  // namespace parley
