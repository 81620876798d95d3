// SPDX-License-Identifier: Apache-2.0
//
// The state of all members of a running program, as its properties see it: variables, published
// statements, inputs and outputs (docs/protocols/mommie-model.md). It is built from the events of
// real role machines. A member that has not started has its initial values, and a member that is
// down has the values that a crash leaves.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "apps/checkers/program/recording_role.h"
#include "apps/lab/program/checked_program.h"

namespace parley {

/// A set of variables, record types and ports. Two of them may share a bit.
using StateParts = std::uint64_t;

class ProgramState final : public mommie::World {
 public:
  struct Member {
    std::vector<mommie::Value> variables{};
    /// By record type: pairs of a record and its verifiers.
    std::vector<std::set<std::pair<mommie::Value, mommie::Value>>> published{};
    std::vector<std::set<mommie::Value>> inputs{};  ///< By port: the lists of arguments.
    std::vector<std::set<mommie::Value>> outputs{};
    bool is_down = false;
    /// The variables of the latest event, and the bytes of each in it. Both are empty after a
    /// crash.
    SharedBytes encoded{};
    std::vector<std::size_t> sizes{};
  };

  /// `program` outlives it.
  explicit ProgramState(const CheckedProgram& program, PrincipalSet faulty = {});

  /// Both return what changed. Precondition: `node` is a member.
  StateParts apply(PrincipalId node, const RoleEvent& event);
  StateParts crash(PrincipalId node);
  /// As in the model, a Byzantine member's statement has all members as its verifiers.
  StateParts add_faulty_statement(PrincipalId issuer, StatementType type, ByteView record);

  const Member& member(PrincipalId node) const { return members_[node.value]; }
  /// The lists of arguments with which an INPUT or OUTPUT has occurred at a node. Null: the node
  /// does not play its role.
  const std::set<mommie::Value>* calls(const mommie::Expr& event, PrincipalId who) const;
  /// Effect: `x'` is evaluated in `next`, which must outlive this state.
  void precede(ProgramState& next) { next_ = &next; }
  /// What was read since the last call.
  StateParts take_reads() { return std::exchange(reads_, 0); }
  /// Hides the published records for which `is_visible` is false. An empty function hides none.
  void show_only(std::function<bool(const mommie::Value&)> is_visible) {
    is_visible_ = std::move(is_visible);
  }
  /// One indented line for each member with all of its variables, followed by the statements,
  /// inputs and outputs among `parts`.
  std::string text(StateParts parts) const;

  static StateParts part_of_port(std::uint32_t role, bool is_output, std::uint32_t port);

  std::vector<mommie::Said> said(std::uint32_t record) const override;
  std::vector<mommie::Said> said_for(const mommie::Pattern& pattern,
                                     mommie::Evaluator& evaluator) const override;
  mommie::Value variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const override;
  bool happened(const mommie::Expr& event, PrincipalId who,
                const mommie::Value::List& values) const override;
  mommie::Value external(std::uint32_t role, std::uint32_t function,
                         const mommie::Value::List& arguments) override;
  PrincipalSet faulty() const override { return faulty_; }
  World& after_step() override { return next_ != nullptr ? *next_ : *this; }
  std::uint64_t choose(std::uint64_t bound) override;

 private:
  /// Null: `who` does not play that role.
  const mommie::PlayedRoles::Part* role_part(PrincipalId who, std::uint32_t role) const;
  StateParts part_of_own_port(PrincipalId node, bool is_output, std::uint32_t port) const;
  StateParts assign_all(PrincipalId node, const SharedBytes& encoded);
  StateParts assign(PrincipalId node, std::uint32_t index, mommie::Value value);
  StateParts add_call(PrincipalId node, bool is_output, std::uint32_t port, ByteView arguments);
  std::vector<mommie::Said> published(std::uint32_t record, const PrincipalSet& issuers,
                                      const PrincipalSet& verifiers) const;
  std::string history_text(PrincipalId node, StateParts parts) const;

  const CheckedProgram& program_;
  std::vector<Member> members_;                      ///< By principal.
  std::vector<std::vector<mommie::Value>> initial_;  ///< The variables, by principal.
  PrincipalSet faulty_;
  ProgramState* next_ = nullptr;
  std::function<bool(const mommie::Value&)> is_visible_;
  mutable StateParts reads_ = 0;
};

}  // namespace parley
