// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/restore_points.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "apps/control/backup/backup_replay.h"
#include "apps/service/call_target.h"

namespace parley {
namespace {

constexpr std::string_view restore_point_prefix = "before:";
constexpr std::size_t restore_id_digits = 12;

/// Whether a base that is valid at the action's time, and the tails after it, reach this tail.
bool has_way_to(const BackupSeries& series, std::uint64_t first_unbroken, std::uint64_t tail,
                const AdminAction& action) {
  const auto base = series.bases.lower_bound(first_unbroken);
  return base != series.bases.end() && base->first <= tail &&
         base->second.span.from_ms <= action.time_ms;
}

/// Replays tails of one series until it meets an action.
class ActionSearch {
 public:
  enum class Step : std::uint8_t { Passed, Found, Damaged };

  /// `state` is a SessionObject. `has_trail`: its object remembers actions.
  ActionSearch(std::unique_ptr<Object> state, std::uint64_t id, bool has_trail)
      : state_(std::move(state)), id_(id), has_trail_(has_trail) {}

  /// With Found, the state is that just before the action.
  Step replay(BackupSeries& series, std::uint64_t number) {
    // A copy before each method would be slow, so the tail with the action is replayed twice.
    std::unique_ptr<Object> before = state_->clone();
    std::optional<AdminAction> found;
    std::uint64_t methods = 0;
    bool is_intact = for_each_method(series, number, [&](ByteView method) {
      state_->apply(method);
      found = new_action();
      methods += found ? 0 : 1;
      return !found;
    });
    if (is_intact && found) {
      state_ = std::move(before);
      is_intact = for_each_method(series, number, [&](ByteView method) {
        if (methods == 0) apply_preceding(method, *found);
        if (methods > 0) state_->apply(method);
        return methods-- > 0;
      });
    }
    if (!is_intact) return Step::Damaged;
    const auto ends_tail = [&](const AdminAction& each) {
      return each.follows_tail && each.id == id_;
    };
    return found || std::ranges::any_of(series.tails.at(number).actions.listed, ends_tail)
               ? Step::Found
               : Step::Passed;
  }

  std::unique_ptr<Object> take_state() { return std::move(state_); }

 private:
  const Object& replica() const { return dynamic_cast<const SessionObject&>(*state_).inner(); }

  std::optional<AdminAction> new_action() {
    if (!has_trail_) return std::nullopt;
    for (AdminAction& action : cursor_.read(replica(), 0)) {
      if (action.id == id_) return std::move(action);
    }
    return std::nullopt;
  }

  void apply_preceding(ByteView method, const AdminAction& action) {
    const Bytes preceding = method_preceding(replica(), method, action.batch_position);
    if (!preceding.empty()) state_->apply(preceding);
  }

  /// Visits until `visit` returns false. A damaged tail leaves the series, and the result is false.
  static bool for_each_method(BackupSeries& series, std::uint64_t number,
                              const std::function<bool(ByteView)>& visit) {
    const auto on_method = [&](std::uint64_t /*time_ms*/, ByteView method) {
      return visit(method);
    };
    return series.read_file(false, number, [&](const NextPart& next) {
      return visit_backup_tail(next, on_method) != TailReplay::Malformed;
    });
  }

  std::unique_ptr<Object> state_;
  std::uint64_t id_;
  bool has_trail_;
  ActionCursor cursor_;
};

/// The bases that are valid at that time, latest first.
std::vector<std::uint64_t> bases_before(const BackupSeries& series, std::uint64_t time_ms) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, base] : series.bases) {
    if (base.span.from_ms <= time_ms) numbers.insert(numbers.begin(), number);
  }
  return numbers;
}

/// The number of the tail that lists the action, if one does.
std::optional<std::uint64_t> tail_listing(const BackupSeries& series, std::uint64_t id) {
  for (const auto& [number, tail] : series.tails) {
    if (std::ranges::contains(tail.actions.listed, id, &AdminAction::id)) return number;
  }
  return std::nullopt;
}

/// A series that has ended before the action need not be replayed.
bool may_reach(const BackupSeries& series, std::uint64_t time_ms) {
  return !series.tails.empty() &&
         series.tails.rbegin()->second.cut_ms + BackupRecorder::lag_max_ms >= time_ms;
}

}  // namespace

std::string RestorePoint::text() const {
  return fmt::format("{}{}-{:0{}x}", restore_point_prefix, time_ms, id, restore_id_digits);
}

std::optional<RestorePoint> RestorePoint::parse(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (!text.starts_with(restore_point_prefix) || dash == std::string_view::npos)
    return std::nullopt;
  RestorePoint point;
  std::from_chars(text.data() + restore_point_prefix.size(), text.data() + dash, point.time_ms);
  std::from_chars(text.data() + dash + 1, text.data() + text.size(), point.id, 16);
  return point.text() == text ? std::optional{point} : std::nullopt;
}

void write_listed_actions(Writer& out, const ListedActions& listed) {
  out.varint(listed.omitted);
  out.varint(listed.listed.size());
  for (const AdminAction& action : listed.listed) {
    out.varint(action.time_ms);
    out.flag(action.is_dated);
    out.varint(action.id);
    out.text(action.user);
    out.text(action.address);
    out.varint(static_cast<std::uint64_t>(action.database + 1));
    out.text(action.text);
    out.flag(action.follows_tail);
  }
}

ListedActions read_listed_actions(Reader& in) {
  ListedActions listed{.omitted = in.varint()};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    listed.listed.push_back({.time_ms = in.varint(),
                             .is_dated = in.flag(),
                             .id = in.varint(),
                             .user = std::string{in.text()},
                             .address = std::string{in.text()},
                             .database = static_cast<std::int64_t>(in.varint() - 1),
                             .text = std::string{in.text()},
                             .follows_tail = in.flag()});
  }
  return listed;
}

ListedActions restorable_actions(std::span<const BackupSeries> all) {
  ListedActions found;
  std::set<std::uint64_t> ids;
  for (const BackupSeries& series : all) {
    std::uint64_t omitted = 0;
    std::uint64_t first_unbroken = 0;
    for (const auto& [number, tail] : series.tails) {
      if (!series.tails.contains(number - 1)) first_unbroken = number;
      omitted += tail.actions.omitted;
      for (const AdminAction& action : tail.actions.listed) {
        if (has_way_to(series, first_unbroken, number, action) && ids.insert(action.id).second)
          found.listed.push_back(action);
      }
    }
    found.omitted = std::max(found.omitted, omitted);
  }
  std::ranges::stable_sort(found.listed, {}, &AdminAction::time_ms);
  return found;
}

std::optional<RestoredState> BackupReplay::search(BackupSeries& series,
                                                  const RestorePoint& point) const {
  if (dynamic_cast<const SessionObject*>(&initial_) == nullptr) return std::nullopt;
  const bool has_trail = keeps_actions(resp::CallTarget::of_object(initial_).commands());
  // The time may be that at which a node noticed the action, so a later base may include it.
  std::uint64_t searched_from = UINT64_MAX;
  const std::uint64_t last_base = tail_listing(series, point.id).value_or(UINT64_MAX);
  for (const std::uint64_t base : bases_before(series, point.time_ms)) {
    if (base > last_base) continue;
    std::unique_ptr<Object> state = load_base(series, base);
    if (state == nullptr) continue;
    ActionSearch search{std::move(state), point.id, has_trail};
    for (std::uint64_t tail = base; tail < searched_from && series.tails.contains(tail); ++tail) {
      const ActionSearch::Step step = search.replay(series, tail);
      if (step == ActionSearch::Step::Damaged) break;
      if (step == ActionSearch::Step::Passed) continue;
      RestoredState restored{search.take_state(), series.node(), point.time_ms};
      if (const auto later = series.archives.upper_bound(tail); later != series.archives.begin()) {
        if (check_archive(std::prev(later)->second)) restored.archive = std::prev(later)->second;
      }
      return restored;
    }
    searched_from = base;
  }
  return std::nullopt;
}

Result<RestoredState> BackupReplay::restore_before(std::span<BackupSeries> all,
                                                   const RestorePoint& point) const {
  // The nodes reach an apply at different places in the log, and the furthest one lacks the least.
  // Series that do not list the point come last, because it may be from a node's log.
  std::multimap<std::optional<LogPosition>, BackupSeries*, std::greater<>> ranked;
  for (BackupSeries& series : all) {
    if (!bases_before(series, point.time_ms).empty())
      series.read_actions(point.time_ms - std::min(point.time_ms, BackupRecorder::lag_max_ms),
                          point.id);
    std::optional<LogPosition> listed;
    if (const auto tail = tail_listing(series, point.id)) listed = series.tails.at(*tail).position;
    if (listed || may_reach(series, point.time_ms)) ranked.emplace(listed, &series);
  }
  const BackupSeries* of_other_code = nullptr;
  for (const auto& [listed, series] : ranked) {
    if (listed && !can_replay(*series)) of_other_code = series;
    if (!can_replay(*series)) continue;
    if (std::optional<RestoredState> restored = search(*series, point)) return *std::move(restored);
  }
  if (of_other_code != nullptr) return other_code(*of_other_code);
  return Error{ErrorCode::BadSource,
               "the backup does not have the state " + point.text() +
                   "; `parley backup list` shows the points and the times that it can restore"};
}

}  // namespace parley
