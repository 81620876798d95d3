// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_monitor.h"

#include <algorithm>

#include "apps/control/health/node_health.h"
#include "apps/host/backup/object_backup.h"
#include "apps/host/dashboard/status.h"

namespace parley {
namespace {

constexpr Duration backup_poll_interval = 25ms;
constexpr Duration backup_settings_interval = 1s;
/// After each part of a base, the node serves its clients for this many times as long.
constexpr int backup_pause_factor = 31;
constexpr int urgent_backup_pause_factor = 3;
/// As in the alert ParleyBackupStale.
constexpr Duration backup_late_after = 300s;

}  // namespace

BackupMonitor::BackupMonitor(ObjectService& objects, const NodeHealth& health)
    : objects_(objects), health_(health), timer_(objects.driver().make_timer([this] { poll(); })) {
  timer_->start_after({});
}

BackupMonitor::~BackupMonitor() = default;

void BackupMonitor::stop() {
  timer_->cancel();
  backups_.clear();
}

void BackupMonitor::poll() {
  const std::shared_ptr<const BackupSettings> wanted = objects_.tables().deployment.backup;
  timer_->start_after(wanted == nullptr ? backup_settings_interval : backup_poll_interval);
  if (wanted == nullptr) return backups_.clear();
  if (wanted->directory != settings_.directory || wanted->retention != settings_.retention)
    backups_.clear();
  settings_ = *wanted;
  if (writer_ == nullptr) writer_ = std::make_unique<BackupWriter>();
  const std::map<std::string, BackupSource> sources = backup_sources(objects_, settings_);
  std::erase_if(backups_, [&](const auto& each) { return !sources.contains(each.first); });
  const Duration began = objects_.driver().now();
  BaseUrgency urgency = BaseUrgency::None;
  for (const auto& [name, source] : sources) {
    std::unique_ptr<ObjectBackup>& backup = backups_[name];
    if (backup == nullptr) backup = std::make_unique<ObjectBackup>(objects_, *writer_, name);
    const InstanceHealth* const health = health_.find(source.instance);
    const auto complete_at = health == nullptr ? std::nullopt : health->complete_at(began);
    urgency = std::max(urgency, backup->poll(source, complete_at, settings_));
  }
  if (urgency == BaseUrgency::None) return;
  const int factor =
      urgency == BaseUrgency::High ? urgent_backup_pause_factor : backup_pause_factor;
  timer_->start_after(
      std::min<Duration>(factor * (objects_.driver().now() - began), backup_poll_interval));
}

void BackupMonitor::add_to(dashboard::NodeReport& report) const {
  for (const auto& [name, backup] : backups_) {
    report.backups.push_back({.object = name,
                              .exists = backup->restorable_to_ms() > 0,
                              .is_late = backup->age() > settings_.interval + backup_late_after,
                              .age_seconds = static_cast<std::uint64_t>(backup->age() / 1s)});
  }
}

void BackupMonitor::add_metrics(MetricsText& out) const {
  using Seconds = std::chrono::duration<double>;
  for (const auto& [name, backup] : backups_) {
    out.gauge("parley_backup_age_seconds",
              "Time since the latest moment that this node's backup can restore.",
              {{"object", name}}, Seconds{backup->age()}.count());
  }
  for (const auto& [name, backup] : backups_) {
    out.gauge("parley_backup_restorable_timestamp_seconds",
              "The latest moment that this node has backed up since its start; 0 if none.",
              {{"object", name}}, static_cast<double>(backup->restorable_to_ms()) / 1'000);
  }
  for (const auto& [name, backup] : backups_) {
    out.gauge("parley_backup_interval_seconds", "The value of [backup] interval.",
              {{"object", name}}, Seconds{settings_.interval}.count());
  }
  for (const auto& [name, backup] : backups_) {
    out.counter("parley_backup_interruptions_total",
                "Times that the backup had to start again with a new base.", {{"object", name}},
                static_cast<double>(backup->interruptions()));
  }
}

}  // namespace parley
