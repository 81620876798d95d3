// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/model/model_flow.h"

#include <algorithm>
#include <functional>

#include "apps/lang/mommie/walk.h"

namespace parley::ado::model {
namespace {

std::uint32_t transition_after(std::uint32_t output) {
  return output - Procedure::first_step_output + Procedure::first_step_input;
}

}  // namespace

Flow::Flow(const mommie::Role& role, const Procedure& procedure)
    : procedure_(procedure), live_(role.transitions.size()) {
  for (const mommie::Transition& transition : role.transitions) {
    Indices& outputs = outputs_.emplace_back();
    mommie::for_each_statement(transition.body, [&](const mommie::Statement& statement) {
      if (statement.kind == mommie::StatementKind::Output) outputs.insert(statement.index);
    });
  }
  for (std::vector<Indices> before; before != live_;) {
    before = live_;
    for (std::size_t i = live_.size(); i-- > 0;) {
      live_[i] = live_before(role.transitions[i].body, {});
    }
  }
}

Indices Flow::live_before(const std::vector<mommie::Statement>& block, Indices live) const {
  using mommie::StatementKind;
  for (auto statement = block.rbegin(); statement != block.rend(); ++statement) {
    if (statement->kind == StatementKind::Assign) {
      statement->key.empty() ? static_cast<void>(live.erase(statement->index))
                             : static_cast<void>(live.insert(statement->index));
    } else if (statement->kind == StatementKind::If) {
      Indices otherwise = live_before(statement->otherwise, live);
      live = live_before(statement->body, live);
      live.merge(otherwise);
    } else if (statement->kind == StatementKind::For) {
      live.merge(live_before(statement->body, live));
    } else if (statement->kind == StatementKind::Output &&
               statement->index >= Procedure::first_step_output) {
      live.merge(Indices{live_[transition_after(statement->index)]});
    }
    mommie::for_each_expression(*statement, [&](const mommie::Expr& part) {
      if (part.op == mommie::Op::Variable) live.insert(part.index);
    });
  }
  return live;
}

/// A client also stops at a local step if it could otherwise pass through a labelled block without
/// a state in which `AT` shows it.
bool Flow::must_stop(std::uint32_t output, std::uint32_t origin) const {
  if (output < Procedure::first_step_output) return true;
  const Step& step = procedure_.steps[output - Procedure::first_step_output];
  if (!is_local(step)) return true;
  return std::ranges::any_of(step.labels, [&](std::uint32_t label) {
    const auto is_outside = [&](std::uint32_t transition) {
      return transition < Procedure::first_step_input ||
             !std::ranges::contains(
                 procedure_.steps[transition - Procedure::first_step_input].labels, label);
    };
    const auto leaves = [&](std::uint32_t next) {
      return next < Procedure::first_step_output || is_outside(transition_after(next));
    };
    return is_outside(origin) && std::ranges::any_of(outputs_[transition_after(output)], leaves);
  });
}

/// A depth-first search, in which an edge back to an unfinished step closes a loop.
Flow::Run Flow::run_from(std::uint32_t transition) const {
  Run run;
  Indices entered;
  Indices finished;
  const std::function<void(std::uint32_t)> visit = [&](std::uint32_t from) {
    for (const std::uint32_t output : outputs_[from]) {
      if (finished.contains(output)) continue;
      if (must_stop(output, transition) || !entered.insert(output).second) {
        run.stops.insert(output);
        continue;
      }
      visit(transition_after(output));
      finished.insert(output);
      run.passed.push_back(output - Procedure::first_step_output);
    }
  };
  visit(transition);
  std::ranges::reverse(run.passed);
  return run;
}

Indices Flow::stops() const {
  Indices found;
  for (std::vector<std::uint32_t> open{0}; !open.empty();) {
    const Run run = run_from(open.back());
    open.pop_back();
    for (const std::uint32_t output : run.stops) {
      if (output < Procedure::first_step_output) continue;
      if (found.insert(output - Procedure::first_step_output).second) {
        open.push_back(transition_after(output));
      }
    }
  }
  return found;
}

}  // namespace parley::ado::model
