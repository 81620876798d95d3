// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/program_mutants.h"

#include <functional>
#include <set>

#include "apps/lang/mommie/front/durable.h"

namespace parley::mommie {
namespace {

void lower_threshold(Expr& count) {
  const Type integer{.kind = TypeKind::Int};
  const Expr one{.type = integer, .span = count.span, .value = Value{std::int64_t{1}}};
  count = Expr{.op = Op::Minus, .type = integer, .span = count.span, .operands = {count, one}};
}

/// Offers every weakening, and applies those that `chooses` accepts.
class ProgramWeakener {
 public:
  ProgramWeakener(Program& program, std::function<bool(const Weakening&)> chooses)
      : program_(program), chooses_(std::move(chooses)) {}

  void run() {
    for (ProofType& proof : program_.proofs) {
      if (proof.form == IssuerForm::Quorum && lowers(proof.span)) lower_threshold(proof.count);
    }
    for (Role& role : program_.roles) {
      for (Variable& one : role.variables) {
        one.is_volatile = one.is_volatile || chooses_({one.span, one.name + " made VOLATILE"});
      }
      for (Definition& one : role.definitions) visit(one.value);
      for (Transition& transition : role.transitions) {
        for (Pattern& clause : transition.clauses) visit(clause);
        for (Expr& guard : transition.guards) visit_condition(guard);
        std::erase_if(transition.unless, [&](const Unless& one) {
          return chooses_({one.pattern.span, "UNLESS dropped"});
        });
        visit(transition.body);
        transition.durable = is_durable(program_, role, transition);
      }
    }
  }

 private:
  bool lowers(const SourceSpan& span) { return chooses_({span, "quorum lowered by one"}); }

  void visit_condition(Expr& condition) {
    visit(condition);
    if (condition.op != Op::Literal && condition.op != Op::And &&
        chooses_({condition.span, "condition dropped"})) {
      condition =
          Expr{.type = condition.type, .span = condition.span, .value = Value::boolean(true)};
    }
  }

  void visit(Pattern& pattern) {
    const ProofType* proof = pattern.proof == nowhere ? nullptr : &program_.proofs[pattern.proof];
    const bool is_one = pattern.count.op == Op::Literal && pattern.count.value.number() <= 1;
    if (pattern.form == IssuerForm::Quorum && !is_one &&
        lowers(proof == nullptr ? pattern.count.span : proof->span)) {
      lower_threshold(pattern.count);
    }
    // The first constraint of `PROOF [from IN R]` is part of its type.
    const std::size_t first = proof != nullptr && proof->issuer_field != nowhere ? 1 : 0;
    for (std::size_t i = first; i < pattern.constraints.size(); ++i)
      visit_condition(pattern.constraints[i]);
  }

  void visit(Expr& expression) {
    const Op op = expression.op;
    for (Expr& operand : expression.operands)
      op == Op::And ? visit_condition(operand) : visit(operand);
    for (auto& binder : expression.binders) visit(binder.value.front());
    for (Pattern& pattern : expression.patterns) visit(pattern);
    if (op == Op::Definition && expression.role == nowhere &&
        visited_.insert(expression.index).second) {
      visit(program_.definitions[expression.index].value);
    }
    const auto replace = [&](Op from, Op to, const char* what) {
      if (op == from && chooses_({expression.span, what})) expression.op = to;
    };
    replace(Op::Greatest, Op::Least, "MIN for MAX");
    replace(Op::Least, Op::Greatest, "MAX for MIN");
    replace(Op::Less, Op::AtMost, "equality allowed");
    replace(Op::ForAll, Op::Exists, "EXISTS for FORALL");
    if (op == Op::AtMost && expression.operands[1].op == Op::Card && lowers(expression.span)) {
      lower_threshold(expression.operands[0]);
    }
  }

  void visit(std::vector<Statement>& block) {
    std::erase_if(block, [&](const Statement& one) {
      return one.kind == StatementKind::Assign && chooses_({one.span, "assignment dropped"});
    });
    for (Statement& statement : block) {
      for (Expr& value : statement.values)
        statement.kind == StatementKind::If ? visit_condition(value) : visit(value);
      visit(statement.body);
      visit(statement.otherwise);
    }
  }

  Program& program_;
  std::function<bool(const Weakening&)> chooses_;
  std::set<std::uint32_t> visited_;  ///< Definitions outside of roles.
};

}  // namespace

std::vector<Weakening> weakenings_of(Program program) {
  std::set<Weakening> found;
  const auto note = [&](const Weakening& one) {
    found.insert(one);
    return false;
  };
  ProgramWeakener{program, note}.run();
  return {found.begin(), found.end()};
}

Program weakened(Program program, const Weakening& weakening) {
  ProgramWeakener{program, [&](const Weakening& one) { return one == weakening; }}.run();
  return program;
}

}  // namespace parley::mommie
