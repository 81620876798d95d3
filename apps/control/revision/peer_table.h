// SPDX-License-Identifier: Apache-2.0
//
// The latest report of each node, including this one, and what follows from them for the change in
// progress. A report about an object counts only if it comes from one of the object's callers.
#pragma once

#include "apps/control/revision/electorate.h"

namespace parley::revision {

class PeerTable {
 public:
  /// The deployment outlives the table, and may change.
  explicit PeerTable(const Deployment& deployment) : deployment_(deployment) {}

  void record(PrincipalId node, PeerReport report, Duration now);
  void forget(PrincipalId node) { heard_.erase(node); }
  PrincipalSet heard_since(Duration time) const;
  /// The nodes whose latest report is about this version.
  PrincipalSet at_version(std::uint64_t version) const;
  PrincipalSet beyond_version(std::uint64_t version) const;
  /// Those that also run it.
  PrincipalSet running_version(std::uint64_t version) const;
  /// Those at the version that hold another revision under that number.
  PrincipalSet in_conflict(std::uint64_t version, std::uint64_t digest) const;
  /// The nodes whose latest report has a standing, in which this flag is set unless it is null.
  PrincipalSet with_standing(bool Standing::*flag = nullptr) const;
  /// Adds the ids on which a majority of an object's members agrees. A revision begins to record
  /// ids only when the `live` nodes include all that have to decode it.
  void record_histories(Revision& next, const PrincipalSet& live) const;
  /// Whether one of the `live` nodes may have the data of a history.
  bool knows_history(const PrincipalSet& live) const;
  /// Without the voters.
  Survey survey(const PrincipalSet& live) const;
  ObjectReports object_reports(const PrincipalSet& live) const;
  FirstDecision first_decision(const PrincipalSet& live) const;

  struct Verdict {
    StepOutcome outcome = StepOutcome::Pending;
    std::string detail{};
  };
  /// Of the current step. Without one, it is Done once the live nodes run the revision. A handover
  /// whose release is withheld is Done once it is ready for the release.
  Verdict verdict(const Revision& revision, const PrincipalSet& live) const;

 private:
  struct Heard {
    PeerReport report;
    Duration at;
  };

  const PeerReport* report_of(PrincipalId node, std::uint64_t version) const;
  Verdict verdict_of_all(const Revision& revision, const PrincipalSet& nodes) const;

  const Deployment& deployment_;
  std::map<PrincipalId, Heard> heard_;
};

}  // namespace parley::revision
