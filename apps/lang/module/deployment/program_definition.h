// SPDX-License-Identifier: Apache-2.0
//
// Identifies the source of a program, and says which earlier programs' state it can take over.
#pragma once

#include <memory>
#include <string>

#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/properties/ir.h"
#include "core/kernel/program_lineage.h"

namespace parley {

/// A node recovers by running the program's transitions again, so only the program that wrote a
/// log can read it. Its name, comments, layout, tests and properties do not count, and
/// neither does the path of the program that it succeeds.
std::string digest_of_program(const SourceText& joined);

std::shared_ptr<const ProgramDefinition> definition_of(
    std::shared_ptr<const mommie::InterpretedProgram> program);
std::shared_ptr<const ProgramDefinition> definition_of(const properties::Unit& unit,
                                                       const SourceText& joined);

}  // namespace parley
