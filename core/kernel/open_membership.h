// SPDX-License-Identifier: Apache-2.0
//
// A program has an open membership if an Oracle decides who takes part in it. Its constant
// `members` only says who may, so a revision can change that while the program runs.
//
// Its machines then get MembershipChanged. The learners of that membership are all other nodes that
// the cluster has or had, because the program's state may name them.
#pragma once

#include <algorithm>

#include "core/api/agents_program.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {

/// A constant that revisions add once no node runs release 0.3.0: the new members that must not
/// join yet, because other nodes might still drop their messages.
inline constexpr const char* waiting_constant = "@waiting";

/// Null if the program has no such group.
inline const PrincipalSet* group_constant(const ProgramEntry& program, std::string_view name) {
  const auto& constants = program.program.config.values();
  const auto found = constants.find(name);
  return found == constants.end() ? nullptr : std::get_if<PrincipalSet>(&found->second);
}

/// Null unless the program is a hierarchy with an Oracle, or a hand-written program that declares
/// its ports and is fed by one.
inline const PrincipalSet* open_members(const ProgramEntry& program, const Deployment& deployment,
                                        const Catalogue& catalogue) {
  const ProgramFactory* const factory = catalogue.program(program.program.name);
  const bool may_be_fed = factory != nullptr && !factory->declared_ports_source().empty();
  const auto governs = [&](const ProgramEntry& other) {
    return !other.topology.empty() && !other.wires.empty() &&
           (other.name == program.name ||
            (may_be_fed && std::ranges::contains(other.feeds, program.name, &FeedEntry::program)));
  };
  return std::ranges::any_of(deployment.programs, governs)
             ? group_constant(program, components_constant)
             : nullptr;
}

inline void set_open_members(ProgramEntry& program, const PrincipalSet& members,
                             const PrincipalSet& waiting) {
  auto constants = program.program.config.values();
  constants[components_constant] = members;
  constants[waiting_constant] = waiting;
  program.program.config = Config{std::move(constants)};
}

inline Config constants_without_members(const ProgramEntry& program) {
  auto constants = program.program.config.values();
  constants.erase(components_constant);
  constants.erase(waiting_constant);
  return Config{std::move(constants)};
}

}  // namespace parley
