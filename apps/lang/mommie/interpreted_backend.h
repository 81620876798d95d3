// SPDX-License-Identifier: Apache-2.0
//
// A program with a role that IMPLEMENTS OBJECT as the factory that a compiled one would have
// (docs/protocols/mommie-objects.md).
#pragma once

#include <deque>
#include <memory>

#include "apps/lang/mommie/interpreter.h"
#include "core/api/backend.h"

namespace parley::mommie {

/// The parley_guarantee bits of a program that has such a role.
std::uint64_t backend_guarantees(const Program& program);
/// The position of the role that a member or a client of the object plays.
std::uint32_t role_of_backend(const Program& program, bool is_client);

class InterpretedBackend final : public BackendFactory {
 public:
  /// Precondition: the program was analyzed without errors, and has such a role.
  explicit InterpretedBackend(Program program, std::string source = {});

  const std::deque<NoteDeclaration>& notes() const { return planned_->notes(); }

  std::uint32_t invokes_per_pull_max() const override { return 0; }
  /// The configuration has the program's constants, but for whom the role is played by: these
  /// are the object's members. Its clients play the role that CALLS OBJECT.
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override;
  /// The role that `create` would run.
  std::unique_ptr<parley::Role> create_role(const BackendSpec& spec) const;
  const Program& program() const { return planned_->program(); }
  std::string_view source() const override { return source_; }

 private:
  std::shared_ptr<const PlannedProgram> planned_;
  std::string source_;
};

}  // namespace parley::mommie
