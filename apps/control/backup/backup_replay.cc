// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_replay.h"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

namespace parley {
namespace {

bool keep_intact_archive(BackupSeries& series, std::uint64_t number) {
  const Status intact = check_archive(series.archives.at(number));
  if (intact) return true;
  series.add_problem(intact.error());
  series.archives.erase(number);
  return false;
}

Digest digest_of_replayed(const BackupSeries& series, const Object& state) {
  constexpr std::size_t part_bytes = std::size_t{1} << 20;
  const std::unique_ptr<FileChecksum> hash = series.path.system().make_checksum();
  Bytes cursor;
  for (bool has_more = true; has_more;) {
    Bytes part;
    has_more = state.snapshot_part(cursor, part_bytes, part);
    hash->add(part);
  }
  return hash->finish();
}

/// The nearest covered times before and after one that is not covered.
std::array<std::optional<std::uint64_t>, 2> nearest_times(std::span<const BackupSeries> all,
                                                          std::uint64_t time_ms) {
  const std::vector<BackupSpan> spans = covered_times(all);
  const auto later = std::ranges::upper_bound(spans, time_ms, {}, &BackupSpan::from_ms);
  std::array<std::optional<std::uint64_t>, 2> times;
  if (later != spans.begin()) times[0] = std::prev(later)->to_ms;
  if (later != spans.end()) times[1] = later->from_ms;
  return times;
}

Error uncovered_time(std::span<const BackupSeries> all, std::uint64_t time_ms) {
  const auto [earlier, later] = nearest_times(all, time_ms);
  if (!earlier && !later)
    return {ErrorCode::BadSource, "the backup has no time that can be restored"};
  std::string message = "the backup does not cover " + backup_time_text(time_ms);
  if (earlier) message += "; the nearest earlier time is " + backup_time_text(*earlier);
  if (later) message += "; the nearest later time is " + backup_time_text(*later);
  return {ErrorCode::BadSource, message};
}

/// The series and the base from which to restore a time. The series is null if none covers it.
/// A later instance wins, because up to release 0.5.0 a replica that was cut off during a handover
/// could claim times at which the successor had taken writes.
std::pair<BackupSeries*, std::uint64_t> best_base_for(const BackupReplay& replay,
                                                      std::span<BackupSeries> all,
                                                      std::uint64_t time_ms) {
  std::pair<BackupSeries*, std::uint64_t> best;
  std::tuple<bool, InstanceId, std::uint64_t> best_rank;
  for (BackupSeries& series : all) {
    for (const RestorePath& path : series.restore_paths()) {
      const std::tuple rank{replay.can_replay(series), series.origin.instance,
                            series.bases.at(path.base).span.from_ms};
      if (!path.span.contains(time_ms) || rank < best_rank) continue;
      best = {&series, path.base};
      best_rank = rank;
    }
  }
  return best;
}

}  // namespace

std::unique_ptr<Object> BackupReplay::load_base(BackupSeries& series, std::uint64_t number) const {
  std::unique_ptr<Object> state = can_replay(series) ? initial_.clone() : nullptr;
  const auto load = [&](const NextPart& next) { return !state || state->restore_parts(next); };
  if (!series.read_file(true, number, load)) return nullptr;
  return state;
}

std::optional<RestoredState> BackupReplay::replay(BackupSeries& series, std::uint64_t base,
                                                  std::uint64_t time_ms) const {
  RestoredState restored{load_base(series, base), series.node(), time_ms};
  if (restored.state == nullptr) return std::nullopt;
  TailReplay replayed = TailReplay::Applied;
  const auto apply = [&](const NextPart& next) {
    replayed = replay_backup_tail(next, time_ms, *restored.state);
    return replayed != TailReplay::Malformed;
  };
  std::uint64_t last = base;  // The first tail that reaches the time.
  for (std::uint64_t number = base;
       series.tails.contains(number) && replayed == TailReplay::Applied; ++number) {
    if (!series.read_file(false, number, apply)) return std::nullopt;
    if (series.tails.at(last).span.to_ms < time_ms) last = number;
    // In an idle object, no later method would end the replay.
    const std::uint64_t to_ms = series.tails.at(number).span.to_ms;
    if (to_ms > time_ms && to_ms - time_ms >= BackupRecorder::lag_max_ms) break;
  }
  if (const auto later = series.archives.upper_bound(last); later != series.archives.begin()) {
    const auto archive = std::prev(later);
    if (keep_intact_archive(series, archive->first)) restored.archive = archive->second;
  }
  return restored;
}

Error BackupReplay::other_code(const BackupSeries& series) const {
  std::string message = "at that time the object ran " +
                        describe_beside(series.origin.code, code_) + ", and the deployment has " +
                        describe_beside(code_, series.origin.code) +
                        "; restore with --output and a deployment file that has the earlier code "
                        "and another data_dir, and import the result";
  if (!series.archives.empty())
    message += ". That file and its plugins are in " + series.archives.begin()->second.string();
  return {ErrorCode::Configuration, message};
}

Result<RestoredState> BackupReplay::restore_newest(std::span<BackupSeries> all) const {
  // Each attempt that fails removes a file, or corrects its entry.
  for (;;) {
    const std::optional<NewestState> newest =
        find_newest_state(all, [this](const BackupSeries& each) { return can_replay(each); });
    if (!newest) return uncovered_time({}, 0);
    BackupSeries& series = all[newest->series];
    if (!can_replay(series)) return other_code(series);
    std::optional<RestoredState> restored = replay(series, newest->base, UINT64_MAX);
    if (!restored) continue;
    restored->time_ms = newest->time_ms;
    restored->shortfall = shortfall_of(all, *newest);
    return *std::move(restored);
  }
}

Result<RestoredState> BackupReplay::restore(std::span<BackupSeries> all,
                                            std::optional<std::uint64_t> time_ms) const {
  if (!time_ms) return restore_newest(all);
  if (const Status single = check_one_history_at(all, *time_ms); !single) return single.error();
  // Each attempt that fails removes a file, or corrects its entry.
  for (;;) {
    const auto [series, base] = best_base_for(*this, all, *time_ms);
    if (series == nullptr) break;
    if (!can_replay(*series)) return other_code(*series);
    if (std::optional<RestoredState> restored = replay(*series, base, *time_ms))
      return *std::move(restored);
  }
  // What has hit one file has often hit its neighbours, so the refusal names only tried times.
  const auto is_intact = [](const BackupSeries& each) { return each.problems.empty(); };
  for (std::size_t side = 0; side < 2 && !std::ranges::all_of(all, is_intact); ++side) {
    while (const std::optional<std::uint64_t> nearest = nearest_times(all, *time_ms).at(side)) {
      const auto [series, base] = best_base_for(*this, all, *nearest);
      if (series == nullptr || !can_replay(*series) || replay(*series, base, *nearest)) break;
    }
  }
  return uncovered_time(all, *time_ms);
}

void BackupReplay::verify(BackupSeries& series) const {
  for (const auto& [number, file] : std::map{series.archives}) keep_intact_archive(series, number);
  std::set<std::uint64_t> numbers;
  for (const auto& [number, entry] : series.bases) numbers.insert(number);
  for (const auto& [number, entry] : series.tails) numbers.insert(number);
  std::unique_ptr<Object> state;
  const auto apply = [&](const NextPart& next) {
    return !state || replay_backup_tail(next, UINT64_MAX, *state) == TailReplay::Applied;
  };
  for (const std::uint64_t number : numbers) {
    if (!series.tails.contains(number - 1)) state.reset();
    std::unique_ptr<Object> base =
        series.bases.contains(number) ? load_base(series, number) : nullptr;
    if (base && state && is_canonical_ &&
        digest_of_replayed(series, *base) != digest_of_replayed(series, *state)) {
      series.problems.push_back(backup_file_path(series.path, true, number).string() +
                                ": it differs from the state that the earlier files give");
      series.bases.erase(series.bases.begin(), series.bases.find(number));
    }
    if (base) state = std::move(base);
    if (series.tails.contains(number)) series.read_file(false, number, apply);
  }
}

BackupReplay replay_for(const Tables& tables, const ObjectEntry& object) {
  const Plugin& plugin = *tables.plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name);
  return {*tables.initial_state(object.instance), built_code_of(tables, object),
          (plugin.descriptor->guarantees & PARLEY_GUARANTEE_CANONICAL) != 0};
}

}  // namespace parley
