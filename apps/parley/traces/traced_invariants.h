// SPDX-License-Identifier: Apache-2.0
//
// Checks the INVARIANTs and AUDITs of a program after every firing in the traces of its members.
// Steps are merged by their timestamps, except that no statement is received before it was
// published. Steps that a crash undid are skipped. The check stops, and says why, at the first
// point from which the traces no longer determine the state of every member.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lab/program/checked_program.h"
#include "apps/parley/traces/traced_node.h"

namespace parley {

struct TracedInvariants {
  std::size_t checked = 0;  ///< The number that were evaluated in at least a part of the run.
  std::optional<TraceFinding> finding{};
  std::string violated{};  ///< The name of the finding's invariant.
  std::vector<std::string> unchecked{};
};

/// Null if the program declares no INVARIANT and no AUDIT.
std::unique_ptr<const CheckedProgram> program_with_invariants(const std::string& instance,
                                                              const ProgramWatch& watch);

/// Precondition: no node has been read yet, and their engine is run_recorded_role.
Result<TracedInvariants> check_traced_invariants(
    const CheckedProgram& program, const std::vector<std::unique_ptr<TracedNode>>& nodes,
    std::optional<std::chrono::seconds> time_limit);

}  // namespace parley
