// SPDX-License-Identifier: Apache-2.0
//
// What a client does: it starts a call, runs the procedure from one step to the next, and crashes.
#include <algorithm>

#include "apps/lang/ado/model/model_builder.h"

namespace parley::ado::model {

void Builder::add_client(const ClientState& client) {
  for (const Usage& usage : client.usages) {
    add_start(client, usage);
    for (const auto& [step, position] : usage.routine->positions) {
      const Site local{client, usage, step};
      if (is_local(local.source())) {
        add_outcome(local, {.effect = [](Code&) { return Exprs{}; }});
        add_crash(local);
        continue;
      }
      for (const ObjectState& object : objects_) {
        if (object.part != local.source().part) continue;
        add_outcomes({client, usage, step, &object});
        add_crash({client, usage, step, &object});
      }
    }
  }
}

void Builder::add_start(const ClientState& client, const Usage& usage) {
  const Signature& signature = usage.routine->procedure->signature;
  Exprs values{bytes(client.name)};
  for (std::size_t part = 0; part < dapp_.parts.size(); ++part) {
    if (dapp_.parts[part].is_list) values.push_back(integer(test_.list_lengths[part]));
  }
  values.insert(values.end(), usage.arguments.begin(), usage.arguments.end());
  add_transition({client.name, "calls " + signature.name, signature.span},
                 {equal(client.position, idle_), one_of(client.completed, usage.calls)},
                 [&](Code& code) {
                   remark(code, Model::Remark::Kind::Title, "calls " + call_pattern(signature),
                          usage.arguments);
                   run(code, client, usage, 0, values);
                 });
}

/// The values of the step's output: the position in a list, and the arguments.
Exprs Builder::request_of(const Site& site) const {
  const Routine& routine = *site.usage.routine;
  const mommie::Role& role = module_.program.roles[routine.procedure->role];
  Exprs values;
  const std::size_t first = routine.first_request_field.at(site.step);
  while (values.size() < role.outputs[Procedure::first_step_output + site.step].parameters.size()) {
    values.push_back(records_.field(site.usage.locals, first + values.size()));
  }
  return values;
}

/// CALLER and the arguments of the method that the step sends.
Exprs Builder::arguments_of(const Site& site) const {
  Exprs values = request_of(site);
  if (dapp_.parts[site.object->part].is_list) values.erase(values.begin());
  values.insert(values.begin(), bytes(site.client.name));
  return values;
}

/// The checker decides the first guard of a free transition quickly if it has this form.
Exprs Builder::waits_at(const Site& site) const {
  Exprs guards{equal(site.client.position, site.usage.routine->positions.at(site.step))};
  if (site.object != nullptr && dapp_.parts[site.object->part].is_list) {
    guards.push_back(equal(request_of(site).front(), integer(site.object->index)));
  }
  return guards;
}

void Builder::add_outcome(const Site& site, const StepOutcome& outcome) {
  if (outcome.fails && !outcome.is_free && test_.failures == 0) return;
  Exprs guards = waits_at(site);
  guards.insert(guards.end(), outcome.guards.begin(), outcome.guards.end());
  if (outcome.fails) {
    const Expr has_budget = less(failures_, integer(test_.failures));
    guards.push_back(outcome.is_free ? any_of({has_budget, *outcome.is_free}) : has_budget);
  }
  const auto position =
      static_cast<std::uint32_t>(site.usage.routine->positions.at(site.step).value.number());
  const std::string& text = model_.positions[position].text;
  const Model::Action action{site.client.name,
                             outcome.title.empty() ? text : text + ' ' + outcome.title,
                             site.source().span, outcome.is_dependable, position};
  add_transition(action, std::move(guards), [&](Code& code) {
    const auto spend = [&] { code.assign(failures_, successor(failures_)); };
    if (outcome.is_free) {
      code.when(negation(*outcome.is_free), spend);
    } else if (outcome.fails) {
      spend();
    }
    const Exprs values = outcome.effect(code);
    if (!outcome.resumes) return;
    run(code, site.client, site.usage, Procedure::first_step_input + site.step, values);
  });
}

/// A `!` or `+` that times out is a crash too. An idle client need not crash: nobody could tell
/// that from a crash at its next step, whose request never commits.
void Builder::add_crash(const Site& site) {
  if (test_.crashes == 0) return;
  Exprs guards = waits_at(site);
  guards.push_back(less(crashes_, integer(test_.crashes)));
  const Step& step = site.source();
  const std::string title = is_local(step) ? "crashes" : "crashes or times out in " + step.text;
  add_transition({site.client.name, title, step.span, false}, std::move(guards), [&](Code& code) {
    code.assign(crashes_, successor(crashes_));
    if (site.object != nullptr) leave_in_doubt(code, site);
    leave(code, site.client, site.usage, site.usage.routine->crashed.at(site.step));
  });
}

/// Runs the procedure from that transition of its role until it waits or ends.
void Builder::run(Code& code, const ClientState& client, const Usage& usage,
                  std::uint32_t transition, const Exprs& values) {
  const Routine& routine = *usage.routine;
  const mommie::Role& role = module_.program.roles[routine.procedure->role];
  Exprs variables;
  for (std::uint32_t i = 0; i < role.variables.size(); ++i) {
    const mommie::Variable& one = role.variables[i];
    const auto kept = std::ranges::find(routine.kept, i);
    const auto field = static_cast<std::size_t>(kept - routine.kept.begin());
    variables.push_back(code.let({one.name, one.type}, kept == routine.kept.end()
                                                           ? records_.least(one.type)
                                                           : records_.field(usage.locals, field)));
  }
  const auto stop = [&](std::uint32_t output, const Exprs& request) {
    if (output >= Procedure::first_step_output) {
      wait(code, {client, usage, output - Procedure::first_step_output}, variables, request);
    } else {
      finish(code, client, usage, output == Procedure::return_output ? &request : nullptr);
    }
  };
  inline_run(code, role, routine.flow, transition, values, variables, stop);
}

/// Stores the live variables and the request. Every other field gets its least value.
void Builder::wait(Code& code, const Site& site, const Exprs& variables, Exprs request) {
  const Routine& routine = *site.usage.routine;
  Exprs fields = records_.least(routine.locals_type).operands;
  for (std::size_t i = 0; i < routine.kept.size(); ++i) {
    if (routine.flow.live(site.step).contains(routine.kept[i])) {
      fields[i] = variables[routine.kept[i]];
    }
  }
  std::size_t field = routine.first_request_field.at(site.step);
  for (Expr& value : request) fields[field++] = std::move(value);
  code.assign(site.usage.locals, records_.make(routine.locals_type, std::move(fields)));
  code.assign(site.client.position, routine.positions.at(site.step));
}

/// `result` is null if the procedure refuses.
void Builder::finish(Code& code, const ClientState& client, const Usage& usage,
                     const Exprs* result) {
  const std::string call = call_pattern(usage.routine->procedure->signature);
  Exprs values = usage.arguments;
  if (result == nullptr) {
    remark(code, Model::Remark::Kind::Return, call + " refuses", values);
  } else {
    values.insert(values.end(), result->begin(), result->end());
    remark(code, Model::Remark::Kind::Return, call + (result->empty() ? " returns" : " returns {}"),
           values);
  }
  if (dapp_.refines != nowhere) {
    result == nullptr ? check_refusal(code, client) : check_return(code, client, usage, *result);
  }
  leave(code, client, usage, idle_);
  code.assign(client.completed, successor(client.completed));
}

void Builder::leave(Code& code, const ClientState& client, const Usage& usage, Expr position) {
  code.assign(usage.locals, records_.least(usage.locals.type));
  code.assign(client.position, std::move(position));
  for (const ObjectState& object : objects_) {
    const auto pulls = [&](const Step& step) {
      return step.kind == StepKind::Pull && step.part == object.part;
    };
    if (std::ranges::none_of(usage.routine->procedure->steps, pulls)) continue;
    const Expr& branch = object.branches[client.number];
    code.assign(branch, records_.least(branch.type));
  }
}

}  // namespace parley::ado::model
