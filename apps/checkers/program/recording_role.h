// SPDX-License-Identifier: Apache-2.0
//
// Wraps a role, interpreted or compiled, and records what each of its firings did. One step of a
// role machine may fire many transitions, and a program's properties must hold after each of them.
// The wrapper does not change the role's behaviour or its encoded state.
//
// Firings that recovery replays from the log are not recorded, because they already happened.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/api/role.h"

namespace parley {

/// A firing, or the start of an incarnation after its log was replayed.
struct RoleEvent {
  struct Published {
    StatementType type{};
    PrincipalSet verifiers{};
    SharedBytes record{};
  };
  struct Emitted {
    PortId port{};
    SharedBytes arguments{};
  };
  std::optional<std::uint16_t> transition{};  ///< nullopt: the start of an incarnation.
  SharedBytes arguments{};                    ///< Of the INPUT that the firing consumed.
  SharedBytes variables{};                    ///< After the event, as Role::encode writes them.
  std::vector<Published> published{};
  std::vector<Emitted> outputs{};
  /// Set if the body evaluated an undefined expression: its line, or 0 if that is unknown.
  std::optional<std::uint32_t> undefined_line{};
};

/// The events accumulate until take_role_events is called.
std::unique_ptr<Role> record_role(std::unique_ptr<Role> role);
/// A RoleEngine that runs record_role(spec.role).
std::unique_ptr<Machine> run_recorded_role(RoleSpec spec);

/// Removes and returns the events so far. Precondition: `role` was made by record_role.
std::vector<RoleEvent> take_role_events(const Role& role);

}  // namespace parley
