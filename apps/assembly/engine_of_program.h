// SPDX-License-Identifier: Apache-2.0
//
// What the engine of a program says of itself: roles run in the pool, agents in their hierarchy.
#pragma once

#include <span>

#include "core/kernel/deployment.h"
#include "core/pool/notes.h"
#include "oracle/hierarchy/notes.h"

namespace parley {

inline std::span<const NoteDeclaration* const> engine_notes_of(const ProgramEntry& program) {
  if (program.topology.empty()) return program_notes::all;
  return properties_notes::all;
}

}  // namespace parley
