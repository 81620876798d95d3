// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/object_backup.h"

#include <fmt/core.h>

#include <algorithm>

#include "apps/host/backup/backup_time.h"
#include "apps/host/os/log.h"

namespace parley {
namespace {

constexpr Duration backup_retry_min = 1s;
constexpr Duration backup_retry_max = 60s;
/// A replica that is catching up may yet install a snapshot, which would make its base useless.
constexpr Duration backup_catch_up_wait = 10s;
/// A large base is not written slowly for longer, because the backup may not be usable without it.
constexpr Duration slow_base_time_max = 30s;
constexpr Duration backup_lag_max = std::int64_t{BackupRecorder::lag_max_ms} * 1ms;

}  // namespace

ObjectBackup::ObjectBackup(ObjectService& objects, BackupWriter& writer, std::string object)
    : objects_(objects),
      writer_(writer),
      object_(std::move(object)),
      restorable_at_(objects.driver().now()),
      begins_at_(restorable_at_) {}

ObjectBackup::~ObjectBackup() {
  if (recorder_ != nullptr) close_series();
}

std::uint64_t ObjectBackup::now_ms() const {
  return static_cast<std::uint64_t>((objects_.driver().now() + clock_offset_) / 1ms);
}

Duration ObjectBackup::age() const {
  return objects_.driver().now() - restorable_at_;
}

const std::string& ObjectBackup::node_name() const {
  return objects_.tables().deployment.principals[objects_.self().value].name;
}

void ObjectBackup::warn(const std::string& problem) {
  if (std::exchange(warning_, problem) == problem) return;
  log_warning(node_name(), fmt::format("object {}: {}", object_, problem));
}

BaseUrgency ObjectBackup::poll(const BackupSource& source, std::optional<Duration> complete_at,
                               const BackupSettings& settings) {
  const Duration now = objects_.driver().now();
  clock_offset_ = source.clock_offset;
  if (recorder_ != nullptr) review_series(source);
  if (!source.refusal.empty()) warn(fmt::format("it is not backed up, because {}", source.refusal));
  if (source.state == nullptr) return BaseUrgency::None;
  const bool has_room = writer_.queued_bytes() < BackupWriter::queued_bytes_max / 4;
  if (recorder_ == nullptr) {
    const bool is_current = complete_at && now - *complete_at < backup_lag_max;
    if (!has_room || now < begins_at_ + (is_current ? Duration{} : backup_catch_up_wait))
      return BaseUrgency::None;
    begin_series(source, settings);
  }
  if (complete_at)
    recorder_->on_complete_at(static_cast<std::uint64_t>((*complete_at + clock_offset_) / 1ms));
  recorder_->poll(*source.state, settings);
  if (!recorder_->is_writing_base()) return BaseUrgency::None;
  if (!guard_) {
    const ObjectStatus status = objects_.status(source.instance);
    guard_.emplace(status.memory_quota, status.memory_used.value_or(0));
    base_began_at_ = now;
  }
  if (guard_->is_exceeded()) recorder_->end("the copy for a base takes too much memory");
  return has_room ? write_base_part() : BaseUrgency::None;
}

BaseUrgency ObjectBackup::write_base_part() {
  recorder_->write_base_part();
  if (!recorder_->is_writing_base()) {
    guard_.reset();
    return BaseUrgency::None;
  }
  // An interruption may mean that an earlier copy was held for too long.
  const bool is_urgent = interruptions_ > 0 || recorder_->base_lags() ||
                         objects_.driver().now() - base_began_at_ > slow_base_time_max;
  return is_urgent ? BaseUrgency::High : BaseUrgency::Low;
}

void ObjectBackup::review_series(const BackupSource& source) {
  const Duration now = objects_.driver().now();
  const BackupWriter::Progress progress = writer_.progress_of(*series_);
  if (progress.restorable_to_ms > 0 && progress.restorable_to_ms != restorable_to_ms_) {
    restorable_to_ms_ = progress.restorable_to_ms;
    restorable_at_ = static_cast<std::int64_t>(restorable_to_ms_) * 1ms - clock_offset_;
    if (!std::exchange(warning_, {}).empty())
      log_info(node_name(), fmt::format("object {}: the backup has resumed", object_));
    if (now - begins_at_ > backup_retry_max) retry_pause_ = {};
  }
  const std::string_view failure =
      progress.failure.empty() ? recorder_->ended_because() : progress.failure;
  if (!failure.empty()) {
    ++interruptions_;
    warn(fmt::format("the backup is interrupted, and starts again with a new base: {}", failure));
    begins_at_ = now + retry_pause_;
    retry_pause_ = std::clamp(2 * retry_pause_, backup_retry_min, backup_retry_max);
  }
  if (!failure.empty() || source.state == nullptr || source.instance != instance_) close_series();
}

void ObjectBackup::begin_series(const BackupSource& source, const BackupSettings& settings) {
  const Tables& tables = objects_.tables();
  std::string name = backup_time_text(now_ms());
  std::erase_if(name, [](char each) { return each == '-' || each == ':'; });
  name += fmt::format("-{:08x}", objects_.driver().draw_number() >> 32);
  instance_ = source.instance;
  series_ =
      BackupWriter::open({std::filesystem::path{settings.directory} / object_ / node_name() / name,
                          {tables.deployment.name, code_of(tables, *source.entry)},
                          settings.retention,
                          std::filesystem::path{tables.deployment.data_dir} / node_name()});
  const auto store = [this](BackupChunk chunk) { return writer_.store(series_, std::move(chunk)); };
  recorder_ = std::make_shared<BackupRecorder>(
      BackupRecorder::Parts{[this] { return now_ms(); }, store, source.has_timestamps},
      *source.state);
  source.state->marks()->listener = recorder_;
}

void ObjectBackup::close_series() {
  std::exchange(recorder_, nullptr)->end("it was closed");
  writer_.close(std::exchange(series_, nullptr));
  guard_.reset();
}

}  // namespace parley
