// SPDX-License-Identifier: Apache-2.0
//
// The parts of plan_role(). For the plan*.cc files only.
#pragma once

#include "apps/lang/mommie/plan.h"
#include "apps/lang/mommie/uses.h"

namespace parley::mommie {

/// The pattern without conditions.
PatternPlan plan_pattern(const Pattern& pattern, const Frame& frame, const UsesOf& uses_of);

/// Effect: adds the pattern and how it is looked up. `groups`: its ANY fields are left out
/// of account by the engine, not by whoever reads the pool.
void plan_lookup(const Pattern& pattern, const Frame& frame, bool groups, const UsesOf& uses_of,
                 RolePlan& plan);

/// A part of a key.
Expr key_part(Expr expression);

/// Who issued a match of the pattern, as an expression.
Expr issuer_of(const Pattern& pattern, const Frame& frame);

/// Effect: adds the transition, its patterns and indexes. Precondition: the patterns of KNOWN
/// have their numbers.
void plan_transition(const Transition& transition, const UsesOf& uses_of, RolePlan& plan);

}  // namespace parley::mommie
