// SPDX-License-Identifier: Apache-2.0
//
// Builds the control-flow graph of a procedure.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"
#include "apps/lang/mommie/encode.h"

namespace parley::ado::front {

void SourceAnalyzer::define_procedure(const RoutineSource& source) {
  Procedure procedure{.signature = routine_signature(source)};
  test_names_.emplace(source.name.span,
                      declare(Symbol::Kind::Procedure, source.name, spelled(source.head)));
  // The type of a push's value depends on the paths to it, so a first pass finds those.
  std::swap(diagnostics_, muted_);
  const std::size_t generated = generated_;
  build_graph(source, procedure.signature, {});
  FlowFacts facts = check_paths(routine_.graph, diagnostics_);
  if (may_generate(0, source.head)) generated_ = generated;
  std::swap(diagnostics_, muted_);

  const std::size_t reported = diagnostics_.size();
  build_graph(source, procedure.signature, std::move(facts.pushed));
  if (diagnostics_.size() == reported || !diagnostics_.has_errors()) {
    facts = check_paths(routine_.graph, diagnostics_);
  }
  if (facts.reaches_end && source.result) report_missing_return(source);
  finish_procedure(std::move(procedure));
}

void SourceAnalyzer::build_graph(const RoutineSource& source, const Signature& signature,
                                 std::map<SourceSpan, std::uint32_t> pushed) {
  context_ = Context::Procedure;
  routine_ = {.signature = &signature, .pushed = std::move(pushed)};
  Scope scope{.frame = &routine_.graph.frame};
  hidden_slot(scope, "caller", bytes_type());
  for (std::uint32_t i = 0; i < dapp().parts.size(); ++i) {
    const Part& part = dapp().parts[i];
    if (part.is_list) routine_.lengths[i] = hidden_slot(scope, part.name + "_length", natural());
  }
  add_parameters(source, signature, scope);
  routine_.graph.start_values = size_of(routine_.graph.frame);
  for (std::uint32_t slot = 0; slot < routine_.graph.start_values; ++slot)
    kept(slot, signature.span);
  new_block();
  graph_block(source.body, scope);
  current_block().span = source.end;
  context_ = Context::Constant;
}

void SourceAnalyzer::finish_procedure(Procedure procedure) {
  const Signature& signature = procedure.signature;
  procedure.role = add_role(generated_name(dapp().name + '_' + signature.name), signature.span);
  if (!diagnostics_.has_errors()) {
    cut_into_transitions(std::move(routine_.graph), procedure, program_.roles.back());
  }
  routine_ = {};
  dapp().procedures.push_back(std::move(procedure));
}

std::uint32_t SourceAnalyzer::new_block() {
  routine_.graph.blocks.push_back({.labels = routine_.labels});
  return size_of(routine_.graph.blocks) - 1;
}

void SourceAnalyzer::go_to(std::uint32_t target, std::uint32_t then) {
  current_block().exit = BasicBlock::Exit::Goto;
  current_block().next = target;
  routine_.block = then;
}

/// Continues in `yes`.
void SourceAnalyzer::branch(Expr condition, std::uint32_t yes, std::uint32_t no) {
  BasicBlock& block = current_block();
  block.exit = BasicBlock::Exit::Branch;
  block.span = condition.span;
  block.values.push_back(std::move(condition));
  block.next = yes;
  block.otherwise = no;
  routine_.block = yes;
}

void SourceAnalyzer::wait_for(Step step) {
  const std::uint32_t next = new_block();
  BasicBlock& block = current_block();
  block.exit = BasicBlock::Exit::Step;
  block.span = step.span;
  block.step = std::move(step);
  block.step.labels = routine_.labels;
  block.next = next;
  routine_.block = next;
}

std::uint32_t SourceAnalyzer::kept(std::uint32_t slot, const SourceSpan& span) {
  routine_.graph.variables[slot] = least(routine_.graph.frame[slot].type, span);
  return slot;
}

void SourceAnalyzer::set_slot(std::uint32_t slot, Expr value, const SourceSpan& span) {
  current_block().statements.push_back(
      slot_statement(StatementKind::Update, slot, std::move(value), span));
}

void SourceAnalyzer::graph_block(Statements list, Scope& scope) {
  const std::size_t visible = scope.locals.size();
  ++scope.blocks_depth;
  warn_if_unreachable(list);
  for (const StatementSource& one : list) graph_statement(one, scope);
  leave_block(scope, visible);
}

void SourceAnalyzer::graph_statement(const StatementSource& source, Scope& scope) {
  if (source.kind == StatementForm::While) return graph_while(source, scope);
  if (source.kind == StatementForm::Label) return graph_label(source, scope);
  take_remote_step(source, scope);
  if (source.kind >= StatementForm::Break) return graph_jump(source, scope);
  if (std::ranges::any_of(source.inner, &StatementSource::branches) ||
      std::ranges::any_of(source.alternative, &StatementSource::branches)) {
    return source.kind == StatementForm::If ? graph_if(source, scope) : graph_for(source, scope);
  }
  if (source.kind == StatementForm::Assign && keep_answer(source, scope)) return;
  local_statement(source, current_block().statements, scope, false);
}

void SourceAnalyzer::graph_if(const StatementSource& source, Scope& scope) {
  const std::uint32_t yes = new_block();
  const std::uint32_t no = new_block();
  const std::uint32_t end = new_block();
  branch(typed(source.values.front(), scope, boolean(), "the condition"), yes, no);
  graph_block(source.inner, scope);
  go_to(end, no);
  graph_block(source.alternative, scope);
  go_to(end, end);
}

void SourceAnalyzer::graph_while(const StatementSource& source, Scope& scope) {
  const Loop loop{new_block(), new_block()};
  go_to(loop.next, loop.next);
  wait_for({.kind = StepKind::LoopHead, .span = source.values.front().span});
  take_remote_step(source, scope);
  Expr condition = typed(source.values.front(), scope, boolean(), "the condition");
  const bool is_endless = condition.op == Op::Literal && condition.value.truth();
  if (!is_endless) branch(std::move(condition), new_block(), loop.end);
  routine_.loops.push_back(loop);
  graph_block(source.inner, scope);
  routine_.loops.pop_back();
  go_to(loop.next, loop.end);
}

/// Declares the loop variable and initializes the counter, whose last value it returns. Unless the
/// loop variable is the counter, `member` is its value in each iteration.
Expr SourceAnalyzer::loop_bounds(const StatementSource& source, std::uint32_t& counter,
                                 std::optional<Expr>& member, Scope& scope) {
  const SourceSpan& span = source.values.front().span;
  const Frame& frame = routine_.graph.frame;
  const auto saved = [&](Expr value, const char* suffix) {
    if (value.op == Op::Literal || value.op == Op::Constant) return value;
    const Type type = without_ranges(value.type);
    const std::uint32_t slot = kept(hidden_slot(scope, source.name.text + suffix, type), span);
    set_slot(slot, std::move(value), span);
    return slot_term(frame, slot, span);
  };
  const std::uint32_t part = part_named(source.values.front(), scope);
  const bool is_list = routine_.lengths.contains(part);
  Expr from = is_list ? positions(slot_term(frame, routine_.lengths.at(part), span))
                      : iterated(source, scope);
  // The analyzer gives {1, -1} the type of its first member, which a variable would enforce.
  const Type type =
      (from.op == Op::Range ? from.type : without_ranges(from.type)).arguments.front();
  const std::uint32_t variable = kept(new_local(source.name, type, scope), source.name.span);
  if (is_list) {
    routine_.locals[variable] = {SpecialLocal::Kind::Object, part};
    const std::uint32_t object = dapp().parts[part].object;
    symbols_.symbols.back().description =
        source.name.text + ": " + (object == nowhere ? "?" : module_.objects[object].name);
  }
  if (from.op == Op::Range) {
    counter = variable;
    set_slot(counter, std::move(from.operands[0]), span);
    return is_list ? std::move(from.operands[1]) : saved(std::move(from.operands[1]), "_last");
  }
  const Expr members = saved(std::move(from), "_values");
  counter = kept(hidden_slot(scope, source.name.text + "_position", natural()), span);
  set_slot(counter, number_term(0, span), span);
  member = term(members.type.kind == TypeKind::Set ? Op::Nth : Op::At, type, span, members,
                slot_term(frame, counter, span));
  return std::move(positions(term(Op::Card, natural(), span, members)).operands[1]);
}

void SourceAnalyzer::graph_for(const StatementSource& source, Scope& scope) {
  const SourceSpan& span = source.values.front().span;
  const std::size_t visible = scope.locals.size();
  std::uint32_t counter = 0;
  std::optional<Expr> member;
  const std::size_t initializer = current_block().statements.size();
  const Expr last = loop_bounds(source, counter, member, scope);
  const std::uint32_t variable = scope.locals.back().slot;
  const Expr count = slot_term(routine_.graph.frame, counter, span);
  const std::uint32_t head = new_block();
  const Loop loop{new_block(), new_block()};

  // A loop such as 0..N runs at least once, so what it assigns may be read after it.
  const Expr& first = current_block().statements[initializer].values.front();
  const bool is_number = last.op == Op::Literal || last.op == Op::Constant;
  const std::int64_t last_min = last.op == Op::Literal ? last.value.number() : last.type.low;
  if (is_number && first.op == Op::Literal && first.value.number() <= last_min) {
    go_to(head, head);
  } else {
    branch(term(Op::AtMost, boolean(), span, count, last), head, loop.end);
  }
  wait_for({.kind = StepKind::LoopHead, .span = span});
  if (member) set_slot(variable, *std::move(member), span);
  routine_.loops.push_back(loop);
  ++scope.blocks_depth;
  graph_block(source.inner, scope);
  leave_block(scope, visible);
  routine_.loops.pop_back();
  go_to(loop.next, loop.next);
  branch(term(Op::Less, boolean(), span, count, last), new_block(), loop.end);
  set_slot(counter, term(Op::Plus, count.type, span, count, number_term(1, span)), span);
  go_to(head, loop.end);
}

void SourceAnalyzer::graph_label(const StatementSource& source, Scope& scope) {
  const std::string& name = source.name.text;
  if (!labels_.contains(name)) {
    labels_[name] = {size_of(dapp().labels),
                     declare(Symbol::Kind::Transition, source.name, "label " + name)};
    dapp().labels.push_back(name);
  }
  const Named label = labels_.at(name);
  use(source.name.span, label.symbol);
  if (!source.calls) {
    diagnostics_.error("A0034", source.name.span, "the block '" + name + "' has no remote step")
        .note("a property sees a client only while it waits, so AT " + name +
              " would miss this block");
  }
  const std::vector<std::uint32_t> outer = routine_.labels;
  if (!std::ranges::contains(outer, label.index)) routine_.labels.push_back(label.index);
  graph_block(source.inner, scope);
  routine_.labels = outer;
  const std::uint32_t after = new_block();
  go_to(after, after);
}

void SourceAnalyzer::graph_jump(const StatementSource& source, Scope& scope) {
  const std::uint32_t unreachable = new_block();
  if (source.leaves) {
    if (!is_in_loop(source)) return;
    const Loop& loop = routine_.loops.back();
    return go_to(source.kind == StatementForm::Break ? loop.end : loop.next, unreachable);
  }
  BasicBlock& block = current_block();
  const bool returns = source.kind == StatementForm::Return;
  block.exit = returns ? BasicBlock::Exit::Return : BasicBlock::Exit::Refuse;
  block.span = source.span;
  if (returns) block.values = returned(source, scope);
  routine_.block = unreachable;
}

}  // namespace parley::ado::front
