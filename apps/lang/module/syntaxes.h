// SPDX-License-Identifier: Apache-2.0
//
// The ProgramSyntax of each language that has programs with inputs and outputs.
#pragma once

#include <memory>

#include "apps/host/languages/program_syntax.h"
#include "core/kernel/deployment.h"

namespace parley {

/// Of the .mommie roles that `self` plays. Null if the program has no source for its ports.
std::unique_ptr<const ProgramSyntax> role_syntax(const ProgramFactory& program,
                                                 const ProgramEntry& entry, PrincipalId self,
                                                 const std::vector<std::string>& principals);

/// Of the protocols of a .pf program, which must outlive the result.
std::unique_ptr<const ProgramSyntax> protocol_syntax(const ProgramFactory& program,
                                                     const std::vector<std::string>& principals);

}  // namespace parley
