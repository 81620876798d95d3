// SPDX-License-Identifier: Apache-2.0
//
// Remote steps. The step of a statement is taken before the rest of the statement is evaluated,
// which is safe because a step changes no local.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"

namespace parley::ado::front {
namespace {

struct FoundStep {
  const syntax::Expression* tree;
  bool is_conditional;  ///< It may be evaluated never, or several times.
};

void find_steps(const syntax::Expression& tree, bool is_conditional,
                std::vector<FoundStep>& found) {
  using syntax::Form;
  const bool is_step = tree.form == Form::Mode || tree.form == Form::Method;
  if (is_step) found.push_back({&tree, is_conditional});
  const syntax::Expression& node = tree.form == Form::Mode ? tree.operands.front() : tree;
  const bool may_skip =
      node.form == Form::If || (node.form == Form::Operator &&
                                (node.text == "AND" || node.text == "OR" || node.text == "=>"));
  for (std::size_t i = 0; i < node.binders.size(); ++i) {
    find_steps(node.binders[i].value.front(), is_conditional || i > 0, found);
  }
  for (std::size_t i = 0; i < node.operands.size(); ++i) {
    find_steps(node.operands[i], is_conditional || !node.binders.empty() || (may_skip && i > 0),
               found);
  }
}

StepKind kind_of_step(const syntax::Expression& tree) {
  if (tree.form == syntax::Form::Mode) {
    return tree.text == "!"   ? StepKind::ExactlyOnce
           : tree.text == "+" ? StepKind::AtLeastOnce
                              : StepKind::AtMostOnce;
  }
  if (tree.operands.size() > 1) return StepKind::Invoke;
  return tree.text == "pull"   ? StepKind::Pull
         : tree.text == "push" ? StepKind::Push
                               : StepKind::Invoke;
}

}  // namespace

void SourceAnalyzer::take_remote_step(const StatementSource& source, Scope& scope) {
  std::vector<FoundStep> found;
  for (const syntax::Selector& selector : source.path) {
    for (const Tree& key : selector.key) find_steps(key, false, found);
  }
  for (const Tree& value : source.values) find_steps(value, false, found);
  routine_.answer = {.is_wrong = true};
  if (found.empty()) return;
  const Tree& step = *found.front().tree;
  if (found.size() > 1) {
    diagnostics_.error("A0031", found[1].tree->span, "a statement can have only one remote step")
        .relate(step.span, "the first one")
        .suggest("assign the result of one step to a local in a statement of its own");
  } else if (found.front().is_conditional) {
    diagnostics_
        .error("A0031", step.span, "a remote step cannot depend on the expression around it")
        .suggest("assign its result to a local in a statement of its own, inside 'if' or 'for'");
  } else {
    routine_.answer = remote_step(step, scope);
  }
  routine_.answer.span = step.span;
}

SourceAnalyzer::Answer SourceAnalyzer::remote_step(const Tree& tree, Scope& scope) {
  const bool has_mode = tree.form == syntax::Form::Mode;
  const Tree& method = has_mode ? tree.operands.front() : tree;
  BasicBlock call{.step = {.kind = kind_of_step(tree),
                           .span = tree.span,
                           .text = spelled(method.span) + (has_mode ? tree.text : "")}};
  if (!address(method.operands.front(), call, scope)) return {.is_wrong = true};
  Step& step = call.step;
  const std::uint32_t object = dapp().parts[step.part].object;
  if (object == nowhere) return {.is_wrong = true};
  if (step.kind == StepKind::Push) {
    const auto pushed = routine_.pushed.find(step.span);
    if (pushed != routine_.pushed.end()) step.method = pushed->second;
  } else if (step.kind != StepKind::Pull) {
    step.method = method_named(object, method);
    if (step.method == nowhere) return {.is_wrong = true};
    const Signature& signature = module_.objects[object].methods[step.method];
    if (!call_arguments(method, 1, signature, call.values, scope)) return {.is_wrong = true};
    call.request.insert(call.request.end(), signature.parameters.begin(),
                        signature.parameters.end());
  }
  return receive(std::move(call), scope);
}

std::uint32_t SourceAnalyzer::part_named(const Tree& tree, const Scope& scope) {
  const bool is_own = tree.form == syntax::Form::Field && is_this(tree.operands.front());
  const bool is_name = tree.form == syntax::Form::Name &&
                       !std::ranges::contains(scope.locals, tree.text, &Scope::Local::name);
  const auto found = is_own || is_name ? parts_.find(tree.text) : parts_.end();
  if (found == parts_.end()) return nowhere;
  use(tree.name_span, found->second.symbol);
  return found->second.index;
}

bool SourceAnalyzer::address(const Tree& receiver, BasicBlock& call, Scope& scope) {
  const bool is_indexed = receiver.form == syntax::Form::Index;
  const Tree& named = is_indexed ? receiver.operands.front() : receiver;
  const Scope::Local* local =
      receiver.form == syntax::Form::Name ? find_local(scope, receiver.text) : nullptr;
  const auto special = routine_.locals.find(local == nullptr ? nowhere : local->slot);
  if (special != routine_.locals.end() && special->second.kind == SpecialLocal::Kind::Object) {
    use(receiver.name_span, local->symbol);
    call.step.part = special->second.other;
    call.branch = {call.step.part, Op::Local, special->first};
    call.values.push_back(slot_term(*scope.frame, special->first, receiver.span));
    call.request.push_back({"position", natural()});
    return true;
  }
  call.branch.part = call.step.part = part_named(named, scope);
  if (call.step.part == nowhere) {
    diagnostics_
        .error("A0030", named.span,
               "expected a part of '" + dapp().name + "', found '" + spelled(named.span) + "'")
        .suggest(nearest(named.text, parts_));
    return false;
  }
  if (routine_.lengths.contains(call.step.part) != is_indexed) {
    diagnostics_
        .error("A0030", receiver.span,
               "'" + named.text +
                   (is_indexed ? "' is one object, not a list" : "' is a list of objects"))
        .suggest(is_indexed ? ""
                            : "write " + named.text + "[i], or for x in " + named.text + " { }");
    return false;
  }
  if (!is_indexed) return true;
  Expr position = typed(receiver.operands[1], scope, integer(), "the position, from 0");
  call.branch.form = position.op;
  call.branch.position = position.op == Op::Literal ? position.value.number() : position.index;
  const bool is_simple =
      position.op == Op::Literal || position.op == Op::Constant || position.op == Op::Local;
  if (!is_simple && call.step.kind >= StepKind::Pull) {
    diagnostics_
        .error("A0032", position.span, "expected a name or a number as the position of a branch")
        .suggest("assign the position to a local, so that the compiler can match pull and push");
    return false;
  }
  // NTH makes a position beyond the list undefined.
  const Expr length = slot_term(*scope.frame, routine_.lengths.at(call.step.part), receiver.span);
  call.values.push_back(
      term(Op::Nth, natural(), receiver.span, positions(length), std::move(position)));
  call.request.push_back({"position", natural()});
  return true;
}

SourceAnalyzer::Answer SourceAnalyzer::receive(BasicBlock call, Scope& scope) {
  const Step& step = call.step;
  const SourceSpan span = step.span;
  Answer answer;
  BasicBlock& block = current_block();
  const auto received = [&](std::string_view name, const Type& type) {
    block.answer.push_back(hidden_slot(scope, name, type));
    return slot_term(*scope.frame, block.answer.back(), span);
  };
  if (step.kind == StepKind::AtMostOnce || step.kind == StepKind::Pull ||
      step.kind == StepKind::Push) {
    answer.status = received("status", types_.at("Status").type);
  }
  if (step.method != nowhere) {
    const ObjectType& object = module_.objects[dapp().parts[step.part].object];
    const std::optional<Type>& result = object.methods[step.method].result;
    if (result) answer.value = received("result", *result);
  }
  if (answer.status && answer.value) {
    const Type option = of(TypeKind::Option, answer.value->type);
    answer.value =
        term(Op::If, option, span,
             term(Op::Equal, boolean(), span, *answer.status, status(AnswerStatus::Ok, span)),
             term(Op::Some, option, span, *answer.value), term(Op::None, option, span));
  }
  block.values = std::move(call.values);
  block.request = std::move(call.request);
  block.branch = call.branch;
  wait_for(std::move(call.step));
  return answer;
}

/// `name := step;` declares the name if it is new. It may also give a name of its own block, or of
/// a block that has ended, another type.
bool SourceAnalyzer::keep_answer(const StatementSource& source, Scope& scope) {
  const Answer answer = routine_.answer;
  const std::string& name = source.name.text;
  const bool is_whole = source.path.empty() && source.values.front().span == answer.span;
  if (!is_whole || name.starts_with("this.") || parts_.contains(name)) return false;
  const Scope::Local* local = find_local(scope, name);
  if (local != nullptr && !routine_.graph.late_locals.contains(local->slot)) return false;
  const Frame& frame = routine_.graph.frame;
  const Expr first = answer.status ? *answer.status : remote_value(source.values.front());
  const std::string value_type = answer.status && answer.value ? text(answer.value->type) : "";
  const auto kind = answer.status ? SpecialLocal::Kind::Answer : SpecialLocal::Kind::Result;
  std::uint32_t slot = local == nullptr ? nowhere : local->slot;
  if (local != nullptr) {
    const SpecialLocal& old = routine_.locals.at(slot);
    const bool is_same = old.kind == kind && text(frame[slot].type) == text(first.type) &&
                         value_type == (old.other == nowhere ? "" : text(frame[old.other].type));
    if (is_same || answer.is_wrong) {
      use(source.name.span, local->symbol);
    } else if (old.depth >= scope.blocks_depth) {
      slot = nowhere;
    } else if (!answer.status) {
      return false;
    } else {
      diagnostics_.error("A0033", source.name.span, "'" + name + "' holds another kind of answer")
          .relate(symbols_.symbols[local->symbol].span, "first assigned here")
          .suggest("use another name");
      return true;
    }
  }
  if (slot == nowhere) {
    slot = kept(add_slot(scope, source.name, first.type), source.name.span);
    scope.locals.back().is_assignable = !answer.status;
    if (answer.status) symbols_.symbols.back().description = "answer " + name;
    routine_.graph.late_locals[slot] = name;
    routine_.locals[slot] = {kind, nowhere, nowhere};
    if (answer.status && answer.value) {
      const std::uint32_t value = hidden_slot(scope, name + "_value", answer.value->type);
      routine_.locals[slot].other = kept(value, source.name.span);
      routine_.graph.late_locals[value] = name;
    }
  }
  SpecialLocal& special = routine_.locals.at(slot);
  special.depth = std::min(special.depth, scope.blocks_depth);
  set_slot(slot, first, source.span);
  if (special.other != nowhere && answer.value) set_slot(special.other, *answer.value, source.span);
  return true;
}

std::optional<SourceAnalyzer::Answer> SourceAnalyzer::answer_of(const Tree& tree, Scope& scope) {
  if (context_ != Context::Procedure) return std::nullopt;
  if (tree.form == syntax::Form::Mode || tree.form == syntax::Form::Method) {
    const Answer& answer = routine_.answer;
    return answer.status || answer.is_wrong ? std::optional{answer} : std::nullopt;
  }
  const Scope::Local* local =
      tree.form == syntax::Form::Name ? find_local(scope, tree.text) : nullptr;
  if (local == nullptr) return std::nullopt;
  const auto special = routine_.locals.find(local->slot);
  if (special == routine_.locals.end() || special->second.kind != SpecialLocal::Kind::Answer) {
    return std::nullopt;
  }
  use(tree.name_span, local->symbol);
  Answer answer{.span = tree.span, .status = slot_term(*scope.frame, local->slot, tree.span)};
  if (special->second.other != nowhere) {
    answer.value = slot_term(*scope.frame, special->second.other, tree.span);
  }
  return answer;
}

}  // namespace parley::ado::front
