// SPDX-License-Identifier: Apache-2.0
//
// The outcomes of each kind of remote step. docs/testing/checking-ado.md lists them in a table.
#include "apps/lang/ado/model/model_builder.h"

namespace parley::ado::model {

void Builder::add_outcomes(const Site& site) {
  switch (site.source().kind) {
    case StepKind::Pull:
      return add_pull(site);
    case StepKind::Invoke:
      return add_invoke(site);
    case StepKind::Push:
      return add_push(site);
    default:
      return add_call(site);
  }
}

void Builder::remark_call(Code& code, const Site& site) {
  const Signature& method = site.object->type->methods[site.source().method];
  if (method.parameters.empty() && !dapp_.parts[site.object->part].is_list) return;
  Exprs arguments = arguments_of(site);
  arguments.erase(arguments.begin());
  remark(code, Model::Remark::Kind::Call, site.object->name + '.' + call_pattern(method),
         std::move(arguments));
}

Exprs Builder::remarked(Code& code, Exprs result) {
  if (!result.empty()) remark(code, Model::Remark::Kind::Result, "{}", result);
  return result;
}

Exprs Builder::answer(AnswerStatus status, Exprs result) const {
  result.insert(result.begin(), literal({TypeKind::Enum, module_.status_enumeration},
                                        static_cast<std::int64_t>(status)));
  return result;
}

Exprs Builder::no_result(const Site& site) const {
  if (site.source().method == nowhere) return {};
  const std::optional<Type>& type = site.object->type->methods[site.source().method].result;
  return type ? Exprs{records_.least(*type)} : Exprs{};
}

/// Whether another client has a request or a branch at the same object.
Expr Builder::is_raced(const Site& site) const {
  Exprs ways;
  for (const ClientState& other : clients_) {
    if (other.number == site.client.number) continue;
    for (const Site& theirs : sites_at(*site.object, other))
      ways.push_back(all_of(waits_at(theirs)));
    if (!site.object->branches.empty())
      ways.push_back(is_alive(site.object->branches[other.number]));
  }
  return any_of(std::move(ways));
}

/// The request has been sent, and nobody will learn its outcome.
void Builder::leave_in_doubt(Code& code, const Site& site) {
  const ObjectState& object = *site.object;
  const Step& step = site.source();
  if (step.kind == StepKind::Invoke) return;
  if (step.kind == StepKind::Push) {
    const Expr values = records_.field(site.branch(), BranchField::values);
    const Expr length = code.bound("length", {TypeKind::Int});
    const Expr lengths = operation(Op::Range, set_of(length.type), {integer(1), size_of(values)});
    const Expr prefixes = comprehension(
        length, lengths, operation(Op::Slice, values.type, {values, integer(0), length}));
    code.when(is_alive(site.branch()), [&] {
      code.assign(object.doubtful,
                  operation(Op::Union, prefixes.type, {object.doubtful, prefixes}));
    });
  } else if (step.kind != StepKind::Pull) {
    remark_call(code, site);
    if (object.late_methods.contains(step.method)) {
      const Expr call = code.let("call", call_record(object, step.method, arguments_of(site)));
      const Expr late =
          records_.make(object.late.type.arguments.front(), {call, copies(code, object, call)});
      code.assign(object.late, with_member(object.late, late));
    }
  }
  contest(code, object);
}

void Builder::add_call(const Site& site) {
  const ObjectState& object = *site.object;
  const Step& step = site.source();
  const bool reads_only = object.type->methods[step.method].reads_only;
  const bool has_status = step.kind == StepKind::AtMostOnce;
  const auto succeed = [&](Code& code) {
    remark_call(code, site);
    const Applied applied =
        apply(code, *object.type, step.method, object.committed, arguments_of(site));
    reads_only ? contest(code, object) : commit(code, object, applied.state);
    const Exprs result = remarked(code, applied.result);
    return has_status ? answer(AnswerStatus::Ok, result) : result;
  };
  const auto lose = [&](Code& code) {
    remark_call(code, site);
    contest(code, object);
    return answer(AnswerStatus::NotApplied, no_result(site));
  };
  const auto doubt = [&](Code& code) {
    leave_in_doubt(code, site);
    return answer(AnswerStatus::Unknown, no_result(site));
  };
  add_outcome(site, {.title = "Ok", .effect = succeed});
  if (has_status) {
    add_outcome(site,
                {.title = "NotApplied", .fails = true, .is_free = is_raced(site), .effect = lose});
    add_outcome(site, {.title = "Unknown", .fails = true, .effect = doubt});
  } else if (step.kind == StepKind::AtLeastOnce && !reads_only) {
    add_outcome(
        site, {.title = "Unknown, tries again", .fails = true, .resumes = false, .effect = doubt});
  }
}

void Builder::add_pull(const Site& site) {
  const ObjectState& object = *site.object;
  const Expr closed = records_.least(site.branch().type);
  const auto open = [&](Code& code, std::map<std::size_t, Expr> fields) {
    contest(code, object);
    fields[BranchField::phase] = phase(Phase::Open);
    code.assign(site.branch(), records_.changed(closed, fields));
    return answer(AnswerStatus::Ok, {});
  };
  const auto on_committed = [&](Code& code) {
    return open(code, {{BranchField::tip, object.committed}});
  };
  const auto on_doubtful = [&](Code& code) {
    const Expr base = code.choose("base", object.doubtful);
    const Expr tip = element(base, predecessor(size_of(base)));
    remark(code, Model::Remark::Kind::Result, "a branch that begins at {}", {tip});
    return open(code, {{BranchField::values, base},
                       {BranchField::inherited, size_of(base)},
                       {BranchField::tip, tip}});
  };
  const auto failure = [&](AnswerStatus status) {
    return [&, status](Code& code) {
      contest(code, object);
      code.assign(site.branch(), closed);
      return answer(status, {});
    };
  };
  add_outcome(site, {.title = "Ok", .effect = on_committed});
  add_outcome(site, {.title = "Ok, on an uncommitted push",
                     .guards = {negation(is_empty(object.doubtful))},
                     .is_dependable = false,
                     .effect = on_doubtful});
  add_outcome(site, {.title = "Preempted",
                     .fails = true,
                     .is_free = is_raced(site),
                     .effect = failure(AnswerStatus::Preempted)});
  add_outcome(site,
              {.title = "NoQuorum", .fails = true, .effect = failure(AnswerStatus::NoQuorum)});
  if (object.deposed) add_deposed_pulls(site);
}

/// A backend need not notice that a branch is overtaken before its push.
void Builder::add_invoke(const Site& site) {
  const ObjectState& object = *site.object;
  const Expr& branch = site.branch();
  const std::uint32_t method = site.source().method;
  const auto extend_branch = [&](Code& code) {
    remark_call(code, site);
    const Expr tip = records_.field(branch, BranchField::tip);
    const Applied applied = apply(code, *object.type, method, tip, arguments_of(site));
    std::map<std::size_t, Expr> changes{
        {BranchField::last, call_record(object, method, arguments_of(site))},
        {BranchField::prior, tip}};
    if (!object.type->methods[method].reads_only) {
      const Expr values = records_.field(branch, BranchField::values);
      const Expr longer = operation(Op::Append, values.type, {values, applied.state});
      changes[BranchField::values] = conditional(is_alive(branch), longer, values);
      changes[BranchField::tip] = applied.state;
    }
    code.assign(branch, records_.changed(branch, changes));
    return remarked(code, applied.result);
  };
  const auto close = [&](Code& code) {
    remark_call(code, site);
    code.assign(branch, records_.least(branch.type));
    return remarked(code, no_result(site));
  };
  add_outcome(site, {.title = "Ok",
                     .guards = {negation(has_phase(branch, Phase::Closed))},
                     .effect = extend_branch});
  add_outcome(site, {.title = "Stale",
                     .fails = true,
                     .is_free = negation(has_phase(branch, Phase::Open)),
                     .effect = close});
}

/// A node commits even a branch that only reads, by adding an empty method to it.
void Builder::add_push(const Site& site) {
  const ObjectState& object = *site.object;
  const Expr& branch = site.branch();
  const std::uint32_t method = site.source().method;
  const Expr last = records_.field(branch, BranchField::last);
  const Expr has_invoked = differ(records_.field(last, CallField::method), integer(0));
  const auto close = [&](Code& code, AnswerStatus status, const Exprs& result) {
    code.assign(branch, records_.least(branch.type));
    return answer(status, result);
  };
  const auto succeed = [&](Code& code) {
    Exprs result = no_result(site);
    if (!result.empty()) {
      const Expr state = records_.field(branch, BranchField::prior);
      result = apply(code, *object.type, method, state, arguments_in(object, method, last)).result;
    }
    commit(code, object, records_.field(branch, BranchField::tip));
    return close(code, AnswerStatus::Ok, remarked(code, result));
  };
  const auto lose = [&](Code& code) { return close(code, AnswerStatus::Stale, no_result(site)); };
  const auto doubt = [&](Code& code) {
    leave_in_doubt(code, site);
    return close(code, AnswerStatus::Unknown, no_result(site));
  };
  add_outcome(site, {.title = "Ok", .guards = {has_invoked, is_alive(branch)}, .effect = succeed});
  add_outcome(site, {.title = "Stale",
                     .fails = true,
                     .is_free = negation(all_of({has_invoked, has_phase(branch, Phase::Open)})),
                     .effect = lose});
  add_outcome(site, {.title = "Unknown", .guards = {has_invoked}, .fails = true, .effect = doubt});
}

}  // namespace parley::ado::model
