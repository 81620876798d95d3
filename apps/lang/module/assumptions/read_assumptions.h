// SPDX-License-Identifier: Apache-2.0
//
// Compares a deployment file with what the proofs of its sources assume. Each assumption that
// `parley prove` prints is either decided here, or listed as unchecked.
#pragma once

#include "apps/control/revision/proof_assumptions.h"
#include "apps/host/deployment/reading.h"

namespace parley::proved {

/// As Languages::read_assumptions.
std::shared_ptr<const ProofAssumptions> read_assumptions(const Reading& reading,
                                                         std::span<const std::string> served);

}  // namespace parley::proved
