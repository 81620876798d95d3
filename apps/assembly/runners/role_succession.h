// SPDX-License-Identifier: Apache-2.0
//
// Opens a log that an earlier program wrote (docs/protocols/mommie-objects.md). The earlier role
// replays it, and its state becomes one snapshot of the present role. A crash before that snapshot
// is durable leaves a log of the earlier program.
#pragma once

#include "core/kernel/program_lineage.h"
#include "core/pool/role_machine.h"

namespace parley {

class RoleSuccession {
 public:
  /// Makes `machine` mark what it stores. Precondition: it has not started.
  RoleSuccession(std::shared_ptr<const ProgramLineage> lineage, const BackendSpec& spec,
                 RoleMachine& machine);

  /// The machine of the earlier program after its log, which it has replayed into the component of
  /// `present`. Nullopt if the log is empty or the present program's.
  std::optional<RoleMachine> replay(const Start& start, const RoleMachine& present,
                                    Effects& effects) const;
  /// Stores the state of `earlier` as a snapshot of `present`, and returns that log.
  Recovered carry_over(RoleMachine& earlier, RoleMachine present, Effects& effects) const;

  /// The state of a running machine, as a log that consists of a snapshot.
  static Recovered as_log(const RoleMachine& machine);
  /// For a [[program]]: the state that `earlier` recovers from the log, as a log of `present`.
  /// Neither has started. `ended` gets the publications that no longer wait for anything. Nullopt
  /// if the present component rejects the earlier one's snapshot.
  static std::optional<Recovered> translate(const Recovered& log, PrincipalId self,
                                            const RoleMachine& earlier, RoleMachine present,
                                            const ProgramLineage::EarlierRole& translation,
                                            Effects& ended);

 private:
  struct Predecessor {
    RoleMachine unstarted;
    const ProgramLineage::EarlierRole* role;
  };

  const Predecessor& writer_of(ByteView stored) const;
  static void copy_state(const RoleMachine& earlier, const Predecessor& predecessor,
                         RoleMachine& present, Effects& effects);
  static void copy_statements(const RoleMachine& from, RoleMachine& to);
  static void drop_fired(const RoleMachine& earlier, RoleMachine unstarted, RoleMachine& present);

  std::shared_ptr<const ProgramLineage> lineage_;
  std::vector<Predecessor> predecessors_;
};

}  // namespace parley
