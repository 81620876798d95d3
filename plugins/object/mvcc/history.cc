// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/history.h"

namespace parley::mvcc {
namespace {

/// A scan steps over so many versions of a key, and searches if there are more.
constexpr int stepped_versions_max = 8;
/// A watch of fewer versions than this sorts them, instead of reading all changes.
constexpr std::size_t sorted_versions_max = 4'096;
constexpr std::size_t dismantled_nodes_max = 128;

auto before_key(Text key) {
  return [key](const Version& each) { return each.key() < key; };
}

auto before_moment(Moment moment) {
  return [moment](const Version& each) { return each.moment() < moment; };
}

auto before_version(Text key, Moment moment) {
  return [key, moment](const Version& each) {
    const int order = each.key().compare(key);
    return order < 0 || (order == 0 && each.moment() < moment);
  };
}

}  // namespace

template <class Order>
std::pair<std::size_t, std::size_t> History::ranks_of(const Tree<Version, Order>& tree,
                                                      const KeyRange& keys) {
  const std::size_t first = tree.rank(before_key(keys.key));
  const std::size_t end =
      tree.rank([&](const Version& each) { return !keys.ends_before(each.key()); });
  return {first, std::max(first, end)};
}

const Version* History::find(Text key) const {
  const Version* const found =
      live_.last_of([&](const Version& each) { return each.key() <= key; });
  return found != nullptr && found->key() == key ? found : nullptr;
}

const Version* History::value_before(Text key, std::int64_t revision) const {
  const Version* const found = versions_.last_of(before_version(key, {revision}));
  return found != nullptr && found->key() == key && !found->is_deletion() ? found : nullptr;
}

void History::scan(const KeyRange& keys, std::int64_t revision, std::uint64_t& work,
                   const Visit& visit) const {
  if (revision == this->revision()) {
    for (auto at = live_.seek(before_key(keys.key)); at && !keys.ends_before(at->key());
         at.next()) {
      ++work;
      if (!visit(*at)) return;
    }
    return;
  }
  for (auto at = versions_.seek(before_key(keys.key)); at && !keys.ends_before(at->key());) {
    const Text key = at->key();
    const Version* found = nullptr;
    for (int stepped = 0; at && at->key() == key; at.next()) {
      if (++stepped > stepped_versions_max) {
        found = value_before(key, revision + 1);
        at = versions_.seek([&](const Version& each) { return each.key() <= key; });
        break;
      }
      if (at->revision() <= revision) found = &*at;
    }
    ++work;
    if (found != nullptr && !found->is_deletion() && !visit(*found)) return;
  }
}

std::int64_t History::count(const KeyRange& keys, std::int64_t revision,
                            std::uint64_t& work) const {
  const auto [first, end] = ranks_of(live_, keys);
  auto count = static_cast<std::int64_t>(end - first);
  if (revision == this->revision()) return count;
  // Undoing only the later creations and deletions costs nothing for keys that are overwritten.
  const auto [first_version, end_version] = ranks_of(versions_, keys);
  versions_.visit_marked(first_version, end_version, revision, [&](const Version& each) {
    count += each.is_deletion() ? 1 : -1;
    ++work;
  });
  return count;
}

std::vector<Version> History::keys_of_lease(std::int64_t lease) const {
  std::vector<Version> keys;
  for (auto at = leased_.seek([&](const Version& each) { return each.lease() < lease; });
       at && at->lease() == lease; at.next())
    keys.push_back(*at);
  return keys;
}

History::Timeline History::since(Moment moment) const {
  return timeline_.seek(before_moment(moment));
}

void History::visit_changes(std::int64_t first, const KeyRange& keys, const Visit& visit) const {
  const std::size_t changes = timeline_.size() - timeline_.rank(before_moment({first}));
  const auto [begin, end] = ranks_of(versions_, keys);
  if (end - begin >= std::min(changes, sorted_versions_max)) {
    for (Timeline at = since({first}); at && visit(*at);) at.next();
    return;
  }
  std::vector<const Version*> found;
  for (auto at = versions_.seek(before_key(keys.key)); at && !keys.ends_before(at->key());
       at.next()) {
    if (at->revision() >= first) found.push_back(&*at);
  }
  std::ranges::sort(found, {}, &Version::moment);
  for (const Version* const each : found) {
    if (!visit(*each)) return;
  }
}

void History::add(const Version& version) {
  if (const Version* const replaced = find(version.key())) {
    const Version old = *replaced;
    if (old.lease() != 0) leased_.erase(old);
    if (version.is_deletion()) live_.erase(old);
  }
  if (!version.is_deletion()) live_.assign(version);
  if (version.lease() != 0) leased_.assign(version);
  versions_.assign(version);
  timeline_.assign(version);
  charged_bytes_ += Version::charge_for(version.size());
}

void History::put(Text key, Text value, std::int64_t lease) {
  const std::int64_t next = bounds_.revision + 1;
  const Version* const old = find(key);
  add({{.revision = next,
        .created = old == nullptr ? next : old->created(),
        .number = old == nullptr ? 1 : old->number() + 1,
        .lease = lease,
        .step = steps_++},
       key,
       value});
}

void History::erase(Text key) {
  add({{.revision = bounds_.revision + 1, .step = steps_++}, key, {}});
}

void History::commit() {
  bounds_.revision = revision();
  steps_ = 0;
}

void History::compact(std::int64_t revision) {
  PARLEY_ASSERT(bounds_.compacted < revision && revision <= bounds_.revision);
  // The changes of the compacted revision were kept for watches, and may go now.
  bounds_.unswept = std::min(bounds_.unswept, Moment{bounds_.compacted});
  bounds_.compacted = revision;
}

void History::jump_to(std::int64_t revision, std::int64_t kept_revision) {
  PARLEY_ASSERT(steps_ == 0 && revision > bounds_.revision);
  std::vector<Version> moved;
  for (Timeline at = since(Moment{kept_revision + 1}); at; at.next()) {
    const Version* const current = find(at->key());
    if (current != nullptr && current->moment() == at->moment()) moved.push_back(*at);
  }
  std::uint32_t step = 0;
  for (const Version& each : moved) {
    add({{.revision = revision,
          .created = each.created() > kept_revision ? revision : each.created(),
          .number = each.number(),
          .lease = each.lease(),
          .step = step++},
         each.key(),
         each.value()});
  }
  bounds_.revision = revision;
  compact(revision);
}

void History::forget(const Version& version) {
  versions_.erase(version);
  timeline_.erase(version);
  charged_bytes_ -= Version::charge_for(version.size());
}

void History::sweep(std::size_t count) {
  if (!is_sweeping()) return;
  const std::int64_t compacted = bounds_.compacted;
  std::vector<Version> changes;
  Timeline at = since(bounds_.unswept);
  for (; at && at->revision() <= compacted && changes.size() < count; at.next())
    changes.push_back(*at);
  bounds_.unswept = at && at->revision() <= compacted ? at->moment() : Moment{compacted + 1};
  // A watch may begin at the compacted revision, so all changes of that one stay.
  for (const Version& change : changes) {
    const Version* const replaced =
        versions_.last_of(before_version(change.key(), change.moment()));
    if (replaced != nullptr && replaced->key() == change.key() && replaced->revision() < compacted)
      forget(Version{*replaced});
    if (change.is_deletion() && change.revision() < compacted) forget(change);
  }
}

bool History::load(const Version& version) {
  const Version* const last = timeline_.last();
  if (version.revision() > bounds_.revision || (last != nullptr && !ByTime::less(*last, version)))
    return false;
  add(version);
  return true;
}

bool History::dismantle_slice() {
  std::size_t budget = dismantled_nodes_max;
  return live_.dismantle(budget) && leased_.dismantle(budget) && versions_.dismantle(budget) &&
         timeline_.dismantle(budget);
}

/// A version is freed with its last reference, so all trees shrink at the same pace.
void History::discard_before(Moment moment, bool keeps_live_keys) {
  const std::size_t written = timeline_.rank(before_moment(moment));
  // The last leaf that is dropped must not reach the moment.
  const std::size_t count = written - std::min(written, Tree<Version, ByTime>::width_max);
  timeline_.drop_front(count);
  versions_.drop_front(count);
  leased_.drop_front(count);
  if (!keeps_live_keys) live_.drop_front(count);
}

}  // namespace parley::mvcc
