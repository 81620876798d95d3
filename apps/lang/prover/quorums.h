// SPDX-License-Identifier: Apache-2.0
//
// Comparisons of a set of principals with a threshold. Each threshold has a sort, whose values are
// the non-empty sets of at least that many principals. A set reaches the threshold if it includes
// such a quorum. Quorums need not lie within a role, so the sort is not empty even if the role is
// too small. Facts about intersections are proposed here, and the prover checks their arithmetic.
#pragma once

#include "apps/lang/prover/counting.h"

namespace parley::mommie::prover {

class Quorums {
 public:
  Quorums(Universe& universe, Counting& counting) : universe_(universe), counting_(counting) {}

  /// Whether the set has at least `threshold` members, and at least one.
  Term reaches(const Symbolic& set, const Term& threshold);
  /// Registers a set that quorums are drawn from, if it is constant.
  void add_group(const Symbolic& set, const std::string& name);
  std::vector<Proposal> proposals(const Symbolic& faulty);

 private:
  struct Threshold {
    Term count;
    std::string sort;
  };
  struct Group {
    Symbolic set;
    std::string name;
    Term size;
  };
  Symbolic members(const Term& quorum) const;
  void propose_for(const Group& group, const Symbolic& faulty, std::vector<Proposal>& out);

  Universe& universe_;
  Counting& counting_;
  std::vector<Threshold> thresholds_;
  std::map<std::string, Group> groups_;  ///< By the shape of the size.
};

}  // namespace parley::mommie::prover
