// SPDX-License-Identifier: Apache-2.0
//
// What happens to an object: methods run, commits overtake branches, and calls and pushes whose
// outcome was unknown commit late.
#include "apps/lang/ado/model/model_builder.h"

namespace parley::ado::model {
namespace {

std::size_t first_argument_field(const ObjectType& type, std::uint32_t method) {
  std::size_t field = CallField::arguments;
  for (std::uint32_t i = 0; i < method; ++i) field += type.methods[i].parameters.size();
  return field;
}

}  // namespace

Applied Builder::apply(Code& code, const ObjectType& type, std::uint32_t method, const Expr& state,
                       const Exprs& arguments) {
  return inline_method(code, module_.program.roles[type.role], method, state, arguments);
}

Expr Builder::call_record(const ObjectState& object, std::uint32_t method,
                          const Exprs& arguments) const {
  Expr call = records_.least(object.call_type);
  call.operands[CallField::method] = integer(method + 1);
  call.operands[CallField::caller] = arguments.front();
  const std::size_t first = first_argument_field(*object.type, method);
  for (std::size_t i = 1; i < arguments.size(); ++i) call.operands[first + i - 1] = arguments[i];
  return call;
}

Exprs Builder::arguments_in(const ObjectState& object, std::uint32_t method,
                            const Expr& call) const {
  Exprs arguments{records_.field(call, CallField::caller)};
  const std::size_t first = first_argument_field(*object.type, method);
  for (std::size_t i = 0; i < object.type->methods[method].parameters.size(); ++i) {
    arguments.push_back(records_.field(call, first + i));
  }
  return arguments;
}

Expr Builder::phase(Phase value) const {
  return literal(phase_type_, static_cast<std::int64_t>(value));
}

Expr Builder::has_phase(const Expr& branch, Phase value) const {
  return equal(records_.field(branch, BranchField::phase), phase(value));
}

Expr Builder::is_alive(const Expr& branch) const {
  return any_of({has_phase(branch, Phase::Open), has_phase(branch, Phase::Contested)});
}

Expr Builder::overtaken(const Expr& branch) const {
  const Expr none = records_.least(records_.field(branch, BranchField::values).type);
  return records_.changed(branch, {{BranchField::phase, phase(Phase::Overtaken)},
                                   {BranchField::values, none},
                                   {BranchField::inherited, integer(0)}});
}

void Builder::contest(Code& code, const ObjectState& object) {
  for (const Expr& branch : object.branches) {
    const Expr contested =
        records_.changed(branch, {{BranchField::phase, phase(Phase::Contested)}});
    code.when(has_phase(branch, Phase::Open), [&] { code.assign(branch, contested); });
  }
}

void Builder::commit(Code& code, const ObjectState& object, const Expr& state) {
  code.assign(object.committed, state);
  if (object.branches.empty()) return;
  code.assign(object.doubtful, records_.least(object.doubtful.type));
  for (const Expr& branch : object.branches) {
    code.when(is_alive(branch), [&] { code.assign(branch, overtaken(branch)); });
  }
}

/// How many copies of the call can still commit. They are numbered from 0.
Expr Builder::copies(Code& code, const ObjectState& object, const Expr& call) const {
  const Expr late = code.bound("late", object.late.type.arguments.front());
  return size_of(comprehension(late, object.late, late, equal(records_.field(late, 0), call)));
}

Expr Builder::late_calls(Code& code, const ObjectState& object, std::uint32_t method) const {
  const Expr late = code.bound("late", object.late.type.arguments.front());
  const Expr call = records_.field(late, 0);
  return comprehension(late, object.late, call,
                       equal(records_.field(call, CallField::method), integer(method + 1)));
}

void Builder::add_late_call(const ObjectState& object, std::uint32_t method) {
  const Signature& signature = object.type->methods[method];
  const Type& late_type = object.late.type.arguments.front();
  const Model::Action action{object.name, "commits late: " + signature.name, signature.span, false};
  add_transition(action, {negation(is_empty(object.late))}, [&](Code& code) {
    code.require(negation(is_empty(late_calls(code, object, method))));
    const Expr call = code.choose("call", late_calls(code, object, method));
    const Expr newest = records_.make(late_type, {call, predecessor(copies(code, object, call))});
    code.assign(object.late,
                operation(Op::Without, object.late.type,
                          {object.late, operation(Op::Set, object.late.type, {newest})}));
    Exprs arguments = arguments_in(object, method, call);
    commit(code, object, apply(code, *object.type, method, object.committed, arguments).state);
    arguments.push_back(arguments.front());
    arguments.erase(arguments.begin());
    remark(code, Model::Remark::Kind::Title, "commits late: " + call_pattern(signature) + " of {}",
           arguments);
  });
}

/// The first method of a doubtful branch commits. Whatever was built on that method stays possible.
void Builder::add_late_branch(const ObjectState& object) {
  const Type& values_type = object.doubtful.type.arguments.front();
  const auto first = [](const Expr& values) { return element(values, integer(0)); };
  const auto rest = [&](const Expr& values) { return operation(Op::Tail, values_type, {values}); };
  const Model::Action action{object.name, "commits late: the next method of an unknown push",
                             dapp_.parts[object.part].span, false};
  add_transition(action, {negation(is_empty(object.doubtful))}, [&](Code& code) {
    const Expr any = code.bound("pushed", values_type);
    const Expr state = code.choose("state", comprehension(any, object.doubtful, first(any)));
    code.assign(object.committed, state);
    const Expr one = code.bound("pushed", values_type);
    const Expr goes_on = all_of({equal(first(one), state), less(integer(1), size_of(one))});
    code.assign(object.doubtful, comprehension(one, object.doubtful, rest(one), goes_on));
    for (const Expr& branch : object.branches) {
      const Expr values = records_.field(branch, BranchField::values);
      const Expr inherited = records_.field(branch, BranchField::inherited);
      const Expr advanced = records_.changed(
          branch,
          {{BranchField::values, rest(values)}, {BranchField::inherited, predecessor(inherited)}});
      const Expr survives = all_of({less(integer(0), inherited), equal(first(values), state)});
      code.when(is_alive(branch),
                [&] { code.assign(branch, conditional(survives, advanced, overtaken(branch))); });
    }
  });
}

}  // namespace parley::ado::model
