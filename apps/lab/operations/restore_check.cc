// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/restore_check.h"

#include "apps/control/backup/backup_clusters.h"
#include "apps/control/backup/backup_monitor.h"
#include "apps/control/backup/backup_replay.h"
#include "apps/lab/run/run_setting.h"

namespace parley::operations {
namespace {

constexpr int restores_per_span = 4;

std::string fault_of_restore(const RunContext& run, MarkerWrites& markers,
                             const ObjectEntry& object, const RestoredState& restored,
                             bool is_latest) {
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
    const bool may_be_present = is_latest || !knows_time || marker.sent_at < time + error_max;
    if (present[i] ? may_be_present : marker.acknowledged_at >= complete_to) continue;
    return "the copy of " + restored.node +
           (present[i] ? " has the later key " : " lacks the acknowledged key ") + marker.key +
           " of " + backup_time_text(static_cast<std::uint64_t>(marker.acknowledged_at / 1ms));
  }
  return {};
}

/// The series that `parley backup` uses on a machine that has the directories of all members.
std::vector<BackupSeries> own_backup(const RunContext& run, const ObjectEntry& object) {
  const FilePath root =
      run.nodes.machine({}).backups.at(backup_settings_of(run.simulator)->directory);
  std::vector<BackupSeries> all = find_backup_series(root / object.name);
  if (run.simulator.options().operator_mutation == OperatorMutation::IgnoresBackupCluster)
    return all;
  std::vector<BackupIdentity> own;
  for (const PrincipalId node : run.nodes.running()) {
    if (run.votes(node, object.instance))
      own.push_back(read_backup_identity(run.nodes.machine(node).directory()));
  }
  const std::string& name = run.tables.deployment.name;
  std::vector<BackupCluster> clusters = group_by_cluster(std::move(all), own, name);
  const Result<std::size_t> chosen = cluster_to_report(clusters, {.deployment = name});
  return chosen ? std::move(clusters[*chosen].series) : std::vector<BackupSeries>{};
}

/// A node's metric must not promise a time that its cluster's backup lacks.
std::optional<Violation> check_promises(const RunContext& run, const ObjectEntry& object,
                                        std::span<const BackupSeries> all) {
  const std::vector<BackupSpan> spans = covered_times(all);
  for (const PrincipalId node : run.nodes.running()) {
    const auto& backups = run.nodes.control(node).backups().backups();
    if (!run.votes(node, object.instance) || !backups.contains(object.name)) continue;
    const std::uint64_t promised_ms = backups.at(object.name)->restorable_to_ms();
    if (promised_ms <= (spans.empty() ? 0 : spans.back().to_ms)) continue;
    return Violation{"restore_is_exact", object.name + ": expected the backup to reach " +
                                             backup_time_text(promised_ms) + ", as " +
                                             run.name(node) + " reports"};
  }
  return std::nullopt;
}

std::string fault_of_restore_to(const RunContext& run, MarkerWrites& markers,
                                const ObjectEntry& object, std::span<BackupSeries> all,
                                std::optional<std::uint64_t> time_ms) {
  const bool knows_time = !run.plan.has(FaultClass::WallClockJump);
  if (time_ms && !knows_time && !check_one_history_at(all, *time_ms)) {
    // The operator chooses one of the series, as the message advises.
    const auto chosen = std::ranges::find_if(all, [&](const BackupSeries& series) {
      return std::ranges::any_of(covered_times({&series, 1}),
                                 [&](const BackupSpan& span) { return span.contains(*time_ms); });
    });
    all = {chosen, 1};
  }
  const Result<RestoredState> restored = replay_for(*run.current, object).restore(all, time_ms);
  if (!restored) return restored.error().message;
  if (knows_time && !restored->shortfall.doubts.empty()) return restored->shortfall.doubts.front();
  return fault_of_restore(run, markers, object, *restored, !time_ms);
}

}  // namespace

CheckTally check_restores(const RunContext& run, MarkerWrites& markers, Prng& prng) {
  CheckTally tally{.name = "restore_is_exact",
                   .unit = "restore",
                   .why_not = "no backup covered a time with a write of `set KEY VALUE`"};
  if (run.plan.has(FaultClass::WallClockJump))
    tally.remarks["only the order of the writes was checked, because a wall clock was wrong"] = 1;
  for (const ObjectEntry& object : run.current->deployment.objects) {
    if (markers.acknowledged(object).empty()) continue;
    std::vector<BackupSeries> all = own_backup(run, object);
    run.violate(check_promises(run, object, all));
    const BackupReplay replay = replay_for(*run.current, object);
    // The builds that the operator applies behave alike, so the first one checks all their series.
    for (BackupSeries& series : all) series.origin.code.build.clear();
    std::erase_if(all, [&](const BackupSeries& series) { return !replay.can_replay(series); });
    for (BackupSeries& series : all) {
      replay.verify(series);
      if (!series.problems.empty() && !run.has_diverged)
        run.violate(
            Violation{tally.name, "expected an intact backup, found " + series.problems.front()});
    }
    std::vector<std::optional<std::uint64_t>> times;
    for (const BackupSpan& span : covered_times(all)) {
      for (int i = 0; i < restores_per_span; ++i)
        times.emplace_back(span.to_ms - (i == 0 ? 0 : prng.below(span.to_ms - span.from_ms + 1)));
    }
    if (!times.empty()) times.emplace_back();
    for (const std::optional<std::uint64_t>& time_ms : times) {
      ++tally.evaluations;
      const std::string fault = fault_of_restore_to(run, markers, object, all, time_ms);
      if (fault.empty()) continue;
      const std::string wanted =
          time_ms ? "the state at " + backup_time_text(*time_ms) : "the latest state";
      std::string message = object.name + ": expected ";
      message.append(wanted).append(", found that ").append(fault);
      run.violate(Violation{tally.name, message});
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
