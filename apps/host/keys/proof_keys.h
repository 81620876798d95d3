// SPDX-License-Identifier: Apache-2.0
//
// The keys that signed the proofs which a node stores. Replicas that can no longer verify each
// other's proofs still serve calls, but cannot replace their leader. A running node therefore lists
// these keys in the file `proofs` of its directory, and a start or a reload must keep them.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

struct ProofKey {
  std::string mechanism;
  std::uint64_t epoch = 0;
  friend auto operator<=>(const ProofKey&, const ProofKey&) = default;
};

/// How a user makes the replicas replace their proofs.
inline constexpr const char* proof_renewal_advice =
    "let the replicas pass two checkpoints, and if that is not enough, stop their leader for a "
    "while so that they change the view";

/// Empty if the node has no such file. Lines with a wrong checksum are ignored.
std::set<ProofKey> read_proof_keys(const Deployment& deployment, PrincipalId node);
Status write_proof_keys(const Deployment& deployment, PrincipalId node,
                        const std::set<ProofKey>& keys);

/// Fails if the node would not accept one of its listed keys, unless that epoch is marked retired.
Status check_proof_keys(const Deployment& deployment, PrincipalId node);

}  // namespace parley
