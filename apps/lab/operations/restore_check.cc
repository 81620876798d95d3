// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/restore_check.h"

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/backup/backup_replay.h"
#include "apps/lab/run/run_setting.h"

namespace parley::operations {
namespace {

constexpr int restores_per_span = 4;

std::string fault_of_restore(const RunContext& run, MarkerWrites& markers,
                             const ObjectEntry& object, const RestoredState& restored) {
  const Duration time = static_cast<std::int64_t>(restored.time_ms) * 1ms;
  const std::vector<MarkerWrites::Marker>& written = markers.acknowledged(object);
  const std::vector<bool> present = markers.find_in(object, *restored.state);
  // A method without a timestamp is dated by when the backup's own replica applies it.
  const bool has_timestamps = std::ranges::any_of(run.nodes.running(), [&](PrincipalId node) {
    const auto sources =
        backup_sources(run.hosts.service(node), *backup_settings_of(run.simulator));
    return sources.contains(object.name) && sources.at(object.name).has_timestamps;
  });
  const Duration error_max =
      has_timestamps ? 500ms : std::int64_t{BackupRecorder::lag_max_ms} * 1ms;
  // Whatever its time, a state has every write that was acknowledged before its latest one began.
  const bool knows_time = !run.plan.has(FaultClass::WallClockJump);
  Duration complete_to = knows_time ? time - error_max : Duration{};
  for (std::size_t i = 0; i < present.size(); ++i) {
    if (present[i]) complete_to = std::max(complete_to, written[i].sent_at);
  }
  for (std::size_t i = 0; i < present.size(); ++i) {
    const MarkerWrites::Marker& marker = written[i];
    const bool may_be_present = !knows_time || marker.sent_at < time + error_max;
    if (present[i] ? may_be_present : marker.acknowledged_at >= complete_to) continue;
    return "the copy of " + restored.node +
           (present[i] ? " has the later key " : " lacks the acknowledged key ") + marker.key +
           " of " + backup_time_text(static_cast<std::uint64_t>(marker.acknowledged_at / 1ms));
  }
  return {};
}

}  // namespace

CheckTally check_restores(const RunContext& run, MarkerWrites& markers, Prng& prng) {
  CheckTally tally{.name = "restore_is_exact",
                   .unit = "restore",
                   .why_not = "no backup covered a time with a write of `set KEY VALUE`"};
  if (run.plan.has(FaultClass::WallClockJump))
    tally.remarks["only the order of the writes was checked, because a wall clock was wrong"] = 1;
  const FilePath root =
      run.nodes.machine({}).backups.at(backup_settings_of(run.simulator)->directory);
  for (const ObjectEntry& object : run.current->deployment.objects) {
    if (markers.acknowledged(object).empty()) continue;
    std::vector<BackupSeries> all = find_backup_series(root / object.name);
    select_series(all, run.tables.deployment);
    const BackupReplay replay = replay_for(*run.current, object);
    std::erase_if(all, [&](const BackupSeries& series) { return !replay.can_replay(series); });
    for (BackupSeries& series : all) {
      replay.verify(series);
      if (!series.problems.empty() && !run.has_diverged)
        run.violate(
            Violation{tally.name, "expected an intact backup, found " + series.problems.front()});
    }
    for (const BackupSpan& span : covered_times(all)) {
      for (int i = 0; i < restores_per_span; ++i, ++tally.evaluations) {
        const std::uint64_t time_ms =
            span.to_ms - (i == 0 ? 0 : prng.below(span.to_ms - span.from_ms + 1));
        const Result<RestoredState> restored = replay.restore(all, time_ms);
        const std::string fault =
            restored ? fault_of_restore(run, markers, object, *restored) : restored.error().message;
        if (!fault.empty())
          run.violate(Violation{tally.name, object.name + ": expected the state at " +
                                                backup_time_text(time_ms) + ", found that " +
                                                fault});
      }
    }
  }
  return tally;
}

std::string outdated_backups(const RunContext& run, Duration time) {
  std::map<std::string, std::uint64_t> latest_ms;
  for (const PrincipalId node : run.nodes.running()) {
    const auto& settings = run.nodes.tables_of(node).deployment.backup;
    if (settings == nullptr || 4 * settings->interval >= run.ticks(run.plan.progress_ticks))
      continue;
    for (const auto& [name, source] : backup_sources(run.hosts.service(node), *settings)) {
      // Without probes, an idle Byzantine replica cannot tell that it is current.
      if (source.state == nullptr || source.entry->is_byzantine()) continue;
      const auto& backups = run.nodes.control(node).backups().backups();
      latest_ms[name] = std::max(latest_ms[name],
                                 backups.contains(name) ? backups.at(name)->restorable_to_ms() : 0);
    }
  }
  std::string names;
  for (const auto& [name, covered_ms] : latest_ms) {
    if (std::cmp_less(covered_ms, time / 1ms)) names += " the backup of " + name;
  }
  return names;
}

}  // namespace parley::operations
