// SPDX-License-Identifier: Apache-2.0
//
// The code of a deployed DApp, as far as the tables need it. apps/lang/dapp implements it, so
// neither the kernel nor the assembly depends on the .ado language.
#pragma once

#include <memory>

#include "core/api/machine.h"
#include "core/api/object.h"
#include "core/kernel/deployment.h"

namespace parley {

class DAppFactory {
 public:
  virtual ~DAppFactory() = default;
  /// `entry` is the DApp's entry in `deployment`. The factory outlives the machine.
  virtual std::unique_ptr<Machine> create(const Deployment& deployment, const DAppEntry& entry,
                                          PrincipalId self) const = 0;
  virtual const CallSyntax& syntax() const = 0;
  /// Covers the procedures and their constants, but no comments, layout, properties or tests.
  virtual std::uint64_t code_digest() const = 0;
};

/// These nodes run the DApp's instance even if they take none of its calls, because pull, invoke
/// and push are forwarded to an object's leader.
inline PrincipalSet hosts_of_pulled_parts(const Deployment& deployment, const DAppEntry& entry) {
  PrincipalSet nodes;
  for (const Wire& wire : entry.wires) {
    const ObjectEntry* const part = deployment.object(wire.to);
    if (wire.port != port_pull || part == nullptr) continue;
    for (const ObjectEntry& each : deployment.objects) {
      if (each.object_id() == part->object_id()) nodes |= each.hosts();
    }
  }
  return nodes;
}

/// Null if the instance is not a DApp.
inline const DAppEntry* dapp_of(const Deployment& deployment, InstanceId instance) {
  return entry_numbered(deployment.dapps, instance);
}

}  // namespace parley
