// SPDX-License-Identifier: Apache-2.0
//
// What the simulated clients of .ado code call: a DApp, or an object that runs an ADO. Both have a
// specification and properties, so the simulator checks them alike.
#pragma once

#include <string>
#include <vector>

#include "apps/lab/plan.h"
#include "apps/lang/ado/object.h"
#include "apps/lang/dapp/code.h"
#include "core/kernel/tables.h"

namespace parley {

struct AdoTarget {
  /// The calls of one client of a TEST, each with an empty CALLER.
  using Script = std::vector<ado::DecodedCall>;

  std::string name;
  InstanceId instance{};
  const dapp::Code* code = nullptr;  ///< Null for an object.
  const ado::Module* module = nullptr;
  const std::vector<mommie::Value>* constants = nullptr;
  const ado::CallCodec* codec = nullptr;
  PrincipalSet hosts{};  ///< The nodes that take its calls.
  /// The DApp that has its properties. For an object, that of a TEST; null if there is none.
  const ado::DApp* view = nullptr;
  std::vector<std::vector<InstanceId>> objects{};  ///< By part of `view`, or the object itself.
  /// The ADO that its calls must be linearizable against; null if there is none.
  const ado::ObjectType* specification = nullptr;
  std::vector<std::vector<Script>> tests{};
};

/// Null if the object at that position does not run an ADO.
const ado::ObjectDefinition* ado_definition_of(const Tables& tables, std::size_t position);

/// All DApps, and then all objects that run an ADO. They point into `tables`.
std::vector<AdoTarget> find_ado_targets(const Tables& tables);

/// The positions of the targets that the workload is about. A workload that names none leaves out
/// the parts of DApps, and a DApp that shares an object with an earlier one.
std::vector<std::size_t> targets_of(const WorkloadPlan& workload,
                                    const std::vector<AdoTarget>& targets);

bool share_an_object(const AdoTarget& left, const AdoTarget& right);

/// Whether the workload's `name` and `methods` fit its targets.
Status check_ado_workload(const WorkloadPlan& workload, const std::vector<AdoTarget>& targets);

}  // namespace parley
