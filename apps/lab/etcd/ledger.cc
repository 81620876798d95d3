// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/ledger.h"

#include <array>
#include <cstdlib>

namespace parley::etcd_lab {
namespace {

struct CheckName {
  const char* name;
  const char* unit;
  const char* why_not;
};
/// In the order of Check.
constexpr auto check_names = std::to_array<CheckName>({
    {"etcd_revision", "response", "no request was answered"},
    {"etcd_read", "key", "no read was answered"},
    {"etcd_watch", "change", "no watch has seen a change"},
    {"etcd_progress", "response", "no progress was reported"},
    {"etcd_lease", "lease", "no lease has ended"},
});

}  // namespace

std::string Change::text() const {
  return (value ? "the put of " + *value + " to " : "the deletion of ") + key + " at revision " +
         std::to_string(revision);
}

void Ledger::expect(Check check, bool holds, const std::function<std::string()>& describe) {
  ++evaluations_[check];
  if (!holds && !violation_)
    violation_ = {check_names.at(static_cast<std::size_t>(check)).name, describe()};
}

void Ledger::learn(const Change& change) {
  const Change& same_key = by_key_[change.key].try_emplace(change.revision, change).first->second;
  const Change& same_value =
      change.value ? by_value_.try_emplace(*change.value, change).first->second : change;
  // A recovery writes the keys of the survivor's uncommitted entries again, at a jump.
  const bool is_rewritten = may_lose_writes_ && same_value.key == change.key &&
                            std::abs(same_value.revision - change.revision) > jump_min;
  expect(Check::Revision, same_key == change && (same_value == change || is_rewritten), [&] {
    return change.text() + " contradicts " + (same_key == change ? same_value : same_key).text();
  });
}

void Ledger::record_read(std::int64_t revision, const std::string& key,
                         const std::optional<Change>& pair) {
  if (pair) learn(*pair);
  reads_.push_back({revision, key, pair});
}

WatchRecord& Ledger::add_watch(std::string prefix) {
  return watches_.emplace_back(WatchRecord{std::move(prefix)});
}

void Ledger::record_events(WatchRecord& watch, const std::vector<Fields>& events) {
  const std::int64_t before = watch.through;
  for (const Fields& event : events) {
    Change change = Change::of_pair(event.part(2));
    if (event.number(1) == 1) change.value.reset();
    learn(change);
    // A revision is never split, so it cannot continue that of an earlier response.
    const bool is_next = change.revision > before && change.revision >= watch.through;
    expect(Check::Watch,
           is_next && change.key.starts_with(watch.prefix) && watch.changes.insert(change).second,
           [&] {
             return "a watch of " + watch.prefix + " got " + change.text() + " after revision " +
                    std::to_string(watch.through);
           });
    watch.through = change.revision;
    if (!event.text(3).empty())
      record_read(change.revision - 1, change.key, Change::of_pair(event.part(3)));
  }
}

void Ledger::record_progress(WatchRecord& watch, std::int64_t revision) {
  expect(Check::Progress, revision >= watch.through, [&] {
    return "a watch that had revision " + std::to_string(watch.through) +
           " was told to resume after " + std::to_string(revision);
  });
  watch.through = revision;
}

void Ledger::audit(const Read& read) {
  const std::map<std::int64_t, Change>& changes = by_key_[read.key];
  const auto after = changes.upper_bound(read.revision);
  const Change* const latest = after == changes.begin() ? nullptr : &std::prev(after)->second;
  if (latest != nullptr && may_lose_writes_ && read.revision - latest->revision > jump_min) return;
  // A deletion may have had no witness.
  const bool holds = read.pair ? latest != nullptr && *latest == *read.pair
                               : latest == nullptr || !read.key.starts_with(kept_prefix);
  expect(Check::Read, holds, [&] {
    return "a read of " + read.key + " at revision " + std::to_string(read.revision) + " found " +
           (read.pair ? read.pair->text() : "nothing") + ", but the latest change is " +
           (latest == nullptr ? "none" : latest->text());
  });
}

void Ledger::audit(const WatchRecord& watch) {
  for (const auto& [key, changes] : by_key_) {
    if (watch.first == 0 || !key.starts_with(watch.prefix)) continue;
    for (auto at = changes.lower_bound(watch.first);
         at != changes.end() && at->first <= watch.through; ++at) {
      expect(Check::Watch, watch.changes.contains(at->second), [&] {
        return "a watch of " + watch.prefix + " from revision " + std::to_string(watch.first) +
               " to " + std::to_string(watch.through) + " has missed " + at->second.text();
      });
    }
  }
}

void Ledger::audit() {
  for (const Read& read : reads_) audit(read);
  for (const WatchRecord& watch : watches_) audit(watch);
}

std::vector<CheckTally> Ledger::tallies() const {
  std::vector<CheckTally> all(check_names.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto found = evaluations_.find(static_cast<Check>(i));
    all[i] = {.name = check_names.at(i).name,
              .evaluations = found == evaluations_.end() ? 0 : found->second,
              .unit = check_names.at(i).unit,
              .why_not = check_names.at(i).why_not};
  }
  return all;
}

}  // namespace parley::etcd_lab
