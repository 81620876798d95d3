// SPDX-License-Identifier: Apache-2.0
//
// The calls in progress and the specification, as the lemmas of a DApp see them.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"

namespace parley::ado::front {

std::size_t SourceAnalyzer::add_field(std::uint32_t record, Slot field, std::uint32_t symbol) {
  std::vector<Slot>& fields = program_.records[record].fields;
  while (std::ranges::contains(fields, field.name, &Slot::name)) field.name += '_';
  fields.push_back(std::move(field));
  field_symbols_[record].push_back(symbol == nowhere ? types_.at("Status").symbol : symbol);
  return fields.size() - 1;
}

std::uint32_t SourceAnalyzer::add_record(const std::string& name, const Frame& fields) {
  const std::uint32_t record = size_of(program_.records);
  program_.records.push_back({.name = generated_name(name), .span = dapp().span});
  field_symbols_.emplace_back();
  for (const Slot& field : fields) add_field(record, field);
  return record;
}

CallLayout SourceAnalyzer::define_call_record(const Procedure& procedure) {
  const Role& role = program_.roles[procedure.role];
  CallLayout layout{add_record(
      role.name + "_call", {{"step", natural()}, {"stopped", boolean()}, {"position", natural()}})};
  // The symbols of a procedure's locals follow its own.
  const std::vector<Symbol>& symbols = symbols_.symbols;
  const auto first = symbols.begin() + test_names_.at(procedure.signature.span) + 1;
  const auto last = std::ranges::find(first, symbols.end(), Symbol::Kind::Procedure, &Symbol::kind);
  for (const Variable& local : role.variables) {
    const auto found = std::ranges::find(first, last, local.name, &Symbol::name);
    add_field(layout.record, {local.name, local.type},
              found == last ? nowhere : static_cast<std::uint32_t>(found - symbols.begin()));
  }
  const auto rank = [](const Step& step) {
    return std::tuple{step.part == nowhere, step.span, &step};
  };
  for (const Step& step : procedure.steps) {
    const auto number = static_cast<std::size_t>(std::ranges::count_if(
        procedure.steps, [&](const Step& other) { return rank(other) <= rank(step); }));
    const std::size_t output = Procedure::first_step_output + layout.numbers.size();
    layout.numbers.push_back(number);
    std::vector<std::size_t>& request = layout.requests.emplace_back();
    for (Slot value : role.outputs[output].parameters) {
      value.name = "step" + std::to_string(number) + '_' + value.name;
      const bool is_position = request.empty() && dapp().parts[step.part].is_list;
      request.push_back(is_position ? std::size_t{CallLayout::position}
                                    : add_field(layout.record, value));
    }
    if (step.kind == StepKind::Pull || step.kind == StepKind::Invoke) define_branch(step, layout);
  }
  if (dapp().refines == nowhere) return layout;
  // These come last, so that a local with such a name keeps it.
  layout.linearized = add_field(layout.record, {"linearized", boolean()});
  if (const auto& result = procedure.signature.result)
    add_field(layout.record, {"result", *result});
  return layout;
}

void SourceAnalyzer::define_branch(const Step& step, CallLayout& layout) {
  const Part& part = dapp().parts[step.part];
  const ObjectType& object = module_.objects[part.object];
  const bool is_new = !layout.branches.contains(step.part);
  CallLayout::Branch& branch = layout.branches[step.part];
  if (is_new) {
    const Type state = record_type(object.state_record);
    const Type type =
        record_type(add_record("Branch", {{"open", boolean()}, {"base", state}, {"tip", state}}));
    branch.field = add_field(layout.record, {part.name, type}, parts_.at(part.name).symbol);
  }
  if (step.method == nowhere || branch.results.contains(step.method)) return;
  const Signature& method = object.methods[step.method];
  if (!method.result) return;
  branch.results[step.method] =
      add_field(program_.records[layout.record].fields[branch.field].type.index,
                {method.name, *method.result}, facts_[part.object].symbols[step.method]);
}

Expr SourceAnalyzer::calls_in_progress(const Tree& tree) {
  const Tree& name = tree.operands.front();
  for (std::uint32_t i = 0; i < dapp().procedures.size(); ++i) {
    const Signature& signature = dapp().procedures[i].signature;
    if (name.form != syntax::Form::Name || name.text != signature.name) continue;
    use(name.span, test_names_.at(signature.span));
    return {.op = Op::Variable,
            .type = set_of(record_type(own_lemmas().calls[i].record)),
            .span = tree.span,
            .index = size_of(program_.roles[dapp().view_role].variables) + 2 * i +
                     (tree.text == "LATE" ? 1 : 0),
            .role = dapp().view_role};
  }
  return misplaced(name.span, "expected the name of a procedure of '" + dapp().name + "'");
}

std::optional<Expr> SourceAnalyzer::specification_state(const Tree& name, Scope& scope) {
  if (!is_in_lemma_ || dapp().refines == nowhere) return std::nullopt;
  const bool is_hidden = find_local(scope, name.text) != nullptr || parts_.contains(name.text);
  if (is_hidden || name.text != facts_[dapp().refines].source->name.text) return std::nullopt;
  use(name.span, objects_.at(name.text).symbol);
  own_lemmas().has_refinement_proof = true;
  return Expr{
      .op = Op::Variable,
      .type = record_type(module_.objects[dapp().refines].state_record),
      .span = name.span,
      .index = size_of(program_.roles[dapp().view_role].variables) + 2 * size_of(dapp().procedures),
      .role = dapp().view_role};
}

void SourceAnalyzer::define_point(const PointSource& source) {
  if (dapp().refines == nowhere) {
    misplaced(source.span, "LINEARIZE is allowed only in a DApp with REFINES");
    return;
  }
  const Tree& set = source.call.value.front();
  if (set.form != syntax::Form::Call || set.text != "RUNNING" || set.operands.size() != 1) {
    misplaced(set.span, "expected RUNNING and the name of a procedure",
              "write LINEARIZE c IN RUNNING(set) : c.step == 2;");
    return;
  }
  const Expr calls = calls_in_progress(set);
  if (calls.op != Op::Variable) return;
  const Type& call = calls.type.arguments.front();
  Definition point{.name = "LINEARIZE", .span = source.span, .parameters_count = 1};
  Scope scope{.frame = &point.frame, .role = dapp().view_role};
  add_slot(scope, source.call.name, call);
  point.value = typed(source.condition, scope, boolean(), "the condition");
  DAppLemmas& own = own_lemmas();
  own.has_refinement_proof = true;
  std::ranges::find(own.calls, call.index, &CallLayout::record)->points.push_back(std::move(point));
}

void SourceAnalyzer::list_specification_invariants() {
  const ObjectFacts& facts = facts_[dapp().refines];
  for (std::size_t i = 0; i < facts.invariants.size(); ++i) {
    const syntax::Name& name = facts.source->invariants[i].name;
    own_lemmas().of_specification.push_back({PropertyKind::Invariant,
                                             facts.source->name.text + '.' + name.text, name.span,
                                             facts.invariants[i]});
  }
}

}  // namespace parley::ado::front
