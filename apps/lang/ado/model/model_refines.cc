// SPDX-License-Identifier: Apache-2.0
//
// REFINES. A hidden variable holds the set of all linearizations that explain the results so far:
// a state of the specification, and for each client whether its running call has taken effect and
// with which result. Calls take effect as late as possible, just before some call returns, as in
// Lowe, "Testing for linearizability" (2017). The property is violated once the set is empty.
#include <algorithm>

#include "apps/lang/ado/model/model_builder.h"
#include "core/base/assert.h"

namespace parley::ado::model {

void Builder::declare_linearizations() {
  const Expr initial = initial_state(records_, module_, module_.objects[dapp_.refines]);
  mommie::Frame fields{{"state", initial.type}};
  for (const ClientState& client : clients_) {
    fields.push_back({client.name + "_done", {TypeKind::Bool}});
  }
  for (ClientState& client : clients_) {
    for (Usage& usage : client.usages) {
      const Signature& signature = usage.routine->procedure->signature;
      if (!signature.result) continue;
      usage.result_field = fields.size();
      fields.push_back({client.name + '_' + signature.name, *signature.result});
    }
  }
  const Type type = records_.declare("Linearization", fields);
  Expr first =
      operation(Op::Set, set_of(type), {records_.changed(records_.least(type), {{0, initial}})});
  first.span = initial.span;
  linearizations_ = variable("linearizations", std::move(first));
}

Expr Builder::is_done(const Expr& linearization, const ClientState& client) const {
  return records_.field(linearization, 1 + client.number);
}

/// Runs the specification's method for the client's current call.
Applied Builder::specified(Code& code, const Expr& linearization, const ClientState& client,
                           const Usage& usage) {
  const ObjectType& type = module_.objects[dapp_.refines];
  const auto method =
      std::ranges::find(type.methods, usage.routine->procedure->signature.name, &Signature::name);
  PARLEY_ASSERT(method != type.methods.end());
  Exprs arguments{bytes(client.name)};
  arguments.insert(arguments.end(), usage.arguments.begin(), usage.arguments.end());
  return apply(code, type, static_cast<std::uint32_t>(method - type.methods.begin()),
               records_.field(linearization, 0), arguments);
}

/// Adds to `all` the linearization in which the client's running call comes next. The call of a
/// crashed client keeps running.
void Builder::extend(Code& code, const Expr& all, const Expr& linearization,
                     const ClientState& client) {
  for (const Usage& usage : client.usages) {
    const Expr is_pending =
        all_of({differ(client.position, idle_), negation(is_done(linearization, client)),
                one_of(client.completed, usage.calls)});
    code.when(is_pending, [&] {
      const Applied applied = specified(code, linearization, client, usage);
      std::map<std::size_t, Expr> changes{{0, applied.state}, {1 + client.number, boolean(true)}};
      for (const Expr& result : applied.result) changes[usage.result_field] = result;
      code.assign(all, with_member(all, records_.changed(linearization, changes)));
    });
  }
}

void Builder::check_return(Code& code, const ClientState& client, const Usage& usage,
                           const Exprs& result) {
  const Type& type = linearizations_.type.arguments.front();
  const Expr all = code.let("orders", linearizations_);
  const auto extend_all = [&] {
    const Expr order = code.bound("order", type);
    code.each(order, all, [&] {
      code.when(negation(is_done(order, client)), [&] {
        for (const ClientState& other : clients_) {
          if (other.number != client.number) extend(code, all, order, other);
        }
      });
    });
  };
  if (clients_.size() == 2) extend_all();
  if (clients_.size() > 2) {
    const Expr round = code.bound("round", {TypeKind::Int});
    code.each(round,
              operation(Op::Range, set_of(round.type), {integer(2), integer(clients_.size())}),
              extend_all);
  }

  const Expr kept = code.let("kept", records_.least(all.type));
  const Expr order = code.bound("order", type);
  const auto keep = [&](const Expr& state, const Exprs& specified_result) {
    std::map<std::size_t, Expr> changes{{0, state}, {1 + client.number, boolean(false)}};
    for (const Expr& one : result) changes[usage.result_field] = records_.least(one.type);
    const auto add = [&] {
      code.assign(kept, with_member(kept, records_.changed(order, changes)));
    };
    result.empty() ? add() : code.when(equal(specified_result.front(), result.front()), add);
  };
  code.each(order, all, [&] {
    code.when(
        is_done(order, client),
        [&] { keep(records_.field(order, 0), {records_.field(order, usage.result_field)}); },
        [&] {
          const Applied applied = specified(code, order, client, usage);
          keep(applied.state, applied.result);
        });
  });
  code.assign(linearizations_, kept);
}

void Builder::check_refusal(Code& code, const ClientState& client) {
  const Expr order = code.bound("order", linearizations_.type.arguments.front());
  code.assign(linearizations_,
              comprehension(order, linearizations_, order, negation(is_done(order, client))));
}

}  // namespace parley::ado::model
