// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/restore_check.h"

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/backup/backup_replay.h"
#include "apps/service/resp_settings.h"

namespace parley::operations {
namespace {

constexpr int restores_per_span = 4;

std::string fault_of_restore(const RunContext& run, MarkerWrites& markers,
                             const ObjectEntry& object, const RestoredState& restored) {
  const Duration time = static_cast<std::int64_t>(restored.time_ms) * 1ms;
  const Duration skew = 2 * resp_of(run.tables.deployment).clock_skew_max;
  const std::vector<bool> present = markers.find_in(object, *restored.state);
  for (std::size_t i = 0; i < present.size(); ++i) {
    const MarkerWrites::Marker& marker = markers.acknowledged(object)[i];
    if (present[i] ? marker.sent_at < time + skew : marker.acknowledged_at > time - skew) continue;
    return "the copy of " + restored.node +
           (present[i] ? " has the later key " : " lacks the acknowledged key ") + marker.key;
  }
  return {};
}

}  // namespace

CheckTally check_restores(const RunContext& run, MarkerWrites& markers, Prng& prng) {
  CheckTally tally{.name = "restore_is_exact",
                   .unit = "restore",
                   .why_not = "no backup covered a time with a write of `set KEY VALUE`"};
  const FilePath root = run.nodes.machine({}).backups.at(run.tables.deployment.backup->directory);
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
    for (const auto& [name, source] :
         backup_sources(run.hosts.service(node), *run.tables.deployment.backup)) {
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
