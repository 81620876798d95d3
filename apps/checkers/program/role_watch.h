// SPDX-License-Identifier: Apache-2.0
//
// What a node notes of the role that it plays, held against the program: a machine made from
// the program's source takes in the same, and must note the same firings, in the same order.
// A firing's note has a digest of all that it did, so these are compared too. What only the
// node can know, its notes tell: where CHOOSE went, and what EXTERNAL functions answered.
//
// A variable that differs shows in the first thing that depends on it.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "apps/checkers/program/noted_answers.h"
#include "apps/checkers/trace/trace.h"
#include "core/api/program.h"
#include "core/kernel/node.h"
#include "core/pool/role_machine.h"

namespace parley {

/// The first note that the node and the program do not share.
struct Divergence {
  const Effect* due = nullptr;       ///< Of RoleWatch::effects. Null: the program leaves none.
  const NamedNote* found = nullptr;  ///< Null: the node left none.
};

class RoleWatch {
 public:
  struct Spec {
    const ProgramFactory& program;  ///< Made from a source; outlives the watch, as `constants`.
    const Config& constants;
    PrincipalId self;
    InstanceId instance;
    HashFunction hash;              ///< That of the watched node, for DIGEST.
    RoleEngine engine = &run_role;  ///< Must make a RoleMachine.
  };
  explicit RoleWatch(const Spec& spec);

  /// Effect: a life of the node has begun with that log. `notes` are those of the whole step,
  /// of any instance; they outlive the next call. Precondition: the program wrote the log.
  std::optional<Divergence> on_boot(const Recovered& recovered, std::span<const NamedNote> notes);
  /// Effect: the node has taken that in. Precondition: a boot, and no divergence after it.
  std::optional<Divergence> on_input(const NodeInput& input, std::span<const NamedNote> notes);

  /// What the program did in the last step.
  const Effects& effects() const { return effects_; }
  /// What the node noted of it.
  std::span<const NamedNote> notes() const { return notes_; }
  /// The program's machine. Precondition: there was a boot.
  const RoleMachine& machine() const { return static_cast<const RoleMachine&>(*machine_); }

 private:
  void take(std::span<const NamedNote> notes);
  /// Appends the machine's effects to those of the node's step.
  void step(const Input& input);
  std::optional<Divergence> compare() const;

  Spec spec_;
  PrincipalSet hosts_;
  std::unique_ptr<Machine> machine_;  ///< A RoleMachine.
  NotedAnswers answers_;
  std::vector<NamedNote> notes_;
  Effects effects_;
};

}  // namespace parley
