// SPDX-License-Identifier: Apache-2.0
//
// Collects what the clients of the `etcd` workload have been told, and checks it. It never looks at
// a replica. Every reply, read and event teaches it which change a revision has made. At the end,
// each read and each watch must agree with all of those changes.
#pragma once

#include <deque>
#include <functional>
#include <set>

#include "apps/checkers/invariants.h"
#include "apps/lab/check_tally.h"
#include "apps/lab/etcd/proto.h"

namespace parley::etcd_lab {

enum class Check : std::uint8_t { Revision, Read, Watch, Progress, Lease };

struct Change {
  std::int64_t revision = 0;
  std::string key{};
  std::optional<std::string> value{};  ///< nullopt: a deletion. No two puts have the same.

  static Change of_pair(const Fields& pair) { return {pair.number(3), pair.text(1), pair.text(5)}; }
  std::string text() const;
  friend auto operator<=>(const Change&, const Change&) = default;
};

/// What one watch has been sent, also over several connections.
struct WatchRecord {
  std::string prefix;
  std::int64_t first = 0;    ///< 0: it has not been created.
  std::int64_t through = 0;  ///< It has been told that it has all changes up to here.
  std::set<Change> changes{};
};

class Ledger {
 public:
  void expect(Check check, bool holds, const std::function<std::string()>& describe);
  void learn(const Change& change);
  /// At that revision, the key had this pair, or none.
  void record_read(std::int64_t revision, const std::string& key,
                   const std::optional<Change>& pair);
  /// The record lives as long as the ledger.
  WatchRecord& add_watch(std::string prefix);
  void record_events(WatchRecord& watch, const std::vector<Fields>& events);
  void record_progress(WatchRecord& watch, std::int64_t revision);
  /// From now on, a read after a jump of the revision may lack the writes before it.
  void expect_lost_writes() { may_lose_writes_ = true; }

  /// Makes the checks that need all changes.
  void audit();
  const std::optional<Violation>& violation() const { return violation_; }
  std::vector<CheckTally> tallies() const;

 private:
  struct Read {
    std::int64_t revision;
    std::string key;
    std::optional<Change> pair;
  };

  void audit(const Read& read);
  void audit(const WatchRecord& watch);

  std::map<std::string, std::map<std::int64_t, Change>> by_key_;
  std::map<std::string, Change> by_value_;
  std::vector<Read> reads_;
  std::deque<WatchRecord> watches_;
  bool may_lose_writes_ = false;
  std::map<Check, std::uint64_t> evaluations_;
  std::optional<Violation> violation_;
};

/// No client deletes the keys with this prefix, so a read that lacks one is wrong.
inline constexpr std::string_view kept_prefix = "etcd/kept/";
/// A recovery raises the revision by more than this, and no run has that many writes.
inline constexpr std::int64_t jump_min = 500'000;

}  // namespace parley::etcd_lab
