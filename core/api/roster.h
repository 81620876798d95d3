// SPDX-License-Identifier: Apache-2.0
//
// The members that an object should have, as its configuration master keeps them. The master
// stores them as the epochs of a second instance, so a master of any release does it alike.
// A new epoch of the object follows each change, and a backend reads the roster once per epoch.
#pragma once

#include "core/api/configuration.h"

namespace parley {

struct Roster {
  PrincipalSet wanted{};   ///< Any host may stand in for one of these that has failed,
  PrincipalSet removed{};  ///< except for these. The master stores them as learners.

  static constexpr std::uint16_t instance_bit = 0x8000;
  /// The instance under which the master keeps the object's roster.
  static InstanceId instance_of(InstanceId object) {
    return InstanceId{static_cast<std::uint16_t>(object.value | instance_bit)};
  }
  /// Reads an answer about that instance. `initial` are the members of the deployment file.
  static Roster from(const ConfigurationAnswer& answer, const PrincipalSet& initial) {
    if (answer.epochs.empty()) return {initial};
    return {answer.epochs.back().members, answer.epochs.back().learners};
  }
};

/// The fewest members that may acknowledge writes. A `members_min` of 0 selects a majority.
constexpr std::size_t members_floor(std::size_t wanted, std::size_t members_min) {
  return members_min == 0 ? majority(wanted) : std::min(members_min, wanted);
}

}  // namespace parley
