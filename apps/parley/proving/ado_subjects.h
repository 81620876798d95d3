// SPDX-License-Identifier: Apache-2.0
//
// Chooses the ADOs, DApps and invariants of an .ado source that `parley prove` works on.
#pragma once

#include "apps/lang/ado/proof/proof_model.h"

namespace parley {

/// What one report is about. A .mommie program is its own model.
struct ProofSubject {
  ado::ProofModel model;
  std::vector<std::string> invariants{};  ///< All of the model's if empty.
};

struct AdoSubjects {
  std::vector<ProofSubject> subjects{};
  std::string error{};  ///< Why the names select nothing to prove, or empty.
};

/// A name is that of an ADO or a DApp, of an invariant, or both with a dot between them. No names
/// select everything. An invariant that a TEST expects to be violated is selected only by its name.
AdoSubjects select_subjects(const ado::CompiledSource& source, ado::Lemmas lemmas,
                            const std::vector<std::string>& names);

}  // namespace parley
