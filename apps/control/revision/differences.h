// SPDX-License-Identifier: Apache-2.0
//
// Compares the definitions of an instance in two deployments with the same numbering. It ignores
// the members of an object, and the instances that it is wired to.
#pragma once

#include "apps/control/revision/compose.h"
#include "apps/service/capabilities.h"

namespace parley::revision {

/// An object with the plugins that define it.
struct DefinedObject {
  const ObjectEntry& entry;
  const Catalogue& catalogue;

  Capabilities capabilities() const;
  /// Why it can be neither end of a handover; empty if it can.
  std::string immovable_because() const;
};

struct ObjectDifferences {
  std::vector<std::string> definition{};  ///< Phrases such as "backend multi_paxos -> chain".
  std::vector<std::string> versions{};    ///< Likewise, of its plugins.
  bool changes_code = false;
};

ObjectDifferences differences(const DefinedObject& was, const DefinedObject& now);
bool is_same_program(const ProgramEntry& was, const Contents& before, const ProgramEntry& now,
                     const Contents& after);
bool is_same_dapp(const DAppEntry& was, const DAppEntry& now);

}  // namespace parley::revision
