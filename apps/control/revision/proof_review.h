// SPDX-License-Identifier: Apache-2.0
//
// Gives the language module what it needs to decide whether the proofs of a deployment's sources
// still apply after a change: the files that define the running instances, and this node's states.
// It reads documents, so it runs where the node may block.
#pragma once

#include <set>

#include "apps/control/revision/compose.h"

namespace parley::revision {

struct ProofReview {
  /// As ProofAssumptions::Running::state.
  using States = std::function<std::optional<Bytes>(InstanceId instance)>;

  const Revision& next;    ///< No subject of the review has been handed over under it.
  DocumentReader running;  ///< Reads the earlier files, with the settings that run.
  DocumentReader wanted;
  PrincipalSet process{};  ///< The nodes of this process.
  States states{};         ///< It may be empty.

  /// Reviews the whole change. Returns the warnings, or one line for each reason to refuse it.
  Result<std::vector<std::string>> run() const;
  /// The same for the invariants of these instances alone. `is_upgraded`: they are programs, and
  /// already run the new code.
  Result<std::vector<std::string>> run_on(const std::set<std::string>& names,
                                          bool is_upgraded) const;
  /// The instances whose stored state must satisfy invariants that the change adds or alters.
  Result<std::set<std::string>> changed_instances() const;
};

}  // namespace parley::revision
