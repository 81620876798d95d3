// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/assumptions/constant_overflow.h"

#include <algorithm>
#include <functional>

#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/overflow.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"
#include "core/loader/sha256.h"

namespace parley::proved {
namespace {

using mommie::Expr;
using mommie::Op;

/// Visits what the roles and the ASSUME lines evaluate, with each definition once.
void for_each_evaluated(const mommie::Program& program, std::span<const std::uint32_t> roles,
                        const std::function<void(const Expr&)>& visit) {
  std::set<const Expr*> definitions_seen;
  std::vector<const Expr*> unread;
  const auto look = [&](const Expr& part) {
    if (part.op == Op::Definition) {
      const Expr& body = mommie::called_definition(program, part).value;
      if (definitions_seen.insert(&body).second) unread.push_back(&body);
    }
    visit(part);
  };
  for (const Expr& assumption : program.assumptions) unread.push_back(&assumption);
  for (const std::uint32_t role : roles) {
    for (const mommie::Variable& variable : program.roles[role].variables)
      unread.push_back(&variable.first);
    for (const mommie::Transition& transition : program.roles[role].transitions)
      mommie::for_each_expression(transition, look);
  }
  while (!unread.empty()) {
    const Expr* const next = unread.back();
    unread.pop_back();
    mommie::for_each_expression(*next, look);
  }
}

}  // namespace

std::set<SourceSpan> constant_overflows(const mommie::Program& program,
                                        std::span<const mommie::Value> constants,
                                        std::span<const std::uint32_t> roles) {
  constexpr Op computing[] = {Op::Plus, Op::Minus, Op::Times, Op::Negate, Op::Definition};
  std::set<SourceSpan> arithmetic;
  std::set<SourceSpan> undefined;
  mommie::Evaluator evaluator{program, constants, nullptr, sha256};
  for_each_evaluated(program, roles, [&](const Expr& part) {
    if (!std::ranges::contains(computing, part.op)) return;
    if (part.op != Op::Definition) arithmetic.insert(part.span);
    if (!mommie::depends_only_on_constants(program, part)) return;
    evaluator.evaluate_alone(part);
    if (evaluator.take_undefined()) undefined.insert(evaluator.undefined_at());
  });
  // The prover itself shows that no other undefined expression is reached.
  std::erase_if(undefined, [&](const SourceSpan& place) { return !arithmetic.contains(place); });
  return undefined;
}

std::set<SourceSpan> counters_with_large_constants(const mommie::Program& program,
                                                   std::span<const mommie::Value> constants,
                                                   std::span<const std::uint32_t> roles) {
  const std::set<SourceSpan> proved =
      mommie::overflow_risks(program, mommie::declared_constants(program), false);
  const std::set<SourceSpan> risks = mommie::overflow_risks(program, constants, false);
  std::set<SourceSpan> places;
  for_each_evaluated(program, roles, [&](const Expr& part) {
    if (risks.contains(part.span) && !proved.contains(part.span)) places.insert(part.span);
  });
  return places;
}

}  // namespace parley::proved
