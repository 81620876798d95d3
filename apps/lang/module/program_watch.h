// SPDX-License-Identifier: Apache-2.0
//
// One role that a node plays, held against the program's source, and what differs in the
// program's words. A trace says in its header all that this needs; a node that runs says the
// same of itself.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/program/role_watch.h"
#include "apps/host/languages/program_check.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/played_roles.h"
#include "apps/lang/mommie/words.h"
#include "core/base/result.h"

namespace parley {

class ProgramWatch final : public ProgramCheck {
 public:
  /// The error: there is no source, or it does not fit what else the header says.
  static Result<std::unique_ptr<ProgramWatch>> open(const TraceHeader& header,
                                                    const TraceHeader::Instance& instance,
                                                    RoleEngine engine = &run_role);

  /// These as RoleWatch has them.
  std::optional<ProgramFinding> on_boot(const Recovered& recovered,
                                        std::span<const NamedNote> notes) override;
  std::optional<ProgramFinding> on_input(const NodeInput& input,
                                         std::span<const NamedNote> notes) override;

  /// What differs in the variables of the role that runs. O(all of them); after a step in which
  /// nothing was found.
  std::optional<ProgramFinding> compare_variables(const Role& running) const override;

  const std::string& file() const { return program_.file(); }
  std::string_view source() const { return program_.source(); }
  /// FILE:LINE
  std::string place_of(const SourceSpan& span) const {
    return mommie::file_of(program(), span, file()) + ':' + std::to_string(span.begin.line);
  }
  /// `Initial("x") of n1`, `INPUT begin("w")`, `TIMEOUT patience`
  std::string words_of(const NodeInput& input) const override;

  bool has_notes() const override { return !watch_.notes().empty(); }
  bool has_external_functions() const override { return !declared().functions.empty(); }
  const RoleWatch& watch() const { return watch_; }
  const mommie::Program& program() const { return program_.program(); }
  const Config& constants() const { return constants_; }
  mommie::Vocabulary vocabulary() const { return {program(), principals_}; }
  InstanceId instance() const override { return instance_; }
  PrincipalId self() const override { return self_; }
  /// The declarations of the roles that the node plays, as its machine numbers them.
  const mommie::Role& declared() const { return played_.combined(); }

 private:
  ProgramWatch(const TraceHeader& header, const TraceHeader::Instance& instance, SourceText source,
               mommie::Program program, RoleEngine engine);

  // In words (program_finding.cc).
  std::optional<std::uint16_t> transition_of(std::string_view note) const;
  ProgramFinding explain(const Divergence& divergence) const;
  ProgramFinding explain_firing(std::uint16_t transition, const Divergence& divergence) const;
  void explain_obstacle(std::uint16_t transition, const FiredDetail& detail,
                        ProgramFinding& finding) const;
  ProgramFinding about(std::uint16_t transition, const std::string& what) const;
  std::string words_of(std::string_view note, ByteView detail) const;
  std::string words_of(const FiredDetail::Clause& clause, StatementType type) const;
  std::string timer_name(TimerId timer) const;
  std::string deeds_of(const Effect& firing) const;
  std::string names_of(const PrincipalSet& principals) const;

  std::vector<std::string> principals_;
  const mommie::InterpretedProgram program_;
  const Config constants_;
  const InstanceId instance_;
  const PrincipalId self_;
  mommie::PlayedRoles played_;
  RoleWatch watch_;
};

}  // namespace parley
