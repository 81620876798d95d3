// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_monitor.h"

#include "apps/control/health/node_health.h"
#include "apps/control/status/status.h"

namespace parley {
namespace {

constexpr Duration backup_poll_interval = 25ms;
constexpr Duration backup_settings_interval = 1s;
/// As in the alert ParleyBackupStale.
constexpr Duration backup_late_after = 300s;

}  // namespace

BackupMonitor::BackupMonitor(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment),
      health_(health),
      timer_(environment.driver().make_timer([this] { poll(); })) {}

void BackupMonitor::stop() {
  timer_->cancel();
  backups_.clear();
}

void BackupMonitor::poll() {
  const std::shared_ptr<const BackupSettings> wanted = environment_.tables().deployment.backup;
  timer_->start_after(wanted == nullptr ? backup_settings_interval : backup_poll_interval);
  const auto series_settings = [](const BackupSettings& each) {
    return std::tie(each.directory, each.endpoint, each.region, each.instance_role, each.retention);
  };
  if (!settings_.directory.empty() &&
      (wanted == nullptr || series_settings(*wanted) != series_settings(settings_))) {
    backups_.clear();
    environment_.backup_queue().leave_directory();
    settings_ = {};
  }
  if (wanted == nullptr) return;
  settings_ = *wanted;
  follow_deployment();
  warn_of_kept_files();
  const std::map<std::string, BackupSource> sources =
      backup_sources(environment_.service(), settings_);
  std::erase_if(backups_, [&](const auto& each) { return !sources.contains(each.first); });
  for (const auto& [name, source] : sources) {
    std::unique_ptr<ObjectBackup>& backup = backups_[name];
    if (backup == nullptr) backup = std::make_unique<ObjectBackup>(environment_, name, archive_);
    const InstanceHealth* const health = health_.find(source.instance);
    // The positions that peers report say nothing about a log that they have not confirmed.
    const bool votes = health_.participation(source.instance) == Participation::Voting;
    const auto complete_at =
        health == nullptr || !votes ? std::nullopt : health->complete_at(environment_.now());
    backup->poll(source, complete_at, settings_);
  }
}

void BackupMonitor::follow_deployment() {
  if (environment_.now() < follows_at_) return;
  follows_at_ = environment_.now() + backup_settings_interval;
  if (archive_ == nullptr)
    archive_ = environment_.backup_queue().make_archive(environment_.directory());
  if (archive_ != nullptr) archive_->follow(environment_.tables());
}

void BackupMonitor::warn_of_kept_files() {
  const bool keeps = environment_.backup_queue().keeps_deleted_files();
  if (std::exchange(keeps_deleted_files_, keeps) || !keeps) return;
  environment_.log(
      LogLevel::Warning,
      "the bucket of " + settings_.directory +
          " is versioned, and this node cannot see its lifecycle rules. If one expires "
          "noncurrent versions, all is well. Otherwise add one, or the backup's "
          "deletions free nothing; see docs/guide/backup-s3.md");
}

void BackupMonitor::add_to(dashboard::NodeReport& report) const {
  for (const auto& [name, backup] : backups_) {
    report.backups.push_back({.object = name,
                              .exists = backup->restorable_to_ms() > 0,
                              .is_late = backup->age() > settings_.interval + backup_late_after,
                              .age_seconds = static_cast<std::uint64_t>(backup->age() / 1s),
                              .failure = backup->failure()});
  }
}

}  // namespace parley
