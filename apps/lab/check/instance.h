// SPDX-License-Identifier: Apache-2.0
//
// A program on one of its TESTs: everything that is the same in all states. What a state is
// and what may follow it, docs/protocols/mommie-model.md says.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "apps/lang/mommie/evaluate.h"
#include "core/base/principal_set.h"

namespace parley::mommie::check {

struct Instance {
  const Program* program = nullptr;
  const Test* test = nullptr;
  std::vector<Value> constants{};
  std::vector<std::vector<std::uint32_t>> roles{};  ///< By member: those that it plays.
  // How often each member may see an event, by role and event.
  std::vector<std::vector<std::int64_t>> inputs{};
  std::vector<std::vector<std::int64_t>> timeouts{};
  std::int64_t crashes = 0;             ///< Of all members together.
  std::vector<PrincipalSet> faulty{};   ///< Each is Byzantine in one initial state.
  std::vector<bool> watched{};          ///< By record: somebody can see that it is missing.
  std::vector<bool> awaited{};          ///< By record: some role waits for it.
  std::vector<PrincipalSet> issuers{};  ///< By record: who could ever say it.
  /// What must hold: the program's properties, and one for each AUDIT.
  std::vector<Property> properties{};

  std::uint32_t members_count() const { return static_cast<std::uint32_t>(roles.size()); }
};

/// nullopt: the test cannot be checked, and a diagnostic says why. `program` and `test`
/// outlive the instance.
std::optional<Instance> make_instance(const Program& program, const Test& test,
                                      Diagnostics& diagnostics);

/// Each AUDIT as an INVARIANT. Of `instance` the members are known.
std::vector<Property> audit_properties(const Instance& instance);

/// Every value that inputs and Byzantine members take of a type, ascending. nullopt: the type
/// has no end, or more than a model can hold, and the TEST names none.
std::optional<Value::List> values_of(const Instance& instance, const Type& type);

}  // namespace parley::mommie::check
