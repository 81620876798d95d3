// SPDX-License-Identifier: Apache-2.0
//
// What the digests of one comparison show. Different snapshots prove different states only if the
// object guarantees canonical snapshots. Any other object must also have given different results.
#pragma once

#include <map>
#include <string>

#include "apps/service/comparison/state_digest.h"
#include "core/kernel/deployment.h"

namespace parley {

enum class ComparisonOutcome : std::uint8_t {
  NotCompared,  ///< Fewer than two replicas have a digest.
  Partial,      ///< Those that have one are equal.
  Equal,
  Incomparable,  ///< The snapshots differ only in their order, or come from different code.
  Suspect,       ///< The snapshots differ, but need not be canonical, and no result differs.
  Different,
};

struct ComparisonResult {
  ComparisonOutcome outcome = ComparisonOutcome::NotCompared;
  std::uint64_t position = 0;  ///< Of the mark among the object's methods; 0: there was none.
  PrincipalSet compared{};
  PrincipalSet missing{};
  PrincipalSet minority{};   ///< Replicas that differ from a majority of the members.
  PrincipalSet confirmed{};  ///< Replicas whose snapshot a majority of the members has too.
  /// An earlier comparison found no majority. The present one may rest on a copy of a wrong state.
  bool was_disputed = false;
};

/// Only the digests of members and learners count.
ComparisonResult compare_digests(const std::map<PrincipalId, StateDigest>& digests,
                                 const Membership& membership, bool is_canonical);

/// As in JSON and in metrics: "not_compared", "partial", and so on.
const char* word_of(ComparisonOutcome outcome);
/// For people, without a capital letter or a full stop.
std::string describe_comparison(const ComparisonResult& result, const Deployment& deployment);

}  // namespace parley
