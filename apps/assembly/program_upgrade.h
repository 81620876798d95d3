// SPDX-License-Identifier: Apache-2.0
//
// Gives the stored state of a [[program]] to other code (docs/plugins/changing.md). Only the code
// that wrote a log may replay it, unless the new code is seen to reach the same state.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/kernel/tables.h"

namespace parley {

/// Why no log of `was` could be given to `now`; empty if the declarations allow it.
std::string upgrade_obstacle(const ProgramEntry& was, const Catalogue& before,
                             const ProgramEntry& now, const Catalogue& after);

struct ProgramUpgrade {
  const Tables& earlier;
  const Tables& present;
  InstanceId instance;  ///< Both tables have it.
  PrincipalId self;

  /// The log that the present code starts from, in the form that a store returns. It is `log`
  /// itself, or one snapshot that follows the last record. `running` is the earlier machine if
  /// that still runs, and knows the statements that are not stored.
  Result<Recovered> carry(const Recovered& log, const Machine* running) const;
};

/// As ProofAssumptions::Running::state. Nullopt unless the machine plays a role of a program.
std::optional<Bytes> variables_of_program(const Machine* machine, PrincipalId self);

/// The programs that the node runs under both tables, with other code under the second.
std::vector<InstanceId> upgraded_programs(const Tables& running, const Tables& next,
                                          PrincipalId self);

/// Carries the state of each of these over, and discards the result.
Status check_program_upgrades(const Tables& running, const Tables& next, PrincipalId self,
                              const std::function<Result<Recovered>(InstanceId)>& read_log);

}  // namespace parley
