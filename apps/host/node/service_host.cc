// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/service_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "apps/assembly/backend_probe.h"
#include "apps/host/node/memory_capacity.h"
#include "apps/host/node/memory_reclaimer.h"
#include "apps/host/node/record_reader.h"
#include "apps/host/os/copy_guard.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/memory_limits.h"
#include "apps/service/object_status.h"
#include "apps/service/resp_settings.h"
#include "apps/service/second_copy.h"

namespace parley {
namespace {

/// The logged time is reported as wrong when it is ahead by this much more than clock_skew_max.
constexpr Duration logged_time_slack = 5s;

double in_seconds(Duration span) {
  return std::chrono::duration<double>{span}.count();
}

bool agrees_on_time(const ReplicaSupervisor& supervisor, PrincipalId self) {
  if (supervisor.clock() == nullptr) return false;
  return !supervisor.is_byzantine() || (!supervisor.route().membership->members.contains(self) &&
                                        supervisor.clock()->source() >= TimeSource::Holdover);
}

class ServiceLoopTimer final : public ServiceDriver::Timer {
 public:
  ServiceLoopTimer(EventLoop& loop, Task task) : timer_(loop, std::move(task)) {}
  void start_after(Duration delay) override { timer_.start_after(delay); }
  void cancel() override { timer_.cancel(); }

 private:
  LoopTimer timer_;
};

}  // namespace

void ServiceHost::start() {
  measure_limits();
  service_.start();
  warn_of_quota();
  reclaimer_ = std::make_shared<MemoryReclaimer>(loop_, workers_, service_);
  driver_.attach_before_input([this](SteadyClock::time_point time) {
    for (const ServiceRequest& report : service_.overdue_reports(time.time_since_epoch())) {
      driver_.tell(report.instance, report.port, report.value);
    }
  });
}

void ServiceHost::reload() {
  measure_limits();
  service_.reload();
  warn_of_quota();
}

void ServiceHost::measure_limits() {
  const Tables& tables = service_.tables();
  memory_limit_ = lowest_memory_limit();
  meter_.reset();
  std::erase_if(readers_, [&](const auto& each) { return tables.instance(each.first) == nullptr; });
  for (const ObjectEntry& object : tables.deployment.objects) {
    const InstanceRoute& route = *tables.instance(object.instance);
    if (!route.hosts.contains(node_.self)) continue;
    const MemoryCapacity capacity = memory_capacity(tables, route, node_);
    if (capacity.once <= capacity.twice) continue;
    meter_.emplace(tables, route, node_);
    if (!readers_.contains(route.id))
      readers_[route.id] = std::make_shared<RecordReader>(stores_, tables, node_.self, route.id);
  }
}

void ServiceHost::warn_of_quota() {
  const std::string warning = configured_quota_warning(service_.tables(), node_);
  if (std::exchange(quota_warning_, warning) != warning && !warning.empty())
    log_warning(node_name(), warning);
}

Capabilities ServiceHost::probe_capabilities(const ObjectEntry& object,
                                             const Tables& tables) const {
  return capabilities_of(object, tables);
}

Duration ServiceHost::wall_clock() const {
  return std::chrono::system_clock::now().time_since_epoch();
}

std::uint64_t ServiceHost::draw_number() {
  return random_number();
}

std::unique_ptr<ServiceDriver::Timer> ServiceHost::make_timer(Task task) {
  return std::make_unique<ServiceLoopTimer>(loop_, std::move(task));
}

const std::string& ServiceHost::node_name() const {
  return service_.tables().deployment.principals[service_.self().value].name;
}

std::uint64_t ServiceHost::capacity_for(const InstanceRoute& route) const {
  return memory_capacity(service_.tables(), route, node_).once;
}

std::uint64_t ServiceHost::capacity_for_two(const InstanceRoute& route) const {
  return memory_capacity(service_.tables(), route, node_).twice;
}

std::optional<MemoryLoad> ServiceHost::memory_load() const {
  if (!meter_) return std::nullopt;
  MemoryLoad load = meter_->load();
  load.expects_state =
      std::ranges::any_of(readers_, [](const auto& each) { return each.second->expects_state(); });
  return load;
}

/// Data that does not fit twice soon takes a node near its limit. Writers then wait, so that the
/// work which holds the copy can end.
std::function<bool()> ServiceHost::watch_copies(InstanceId object) {
  const ObjectStatus status = service_.status(object);
  const std::uint64_t used = status.memory_used.value_or(0);
  const SecondCopy copy = second_copy_of(used, used, service_.memory().room_for_two(object));
  const CopyGuard guard{status.memory_quota, used, read_process_memory(),
                        copy == SecondCopy::Fits ? read_process_limits() : CopyGuard::no_limit};
  return [guard] { return guard.is_exceeded(); };
}

void ServiceHost::on_supervised(const ReplicaSupervisor& supervisor) {
  // A repair replaces the backend, so the offer is repeated in each round.
  const auto reader = readers_.find(supervisor.route().id);
  const auto* const access =
      reader == readers_.end()
          ? nullptr
          : dynamic_cast<const RecordsAccess*>(backend_in(machine(reader->first)));
  if (access != nullptr) access->offer_records(reader->second);
  Logged& logged = logged_[supervisor.route().id];
  const std::uint64_t quota = supervisor.memory_quota();
  if (quota != no_memory_quota &&
      is_quota_worth_logging(logged.quota, quota, supervisor.has_configured_quota())) {
    logged.quota = quota;
    log_info(node_name(), fmt::format("object {}: the memory quota is {} bytes",
                                      supervisor.route().name, quota));
  }
  if (agrees_on_time(supervisor, service_.self())) log_clock_changes(supervisor, logged);
}

void ServiceHost::log_clock_changes(const ReplicaSupervisor& supervisor, Logged& logged) const {
  const AgreedClock& clock = *supervisor.clock();
  if (clock.source() == TimeSource::Unknown) return;
  const std::string& object = supervisor.route().name;
  const Duration skew_max = resp_of(service_.tables().deployment).clock_skew_max;
  const bool agreed = clock.source() == TimeSource::Agreed;
  const std::string_view complaint =
      clock.own_clock_agrees() ? ""
      : agreed ? "this node's wall clock disagrees with the majority, whose time is used instead"
               : "too few members are reachable and have wall clocks that agree, so the logged "
                 "time advances by monotonic time. That is normal without a quorum; if all nodes "
                 "run, check NTP";
  if (std::exchange(logged.clock_complaint, complaint) != complaint) {
    if (complaint.empty()) {
      log_info(
          node_name(),
          fmt::format("object {}: this node's wall clock agrees with the majority again", object));
    } else {
      log_warning(node_name(),
                  fmt::format("object {}: {} (clock skew {:+.3f} s, clock_skew_max {} s)", object,
                              complaint, in_seconds(clock.skew()), in_seconds(skew_max)));
    }
  }
  if (!agreed) return;
  const Duration ahead = supervisor.logged_time() - clock.time_at(now());
  const bool is_ahead = ahead > skew_max + logged_time_slack;
  if (!std::exchange(logged.time_is_ahead, is_ahead) && is_ahead) {
    log_error(node_name(),
              fmt::format("object {}: the logged time is {:.0f} s ahead of the members' clocks, "
                          "so no key expires; send PARLEY.REWIND to a Redis port to repair it",
                          object, in_seconds(ahead)));
  }
}

void ServiceHost::add_metrics(MetricsText& out) const {
  out.gauge("parley_memory_short",
            "1 while writers wait for this node's background work to free memory.", {},
            pressure_.holds_writers() ? 1 : 0);
  using Value = std::optional<double>;
  const auto gauge = [&](const char* name, const char* help, const auto& value_of) {
    for (const auto& each : service_.supervisors()) {
      const Value value = value_of(*each);
      if (value) out.gauge(name, help, {{"object", each->route().name}}, *value);
    }
  };
  gauge("parley_cluster_version", "The cluster version that the next write is applied under.",
        [&](const ReplicaSupervisor& each) {
          return Value{service_.status(each.route().id).cluster_version};
        });
  gauge("parley_calls_queued", "Calls that wait on this node because the cluster is saturated.",
        [&](const ReplicaSupervisor& each) {
          return Value{static_cast<double>(service_.queued_calls(each.route().id))};
        });
  gauge("parley_kv_memory_used_bytes", "Bytes that count against the memory quota.",
        [&](const ReplicaSupervisor& each) {
          const std::optional<std::uint64_t> used = service_.status(each.route().id).memory_used;
          return each.has_quota() && used ? Value{static_cast<double>(*used)} : Value{};
        });
  gauge("parley_kv_memory_quota_bytes",
        "The memory quota; writes that grow the state past it are refused.",
        [](const ReplicaSupervisor& each) {
          const std::uint64_t quota = each.memory_quota();
          return quota == no_memory_quota ? Value{} : Value{static_cast<double>(quota)};
        });
  gauge("parley_clock_skew_seconds", "This node's wall clock minus the agreed time.",
        [this](const ReplicaSupervisor& each) {
          return agrees_on_time(each, service_.self()) ? Value{in_seconds(each.clock()->skew())}
                                                       : Value{};
        });
  gauge("parley_clock_agreed", "1 while this node's wall clock agrees with a majority of members.",
        [this](const ReplicaSupervisor& each) {
          if (!agrees_on_time(each, service_.self())) return Value{};
          return Value{each.clock()->own_clock_agrees() ? 1.0 : 0.0};
        });
}

}  // namespace parley
