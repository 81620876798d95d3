// SPDX-License-Identifier: Apache-2.0
#include "apps/host/code/call_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "apps/control/code/object_codes.h"
#include "apps/host/code/plugin_observer.h"
#include "apps/host/os/fatal_signals.h"
#include "apps/service/object_status.h"
#include "core/base/digest.h"
#include "parley_version.h"

namespace parley {
namespace {

/// A node that has run for this many seconds forgets the faults of the objects that it serves.
constexpr std::uint64_t fault_memory_ticks = 600;

constinit thread_local CallMonitor* monitor_of_thread = nullptr;

/// Parley's own backends, and those that it compiles, have the version of the release or the
/// digest of their source.
bool has_user_backend(const Tables& tables, const ObjectEntry& object) {
  const Plugin& backend = *tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name);
  const char* const version = backend.descriptor->version;
  return !backend.file.empty() &&
         (version == nullptr || (std::string_view{version} != PARLEY_VERSION &&
                                 !std::string_view{version}.starts_with("source-")));
}

const char* activity_of(PluginEvent call) {
  if (call == PluginEvent::Apply) return "applying a method";
  if (call == PluginEvent::Translate) return "parsing a method or describing a result";
  return call == PluginEvent::Copy ? "copying, saving or restoring its state" : "taking an input";
}

}  // namespace

bool observe_plugin(InstanceId instance, PluginEvent event, ByteView detail) {
  return monitor_of_thread == nullptr || monitor_of_thread->on_event(instance, event, detail);
}

CallMonitor::CallMonitor(const Driver& driver, std::filesystem::path directory)
    : driver_(driver), directory_(std::move(directory)) {
  const Node& node = driver.node();
  const Deployment& deployment = node.tables().deployment;
  node_name_ = deployment.principals[node.self().value].name;
  add_instances(node.tables());
  find_replicas();
}

void CallMonitor::add_instances(const Tables& tables) {
  const std::lock_guard lock{mutex_};
  for (auto& [id, watched] : watched_) watched.replica = nullptr;  // Its machine may stop.
  for (const ObjectEntry& object : tables.deployment.objects) {
    Watched& watched = watched_[object.instance];
    if (watched.faults) continue;
    const ObjectCode code = code_of(tables, object);
    watched.in_object =
        fmt::format("object {}: the plugin {}", base_name(object.name), describe_code(code));
    watched.in_step = fmt::format("{} or its backend {}", watched.in_object, object.backend.name);
    if (!object.hosts().contains(driver_.node().self())) continue;
    watched.faults.emplace(directory_, tables, object);
    watched.is_user_code = !code.is_built_in();
    watched.step_is_user_code = watched.is_user_code || has_user_backend(tables, object);
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    const std::string& component = program.component.name;
    watched_[program.instance].in_step =
        fmt::format("program {}: {}{}{}", program.name, program.program.name,
                    component.empty() ? "" : " or its component ", component);
  }
  for (const DAppEntry& dapp : tables.deployment.dapps)
    watched_[dapp.instance].in_step = "DApp " + dapp.name;
}

void CallMonitor::find_replicas() {
  for (auto& [id, watched] : watched_) {
    if (watched.faults)
      watched.replica =
          dynamic_cast<const ReplicaReporter*>(backend_in(driver_.node().machine(id)));
  }
}

void CallMonitor::suspend_faulty(Boot& boot) {
  for (auto& [id, watched] : watched_) {
    std::string reason = watched.faults ? watched.faults->suspension() : "";
    watched.is_suspended = !reason.empty();
    if (!reason.empty()) boot.suspended[id] = std::move(reason);
  }
}

bool CallMonitor::has_user_code() const {
  return std::ranges::any_of(watched_,
                             [](const auto& each) { return each.second.step_is_user_code; });
}

void CallMonitor::catch_crashes() {
  report_fatal_signals([](const char* name) {
    return monitor_of_thread == nullptr || monitor_of_thread->on_fatal_signal(name);
  });
}

void CallMonitor::enter_thread() {
  monitor_of_thread = this;
  prepare_thread_for_fatal_signals();
}

bool CallMonitor::on_event(InstanceId instance, PluginEvent event, ByteView detail) {
  if (event == PluginEvent::Return) {
    --depth_;
    publish();
    return true;
  }
  const bool is_in_step = event == PluginEvent::Step || calls_[depth_].callee.is_in_step;
  const bool concerns_state = event == PluginEvent::Apply || event > PluginEvent::Return;
  if (concerns_state && is_in_step && !driver_.has_failed())
    listener_->on_state(instance, event, detail);
  if (event < PluginEvent::Return) {
    if (depth_ == 0) thread_.store(pthread_self(), std::memory_order_relaxed);
    PARLEY_ASSERT(depth_ + 1 < calls_.size());
    calls_[++depth_] = {{instance, event, is_in_step}, detail};
    publish();
  }
  if (event == PluginEvent::Translate) return !find(instance)->is_suspended;
  return !is_in_step || !driver_.has_failed();
}

/// Only one thread writes at a time, so no locked instruction is needed.
void CallMonitor::publish() {
  running_.store(calls_[depth_].callee, std::memory_order_relaxed);
  progress_.store(progress_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
}

void CallMonitor::on_tick() {
  publish();
  if (++ticks_ != fault_memory_ticks) return;
  for (const auto& [id, watched] : watched_) {
    if (watched.faults && !watched.is_suspended) watched.faults->clear();
  }
}

void CallMonitor::record_rejected_snapshot(InstanceId object) const {
  find(object)->faults->add(fault_by_snapshot, 0);
}

CallMonitor::Sample CallMonitor::sample() const {
  const std::lock_guard lock{mutex_};
  const std::uint64_t progress = progress_.load();
  const Callee callee = running_.load();
  const Watched* const watched = find(callee.instance);
  if (watched == nullptr) return {progress};
  const bool is_step = callee.event == PluginEvent::Step;
  return {.progress = progress,
          .call = (is_step ? watched->in_step : watched->in_object) + " has been " +
                  activity_of(callee.event),
          .is_user_code = is_step ? watched->step_is_user_code : watched->is_user_code,
          .scales_with_state = callee.event == PluginEvent::Copy || (is_step && ticks_ == 0)};
}

void CallMonitor::abort_call(const Sample& stuck, bool counts_as_fault) {
  abort_counts_ = counts_as_fault;
  aborted_at_ = stuck.progress;
  pthread_kill(thread_, SIGABRT);
}

bool CallMonitor::on_fatal_signal(const char* name) {
  const std::uint64_t aborted_at = aborted_at_.exchange(0);
  const bool hangs = aborted_at != 0;
  if (hangs && aborted_at != progress_) return false;
  if (pthread_equal(thread_, pthread_self()) == 0) return true;
  const RunningCall& call = calls_[depth_];
  const Watched* const watched = find(call.callee.instance);
  // An earlier handler may answer one signal with another, which is still the same fault.
  if (watched == nullptr || std::exchange(reported_at_, progress_) == progress_) return true;
  std::array<char, 40> place{};
  if (watched->faults) {
    const bool counts = !hangs || abort_counts_;
    const std::uint64_t method = call.method.empty() ? 0 : fingerprint(call.method);
    if (counts) watched->faults->add(hangs ? fault_by_hang : name, method);
    const std::uint64_t position = position_of(call.callee.instance);
    if (counts) watched->faults->add_position(position);
    fmt::format_to_n(place.data(), place.size() - 1, " at log position {}", position);
  }
  std::array<char, 700> message{};
  fmt::format_to_n(message.data(), message.size() - 1, "{} {}{} while {}{}; the process ends",
                   call.callee.event == PluginEvent::Step ? watched->in_step : watched->in_object,
                   hangs ? "did not return" : "crashed with ", hangs ? "" : name,
                   activity_of(call.callee.event), place.data());
  log_fatal(node_name_, message.data());
  return true;
}

std::uint64_t CallMonitor::position_of(InstanceId object) const {
  if (const ReplicaReporter* const replica = find(object)->replica)
    return replica->replica_status().committed;
  const std::map<InstanceId, std::uint64_t>& decided = driver_.statistics().decided_position;
  const auto found = decided.find(object);
  return found == decided.end() ? 1 : found->second + 1;
}

const CallMonitor::Watched* CallMonitor::find(InstanceId instance) const {
  const auto found = watched_.find(instance);
  return found == watched_.end() ? nullptr : &found->second;
}

}  // namespace parley
