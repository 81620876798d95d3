// SPDX-License-Identifier: Apache-2.0
//
// The base of every backend that runs a role of a program: it owns the role's machine, gives it
// inputs and lets the subclass interpret its outputs. Checks and metrics find the role through it.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "apps/assembly/runners/role_succession.h"
#include "core/api/backend.h"
#include "core/api/checkpoint.h"
#include "core/api/replica_status.h"
#include "core/pool/role_machine.h"

namespace parley {

/// A RoleBackend. It chooses the runner by the contract that the program implements.
std::unique_ptr<Machine> serve_object(std::unique_ptr<Role> role, const BackendSpec& spec);

/// Looks up an optional input or output in BackendSpec::role_inputs or role_outputs.
std::optional<PortId> find_role_port(const std::vector<std::string_view>& names,
                                     std::string_view name);

class RoleRunner : public Machine, public ReplicaReporter, public CheckpointBackend {
 public:
  const Role& role() const { return machine_.role(); }
  const RoleMachine& role_machine() const { return machine_; }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return machine_.principal_named(name);
  }
  /// Lets the runner start from the logs of these programs too. Precondition: it has not started.
  void succeed(std::shared_ptr<const ProgramLineage> lineage, const BackendSpec& spec) {
    succession_ = std::make_shared<const RoleSuccession>(std::move(lineage), spec, machine_);
  }

 protected:
  /// The subclass must attach its component to machine() after construction and after a copy.
  explicit RoleRunner(RoleSpec spec) : machine_(std::move(spec)) {}

  RoleMachine& machine() { return machine_; }
  /// Steps the role, and passes its outputs to `hear`.
  void run(const Input& input, Effects& effects);
  /// Returns whether a transition took the input at once. If none did, it is withdrawn.
  bool ask(PortId input, ByteView arguments, Effects& effects);
  /// The same for an input that takes one number. False if the role does not declare it.
  bool tell(std::optional<PortId> input, std::uint64_t number, Effects& effects);
  /// Serves port_checkpoint in one step.
  void on_checkpoint(RequestId request, Effects& effects);
  /// Whether the role waits for a Drawn, and so can take no other input.
  bool is_drawing() const { return drawing_; }
  /// The effects of the role's present step so far. Only valid inside an EXTERNAL function.
  const Effects& effects_so_far() const { return *so_far_; }

  /// Returns false for an output that is not part of the contract, which the host then receives.
  virtual bool hear(const Output& output, Effects& effects) = 0;

 private:
  /// Passes on the role's effects from position `first` on.
  void sort_out(Effects& own, std::size_t first, Effects& effects);

  RoleMachine machine_;
  std::shared_ptr<const RoleSuccession> succession_{};
  const Effects* so_far_ = nullptr;
  bool taken_ = false;
  bool drawing_ = false;
};

}  // namespace parley
