// SPDX-License-Identifier: Apache-2.0
//
// A voter that has lost its disk, or both copies of `revision`, may have forgotten a vote, and
// could then help to decide a second revision under the same version. It abstains until the other
// voters show that no such vote counts.
#pragma once

#include "core/base/principal_set.h"

namespace parley::revision {

class Abstention {
 public:
  struct Voters {
    PrincipalSet others{};
    PrincipalSet level{};  ///< Those of them that have recently reported this node's version.
    PrincipalSet abstaining{};
    bool is_deciding = false;  ///< One of them has a proposal, or a later version.
  };

  /// `is_vouched_for`: peers have confirmed the node's directory, and it is repairing no loss.
  void review(bool is_vouched_for, const Voters& voters) {
    const bool others_suffice =
        (voters.level - voters.abstaining).size() > (voters.others.size() + 1) / 2;
    // Without a majority of intact voters, no more can be known than all of them know together.
    has_recovered_ =
        has_recovered_ || (others_suffice ? !voters.is_deciding : voters.level == voters.others);
    abstains_ = !has_recovered_ && (!is_vouched_for || (abstains_ && others_suffice));
  }
  bool abstains() const { return abstains_; }
  /// Whether the other voters have shown that no forgotten vote counts.
  bool has_recovered() const { return has_recovered_; }

 private:
  bool has_recovered_ = false;
  bool abstains_ = false;
};

}  // namespace parley::revision
