// SPDX-License-Identifier: Apache-2.0
//
// The base of every backend that runs a role of a program or the protocol of a log backend. It owns
// that consensus, gives it inputs and lets the subclass interpret its outputs. Checks and metrics
// find a role through it.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "apps/assembly/runners/consensus.h"
#include "apps/assembly/runners/role_succession.h"
#include "core/api/backend.h"
#include "core/api/checkpoint.h"
#include "core/api/replica_status.h"
#include "core/pool/role_machine.h"

namespace parley {

/// A RoleBackend. It chooses the runner by the contract that the program implements.
std::unique_ptr<Machine> serve_object(std::unique_ptr<Role> role, const BackendSpec& spec);

/// The Machine of any backend. A log backend has none of its own, and gets a runner.
std::unique_ptr<Machine> create_backend(const BackendFactory& factory, const BackendSpec& spec);
bool is_log_backend(const BackendFactory& factory);

/// Looks up an optional input or output in BackendSpec::role_inputs or role_outputs.
std::optional<PortId> find_role_port(const std::vector<std::string_view>& names,
                                     std::string_view name);

class RoleRunner : public Machine, public ReplicaReporter, public CheckpointBackend {
 public:
  /// Null for a log backend.
  const RoleMachine* role_machine() const { return consensus_->role_machine(); }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return role_machine()->principal_named(name);
  }
  /// Lets the runner start from the logs of these programs too. Precondition: it has not started.
  void succeed(std::shared_ptr<const ProgramLineage> lineage, const BackendSpec& spec) {
    succession_ = std::make_shared<const RoleSuccession>(std::move(lineage), spec, machine());
  }
  RoleRunner& operator=(const RoleRunner&) = delete;

 protected:
  /// The subclass must attach a role's component after construction and after a copy.
  explicit RoleRunner(std::unique_ptr<Consensus> consensus) : consensus_(std::move(consensus)) {}
  explicit RoleRunner(RoleSpec spec);
  RoleRunner(const RoleRunner& other);

  Consensus& consensus() { return *consensus_; }
  const Consensus& consensus() const { return *consensus_; }
  /// Precondition: the consensus is a role.
  RoleMachine& machine();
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
  /// Passes them on at once. Only valid between the records of a start.
  void hear_so_far(Effects& effects);

  /// Returns false for an output that is not part of the contract, which the host then receives.
  virtual bool hear(const Output& output, Effects& effects) = 0;

 private:
  /// Passes on the role's effects from position `first` on.
  void sort_out(Effects& own, std::size_t first, Effects& effects);

  std::unique_ptr<Consensus> consensus_;
  std::shared_ptr<const RoleSuccession> succession_{};
  Effects* so_far_ = nullptr;
  bool taken_ = false;
  bool drawing_ = false;
};

}  // namespace parley
