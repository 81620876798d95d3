// SPDX-License-Identifier: Apache-2.0
//
// A consensus backend: a Machine that serves one object instance. It takes pull,
// invoke and push as Submits on the ports of object.h, answers each with one
// Reply that carries an Outcome, and emits a Decide for every committed method
// that this node learns of, in the order of positions. These count all committed
// methods from 1 (in each partition, where the backend keeps partitions apart); a
// node may skip some that others decided: what a snapshot or a later state that it
// took over stands for.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/api/config.h"
#include "core/api/hash.h"
#include "core/api/machine.h"
#include "core/api/object.h"
#include "core/api/role.h"

namespace parley {

struct BackendSpec;

/// Makes the Machine that runs a role which IMPLEMENTS OBJECT, with pull, invoke and push
/// in front of it (docs/protocols/mommie-objects.md).
using RoleBackend = std::unique_ptr<Machine> (*)(std::unique_ptr<Role> role,
                                                 const BackendSpec& spec);

struct BackendSpec {
  /// The object's initial state; the backend folds methods into clones of it.
  /// Outlives the machine.
  const Object& initial;
  const Config& config;
  /// How far the clocks of any two members may drift apart, in parts per million;
  /// for leases.
  std::uint32_t clock_drift_max_ppm = 0;
  HashFunction hash = nullptr;
  InstanceId instance{};  ///< Which of the deployment's instances it is.
  PrincipalId self{};
  /// At the beginning; Start says who they are now.
  PrincipalSet members{};
  RoleBackend role_backend = nullptr;
  bool checks_bodies = false;  ///< As ProgramSpec.
  /// Under PARLEY_GUARANTEE_BYZANTINE: the trusted hosts that call the object and keep no replica.
  PrincipalSet clients{};
  /// For `role_backend`: the names of the role's inputs and outputs, by PortId. The factory sets
  /// them, and they are valid during that call.
  std::vector<std::string_view> role_inputs{};
  std::vector<std::string_view> role_outputs{};
};

class BackendFactory {
 public:
  virtual ~BackendFactory() = default;
  /// How many methods one pull may invoke before the push; 0 is unbounded.
  virtual std::uint32_t invokes_per_pull_max() const = 0;
  virtual std::unique_ptr<Machine> create(const BackendSpec& spec) const = 0;
  /// The program that it was compiled from; empty if it was written by hand.
  virtual std::string_view source() const { return {}; }
  /// Under PARLEY_GUARANTEE_RECOVERS: whether the machine starts from a damaged log, in which each
  /// lost record is an empty one (docs/operating/recovery.md).
  virtual bool repairs_gaps() const { return false; }
};

}  // namespace parley
