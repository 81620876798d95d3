// SPDX-License-Identifier: Apache-2.0
//
// Runs a program's source beside a node, and reports the first difference between the two.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "apps/checkers/trace/trace.h"
#include "core/api/role.h"

namespace parley {

/// The first difference between a node and its program.
struct ProgramFinding {
  std::string what{};
  std::string place{};  ///< FILE:LINE of the transition, if the finding concerns one.
  std::string expected{};
  std::string found{};
  std::string help{};
};

class ProgramCheck {
 public:
  virtual ~ProgramCheck() = default;

  /// Both take the same step as the node, which emitted `notes`.
  virtual std::optional<ProgramFinding> on_boot(const Recovered& recovered,
                                                std::span<const NamedNote> notes) = 0;
  virtual std::optional<ProgramFinding> on_input(const NodeInput& input,
                                                 std::span<const NamedNote> notes) = 0;
  /// Whether the program emitted a note in the last step. If not, no variable has changed.
  virtual bool has_notes() const = 0;
  virtual std::optional<ProgramFinding> compare_variables(const Role& running) const = 0;

  virtual std::string words_of(const NodeInput& input) const = 0;
  virtual bool has_external_functions() const = 0;
  virtual InstanceId instance() const = 0;
  virtual PrincipalId self() const = 0;
};

}  // namespace parley
