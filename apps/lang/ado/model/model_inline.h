// SPDX-License-Identifier: Apache-2.0
//
// Writes a method, or a procedure up to its next step, into a transition. The models of the checker
// and of the prover share this code.
#pragma once

#include "apps/lang/ado/model/model_code.h"
#include "apps/lang/ado/model/model_flow.h"

namespace parley::ado::model {

struct Applied {
  Expr state;
  Exprs result;  ///< None or one.
};

/// `arguments` begin with CALLER. The results refer to locals only.
Applied inline_method(Code& code, const mommie::Role& role, std::uint32_t method, const Expr& state,
                      const Exprs& arguments);

/// Runs a procedure from that transition of its role until it waits or ends, on the locals
/// `variables`. `on_stop` writes what happens at each output where it can do so.
void inline_run(Code& code, const mommie::Role& role, const Flow& flow, std::uint32_t transition,
                const Exprs& values, const Exprs& variables, const Code::OnOutput& on_stop);

Expr initial_state(const Records& records, const Module& module, const ObjectType& type);

}  // namespace parley::ado::model
