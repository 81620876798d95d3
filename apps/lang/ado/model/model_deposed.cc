// SPDX-License-Identifier: Apache-2.0
//
// A leader answers pulls from its own log, and goes on doing so until it notices that it has been
// replaced. Its log then lacks later commits, and ends with calls that are lost or that commit
// elsewhere. A branch on such a state can be read, but not pushed.
#include "apps/lang/ado/model/model_builder.h"

namespace parley::ado::model {

/// The steps at which a client can wait for the object.
std::vector<Site> Builder::sites_at(const ObjectState& object, const ClientState& client) {
  std::vector<Site> sites;
  for (const Usage& usage : client.usages) {
    for (const auto& [step, position] : usage.routine->positions) {
      const Site site{client, usage, step, &object};
      if (!is_local(site.source()) && site.source().part == object.part) sites.push_back(site);
    }
  }
  return sites;
}

void Builder::add_deposed_leader(const ObjectState& object) {
  add_deposition(object, "", {}, [&](Code&) { return object.committed; });
  add_deposition(object, ", with an unknown push", {negation(is_empty(object.doubtful))},
                 [&](Code& code) {
                   const Expr values = code.choose("base", object.doubtful);
                   return element(values, predecessor(size_of(values)));
                 });
  for (const std::uint32_t method : object.late_methods) {
    const std::string what = "a late " + object.type->methods[method].name;
    add_lost_call(object, method, what, {}, [&](Code& code) {
      const Expr late = code.bound("late", object.late.type.arguments.front());
      const Expr own = records_.field(records_.field(late, 0), CallField::method);
      return comprehension(late, object.late, late, equal(own, integer(method + 1)));
    });
  }
  for (const ClientState& client : clients_) {
    for (const Site& site : sites_at(object, client)) add_lost_request(site);
  }
}

/// The deposed leader may have the push or the call for which the client waits.
void Builder::add_lost_request(const Site& site) {
  const ObjectState& object = *site.object;
  const Step& step = site.source();
  const std::string whose = site.client.name + " in line " + std::to_string(step.span.begin.line);
  Exprs guards = waits_at(site);
  if (step.kind == StepKind::Push) {
    guards.push_back(negation(has_phase(site.branch(), Phase::Closed)));
    return add_deposition(object, ", with the push of " + whose, guards,
                          [&](Code&) { return records_.field(site.branch(), BranchField::tip); });
  }
  if (step.kind > StepKind::AtMostOnce || object.type->methods[step.method].reads_only) return;
  add_lost_call(object, step.method, "the uncommitted call of " + whose, guards, [&](Code& code) {
    const Type type = records_.field(*object.deposed, DeposedField::calls).type;
    const Expr call = call_record(object, step.method, arguments_of(site));
    // If the call becomes a late one, it keeps this number, and so is not logged twice.
    const Expr copy = object.late_methods.empty() ? integer(0) : copies(code, object, call);
    return operation(Op::Set, type, {records_.make(type.arguments.front(), {call, copy})});
  });
}

/// `state` gives the state at the end of the leader's log.
void Builder::add_deposition(const ObjectState& object, const std::string& detail, Exprs guards,
                             const std::function<Expr(Code&)>& state) {
  guards.push_back(less(failures_, integer(test_.failures)));
  const Model::Action action{object.name, "has a deposed leader" + detail,
                             dapp_.parts[object.part].span, false};
  add_transition(action, std::move(guards), [&](Code& code) {
    code.assign(failures_, successor(failures_));
    code.assign(*object.deposed, records_.changed(records_.least(object.deposed->type),
                                                  {{DeposedField::exists, boolean(true)},
                                                   {DeposedField::tip, state(code)}}));
  });
}

/// `candidates` gives a set of (call, number of the copy).
void Builder::add_lost_call(const ObjectState& object, std::uint32_t method,
                            const std::string& what, Exprs guards,
                            const std::function<Expr(Code&)>& candidates) {
  const Expr& deposed = *object.deposed;
  const Expr logged = records_.field(deposed, DeposedField::calls);
  guards.push_back(records_.field(deposed, DeposedField::exists));
  const Model::Action action{object.name, "has a deposed leader that logs " + what,
                             object.type->methods[method].span, false};
  add_transition(action, std::move(guards), [&](Code& code) {
    const auto unlogged = [&] {
      return operation(Op::Without, logged.type, {candidates(code), logged});
    };
    code.require(negation(is_empty(unlogged())));
    const Expr lost = code.choose("lost", unlogged());
    const Applied applied =
        apply(code, *object.type, method, records_.field(deposed, DeposedField::tip),
              arguments_in(object, method, records_.field(lost, 0)));
    code.assign(deposed,
                records_.changed(deposed, {{DeposedField::tip, applied.state},
                                           {DeposedField::calls, with_member(logged, lost)}}));
  });
}

/// Each such pull spends one failure. The deposition has paid for the last one.
void Builder::add_deposed_pulls(const Site& site) {
  const Expr& deposed = *site.object->deposed;
  for (const bool is_last : {true, false}) {
    const auto open = [&](Code& code) {
      const Expr tip = records_.field(deposed, DeposedField::tip);
      remark(code, Model::Remark::Kind::Result, "a branch that begins at {}", {tip});
      code.assign(site.branch(), records_.changed(records_.least(site.branch().type),
                                                  {{BranchField::phase, phase(Phase::Overtaken)},
                                                   {BranchField::tip, tip}}));
      if (is_last) code.assign(deposed, records_.least(deposed.type));
      return answer(AnswerStatus::Ok, {});
    };
    add_outcome(site, {.title = is_last ? "Ok, from the deposed leader"
                                        : "Ok, from the deposed leader, which stays",
                       .guards = {records_.field(deposed, DeposedField::exists)},
                       .fails = !is_last,
                       .is_dependable = false,
                       .effect = open});
  }
}

}  // namespace parley::ado::model
