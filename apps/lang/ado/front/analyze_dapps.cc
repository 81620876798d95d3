// SPDX-License-Identifier: Apache-2.0
//
// DApps: their parts, their specification and their properties.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"

namespace parley::ado::front {
namespace {

constexpr std::size_t parts_max = 64;

/// The types of a signature, such as "Nat get(Bytes)".
std::string signature_text(const Program& program, const Signature& signature) {
  std::string text = signature.result ? type_text(program, *signature.result) + ' ' : "";
  text += signature.name + '(';
  for (const Slot& parameter : signature.parameters) {
    text.append(text.ends_with('(') ? "" : ", ").append(type_text(program, parameter.type));
  }
  return text + ')';
}

}  // namespace

void SourceAnalyzer::define_dapp(const DAppSource& source) {
  DApp result{.name = source.name.text, .span = source.name.span};
  parts_.clear();
  labels_.clear();
  std::map<std::string, SourceSpan> taken;
  for (const PartSource& part : source.parts) {
    if (!is_within_limit(result.parts.size() + 1, parts_max, part.name.span, "parts")) break;
    const std::uint32_t object = object_named(part.object);
    Type type = object == nowhere ? Type{} : record_type(module_.objects[object].state_record);
    const std::uint32_t symbol =
        declare(Symbol::Kind::Variable, part.name,
                part.name.text + ": " + spelled(part.object.span) + (part.is_list ? "*" : ""),
                nowhere, part.is_list ? of(TypeKind::Seq, type) : type);
    test_names_.emplace(part.name.span, symbol);
    if (claim(taken, part.name)) parts_[part.name.text] = {size_of(result.parts), symbol};
    result.parts.push_back({part.name.text, part.name.span, object, part.is_list});
  }
  if (source.refines) {
    result.refines = object_named(*source.refines);
    result.refines_span = source.refines->span;
  }
  module_.dapps.push_back(std::move(result));
  taken.clear();
  for (const RoutineSource& procedure : source.procedures) {
    claim(taken, procedure.name);
    define_procedure(procedure);
  }
  if (dapp().refines != nowhere) check_refinement(source);
  define_view(source.name.text);
  // After an error, procedures have no variables that a lemma could name.
  const bool has_calls =
      !diagnostics_.has_errors() &&
      (is_for_proof_ || !source.points.empty() ||
       std::ranges::any_of(source.properties, &syntax::PropertySource::is_lemma));
  for (std::size_t i = 0; has_calls && i < dapp().procedures.size(); ++i)
    own_lemmas().calls.push_back(define_call_record(dapp().procedures[i]));
  taken = {{"ENDS", {}}};
  context_ = Context::Property;
  for (const syntax::PropertySource& property : source.properties) {
    const bool is_invariant = property.form == syntax::PropertyForm::Invariant;
    if (property.is_lemma && !has_calls) continue;
    is_in_lemma_ = property.is_lemma;
    const char* keyword = is_in_lemma_ ? "LEMMA " : is_invariant ? "INVARIANT " : "SOMETIMES ";
    claim(taken, property.name);
    test_names_.emplace(property.name.span, declare(Symbol::Kind::Property, property.name,
                                                    keyword + property.name.text));
    Frame frame;
    Scope scope{.frame = &frame, .role = dapp().view_role};
    Expr value = typed(property.parts.front(), scope, boolean(), "a property");
    if (property.is_lemma && !is_for_proof_) continue;
    add_property(is_invariant ? PropertyKind::Invariant : PropertyKind::Sometimes, property.name,
                 std::move(value), std::move(frame), property.is_lemma);
  }
  is_in_lemma_ = true;
  for (std::size_t i = 0; has_calls && i < source.points.size(); ++i)
    define_point(source.points[i]);
  is_in_lemma_ = false;
  context_ = Context::Constant;
  if (is_for_proof_ && dapp().refines != nowhere) list_specification_invariants();
  inherit_invariants();
}

void SourceAnalyzer::check_refinement(const DAppSource& source) {
  const ObjectType& specification = module_.objects[dapp().refines];
  for (std::size_t i = 0; i < source.procedures.size(); ++i) {
    const Signature& procedure = dapp().procedures[i].signature;
    const auto method = std::ranges::find(specification.methods, procedure.name, &Signature::name);
    if (method == specification.methods.end()) {
      diagnostics_
          .error("A0041", procedure.span,
                 "'" + specification.name + "' has no method '" + procedure.name + "'")
          .relate(dapp().refines_span, "every procedure must refine a method of this ADO")
          .suggest(nearest(procedure.name, [&] { return names_of(specification.methods); }))
          .suggest("a procedure that has no visible effect refines a method with an empty body");
      continue;
    }
    const std::string wanted = signature_text(program_, *method);
    const std::string found = signature_text(program_, procedure);
    // A type that has an error is shown as '?'.
    if (wanted == found || (wanted + found).contains('?')) continue;
    diagnostics_
        .error("A0041", source.procedures[i].head,
               std::string{"expected "}.append(wanted).append(", found ").append(found))
        .relate(method->span, "the method that it refines");
  }
}

void SourceAnalyzer::define_view(std::string name) {
  dapp().view_role = add_role(std::move(name), dapp().span);
  role_names_.back().variables = parts_;
  std::set<std::string> names;
  const auto add = [&](const std::string& wanted, const SourceSpan& span, const Type& type) {
    program_.roles.back().variables.push_back(
        {distinct_name(names, wanted), span, type, least(type, span)});
  };
  for (const Part& part : dapp().parts) {
    const Type state =
        part.object == nowhere ? Type{} : record_type(module_.objects[part.object].state_record);
    add(part.name, part.span, part.is_list ? of(TypeKind::Seq, state) : state);
  }
  for (const std::string& label : dapp().labels)
    add("at_" + label, dapp().span, set_of(bytes_type()));
  add("idle", dapp().span, set_of(bytes_type()));
}

Expr SourceAnalyzer::part_state(std::uint32_t part, const SourceSpan& span) {
  return {.op = Op::Variable,
          .type = program_.roles[dapp().view_role].variables[part].type,
          .span = span,
          .index = part,
          .role = dapp().view_role};
}

void SourceAnalyzer::add_property(PropertyKind kind, const syntax::Name& name, Expr value,
                                  Frame frame, bool is_lemma) {
  std::vector<Definition>& definitions = program_.roles[dapp().view_role].definitions;
  (is_lemma ? own_lemmas().lemmas : dapp().properties)
      .push_back({kind, name.text, name.span, size_of(definitions)});
  definitions.push_back({.name = name.text,
                         .span = name.span,
                         .value = std::move(value),
                         .frame = std::move(frame),
                         .reads_state = true});
}

/// An invariant of an ADO becomes one property about all parts of that ADO. If its name is taken,
/// it gets the name of the ADO as a prefix.
void SourceAnalyzer::inherit_invariants() {
  std::set<std::string> names;
  for (const Property& property : dapp().properties) names.insert(property.name);
  std::set<const ObjectSource*> seen;
  const auto source_of = [&](const Part& part) {
    return part.object == nowhere ? nullptr : facts_[part.object].source;
  };
  for (const Part& first : dapp().parts) {
    const ObjectSource* source = source_of(first);
    if (source == nullptr || !seen.insert(source).second) continue;
    for (std::size_t i = 0; i < source->invariants.size(); ++i) {
      const syntax::Name& name = source->invariants[i].name;
      if (source->invariants[i].is_lemma && !is_for_proof_) continue;
      if (!may_generate(dapp().parts.size(), first.span)) return;
      Frame frame;
      Scope scope{.frame = &frame};
      std::optional<Expr> all;
      for (std::uint32_t part = 0; part < dapp().parts.size(); ++part) {
        if (source_of(dapp().parts[part]) != source) continue;
        Expr one = invariant_of(part, i, scope);
        all = all ? term(Op::And, boolean(), name.span, *std::move(all), std::move(one))
                  : std::move(one);
      }
      // A lemma of one of several parts always gets it, so that invariants have the same names as
      // in `parley check`.
      const bool needs_prefix =
          names.contains(name.text) || (source->invariants[i].is_lemma && dapp().parts.size() > 1);
      const std::string prefix = needs_prefix ? source->name.text + '_' : "";
      add_property(PropertyKind::Invariant, {distinct_name(names, prefix + name.text), name.span},
                   std::move(all).value_or(Expr{}), std::move(frame),
                   source->invariants[i].is_lemma);
    }
  }
}

Expr SourceAnalyzer::invariant_of(std::uint32_t part, std::size_t invariant, Scope& scope) {
  const ObjectFacts& facts = facts_[dapp().parts[part].object];
  const SourceSpan& span = facts.source->invariants[invariant].name.span;
  Expr holds = term(Op::Definition, boolean(), span, part_state(part, span));
  holds.index = facts.invariants[invariant];
  if (!dapp().parts[part].is_list) return holds;
  Expr states = states_of(part, span, scope);
  const std::uint32_t slot = hidden_slot(scope, "state", states.type.arguments.front());
  holds.operands.front() = slot_term(*scope.frame, slot, span);
  Expr all = term(Op::ForAll, boolean(), span, std::move(holds));
  all.binders.push_back({slot, {std::move(states)}});
  return all;
}

/// The DApp that a TEST of an ADO checks.
std::uint32_t SourceAnalyzer::wrapper_of(std::uint32_t object) {
  if (facts_[object].wrapper != nowhere) return facts_[object].wrapper;
  const ObjectType& type = module_.objects[object];
  const std::string& part = facts_[object].source->name.text;
  parts_.clear();
  module_.dapps.push_back({.name = type.name,
                           .span = type.span,
                           .parts = {{part, type.span, object}},
                           .is_generated = true});
  for (std::uint32_t i = 0; i < type.methods.size(); ++i) {
    const Signature& method = type.methods[i];
    Scope scope{.frame = &routine_.graph.frame};
    kept(hidden_slot(scope, "caller", bytes_type()), method.span);
    BasicBlock call{
        .step = {.kind = StepKind::ExactlyOnce, .span = method.span, .part = 0, .method = i},
        .request = method.parameters};
    std::string arguments;
    for (const Slot& parameter : method.parameters) {
      const std::uint32_t slot =
          kept(hidden_slot(scope, parameter.name, parameter.type), method.span);
      call.values.push_back(slot_term(*scope.frame, slot, method.span));
      arguments.append(arguments.empty() ? "" : ", ").append(parameter.name);
    }
    call.step.text.append(part)
        .append(".")
        .append(method.name)
        .append("(")
        .append(arguments)
        .append(")!");
    routine_.graph.start_values = size_of(routine_.graph.frame);
    new_block();
    const Answer answer = receive(std::move(call), scope);
    current_block().span = method.span;
    if (answer.value) current_block().values.push_back(*answer.value);
    finish_procedure({.signature = {method.name, method.span, method.parameters, method.result}});
  }
  define_view(generated_name(type.name + "_view"));
  inherit_invariants();
  return facts_[object].wrapper = size_of(module_.dapps) - 1;
}

}  // namespace parley::ado::front
