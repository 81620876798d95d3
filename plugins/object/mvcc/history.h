// SPDX-License-Identifier: Apache-2.0
//
// The keys of the store with all their versions since the last compaction. Four trees refer to the
// same versions: the current ones by key, those with a lease by that lease, and all of them by key
// and by time. A copy takes constant time. It knows nothing of requests, leases or the quota.
#pragma once

#include <functional>
#include <tuple>
#include <vector>

#include "plugins/object/mvcc/tree.h"
#include "plugins/object/mvcc/version.h"
#include "plugins/object/mvcc/wire/operation.h"

namespace parley::mvcc {

class History {
  struct ByKey {
    static bool less(const Version& a, const Version& b) { return a.key() < b.key(); }
  };
  struct ByLease {
    static bool less(const Version& a, const Version& b) {
      return std::pair{a.lease(), a.key()} < std::pair{b.lease(), b.key()};
    }
  };
  struct ByKeyAndTime {
    static bool less(const Version& a, const Version& b) {
      const int order = a.key().compare(b.key());
      return order < 0 || (order == 0 && a.moment() < b.moment());
    }
    /// The revision, if the version changes the number of keys.
    static std::int64_t mark(const Version& each) {
      return each.number() > 1 ? 0 : each.revision();
    }
  };
  struct ByTime {
    static bool less(const Version& a, const Version& b) { return a.moment() < b.moment(); }
  };

 public:
  /// Returns false to end a scan.
  using Visit = std::function<bool(const Version& version)>;
  using Timeline = Tree<Version, ByTime>::Cursor;

  /// What a snapshot holds beside the versions.
  struct Bounds {
    std::int64_t revision = 1;
    std::int64_t compacted = 0;  ///< Reads and watches may begin here or later.
    Moment unswept{1};           ///< What earlier changes have replaced is freed.
  };

  History() = default;
  explicit History(const Bounds& bounds) : bounds_(bounds) {}

  const Bounds& bounds() const { return bounds_; }
  /// With the changes that are not committed yet.
  std::int64_t revision() const { return bounds_.revision + (steps_ > 0 ? 1 : 0); }
  std::int64_t compacted() const { return bounds_.compacted; }
  std::uint64_t charged_bytes() const { return charged_bytes_; }
  std::size_t keys_count() const { return live_.size(); }
  std::size_t versions_count() const { return timeline_.size(); }

  // Pointers and references to versions are valid until the next change.
  const Version* find(Text key) const;
  /// Visits the keys as they were at that revision, in order. These two add to `work` about how
  /// many keys they have looked at, which is the same number on every replica.
  void scan(const KeyRange& keys, std::int64_t revision, std::uint64_t& work,
            const Visit& visit) const;
  std::int64_t count(const KeyRange& keys, std::int64_t revision, std::uint64_t& work) const;
  /// In the order of their keys.
  std::vector<Version> keys_of_lease(std::int64_t lease) const;
  /// What the key held before that revision. Null: nothing.
  const Version* value_before(Text key, std::int64_t revision) const;
  /// All versions from that moment on, oldest first.
  Timeline since(Moment moment) const;
  /// Visits the changes from revision `first` on, oldest first. It may leave out other keys.
  void visit_changes(std::int64_t first, const KeyRange& keys, const Visit& visit) const;

  /// The changes until the next `commit` share one revision.
  void put(Text key, Text value, std::int64_t lease);
  /// Precondition: the key exists.
  void erase(Text key);
  void commit();

  /// Takes effect at once, and `sweep` frees the memory. Precondition: it is a later revision than
  /// the compacted one, and not in the future.
  void compact(std::int64_t revision);
  bool is_sweeping() const { return bounds_.unswept.revision <= bounds_.compacted; }
  /// Frees what at most `count` changes have replaced.
  void sweep(std::size_t count);
  /// Continues at a later revision, and compacts there. In the current keys, that revision
  /// replaces each one after `kept_revision`.
  void jump_to(std::int64_t revision, std::int64_t kept_revision);

  /// Adds a version of a snapshot. False: it is not later than all others, or in the future.
  bool load(const Version& version);
  /// Frees part of a copy that serves only `since(moment)` from now on.
  void discard_before(Moment moment, bool keeps_live_keys);
  /// Frees about a millisecond's worth of what no copy shares. Returns whether nothing is left. No
  /// other function may be used afterwards.
  bool dismantle_slice();

 private:
  void add(const Version& version);
  void forget(const Version& version);
  template <class Order>
  static std::pair<std::size_t, std::size_t> ranks_of(const Tree<Version, Order>& tree,
                                                      const KeyRange& keys);

  Bounds bounds_;
  std::uint32_t steps_ = 0;  ///< The changes since the last commit.
  std::uint64_t charged_bytes_ = 0;
  Tree<Version, ByKey> live_;
  Tree<Version, ByLease> leased_;
  Tree<Version, ByKeyAndTime> versions_;
  Tree<Version, ByTime> timeline_;
};

}  // namespace parley::mvcc
