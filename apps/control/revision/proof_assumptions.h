// SPDX-License-Identifier: Apache-2.0
//
// What a proof of a deployment's sources assumes (docs/testing/proofs-in-deployments.md). No file
// records whether a source was proved, so this covers every source that states an INVARIANT, a
// LEMMA or REFINES. It is immutable, and apps/lang/module implements it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/text/diagnostics.h"
#include "core/base/bytes.h"

namespace parley {

class ProofAssumptions {
 public:
  /// A node evaluates no invariant on a larger state.
  static constexpr std::size_t state_bytes_max = std::size_t{256} << 20;

  /// The running cluster, as one node sees it before a change.
  struct Running {
    /// Of the file that was applied last. Null if that has no source.
    const ProofAssumptions* file = nullptr;
    /// Of the file that defines the running instance. Null if the change starts it empty.
    std::function<const ProofAssumptions*(const std::string& name)> origin{};
    /// An object's snapshot, or this node's id as a varint and its variables of a program. Nullopt
    /// if the node has none to give. Precondition: the name has an origin.
    std::function<std::optional<Bytes>(const std::string& name)> state{};
  };
  struct Review {
    std::vector<std::string> refusals{};
    std::vector<std::string> warnings{};
  };

  virtual ~ProofAssumptions() = default;

  /// One warning for each assumption that the file violates.
  virtual const std::vector<Diagnostic>& violations() const = 0;
  /// One paragraph for each list of assumptions that no file decides.
  virtual std::vector<std::string> unchecked() const = 0;
  /// Refuses the violations that a change to this file adds, and the invariants that it breaks.
  virtual Review review(const Running& running) const = 0;
  /// Evaluates only the invariants of these instances, while none of their calls is in progress.
  /// `is_upgraded`: the variables of programs are those of this file.
  virtual Review review_states(const Running& running, const std::set<std::string>& names,
                               bool is_upgraded) const = 0;
  /// The objects, DApps and programs whose stored state `review` would evaluate.
  virtual std::set<std::string> changed_instances(const Running& running) const = 0;
};

}  // namespace parley
