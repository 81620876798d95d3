// SPDX-License-Identifier: Apache-2.0
//
// A .mommie source as the factory that a compiled program would have, so that a node runs
// either of them and cannot tell which.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "apps/lang/mommie/interpreter.h"
#include "apps/text/diagnostics.h"
#include "core/api/program.h"

namespace parley::mommie {

/// Who says statements of one type to whom.
struct Traffic {
  const StatementNeed& need;
  PrincipalSet issuers;
  PrincipalSet verifiers;
};

class InterpretedProgram final : public ProgramFactory {
 public:
  /// Precondition: the program was made from the source, without errors.
  InterpretedProgram(SourceText source, Program program);

  const std::string& file() const { return source_.name; }
  const Program& program() const { return planned_->program(); }
  const std::deque<NoteDeclaration>& notes() const { return planned_->notes(); }
  /// By role: those who publish a type, and those whom they name or who wait for it.
  std::vector<Traffic> traffic(const Config& config) const;

  std::vector<RoleMembers> roles(const Config& config) const override;
  std::span<const StatementNeed> needs() const override { return needs_; }
  std::unique_ptr<Machine> create(const ProgramSpec& spec) const override;
  std::string_view source() const override { return source_.text; }

 private:
  SourceText source_;
  std::shared_ptr<const PlannedProgram> planned_;
  std::deque<std::string> reasons_;  ///< That the needs point to.
  std::vector<StatementNeed> needs_;
};

// A deployment gives the constants of a program in a Config, each under its name: truths,
// numbers and texts as they are, a principal or a set of them as a group, and whatever else
// as the text of its canonical bytes.

ConfigValue config_value(const Program& program, const Type& type, const Value& value);
/// Precondition: `config` has them all, each made by config_value.
Constants constants_of(const Program& program, const Config& config);
/// The constant's default, given the values of those before it, or the least value of its type.
Value default_value(const Program& program, const Constant& constant, const Constants& earlier);
/// The first that `config` does not have, or not as a value of its type; null: it has them all.
const Constant* missing_constant(const Program& program, const Config& config);

}  // namespace parley::mommie
