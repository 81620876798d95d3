// SPDX-License-Identifier: Apache-2.0
//
// ADOs. A generic one is checked once with unknown types, and then once for each instance.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::ado::front {
namespace {

constexpr std::size_t generic_instances_max = 64;
constexpr std::size_t type_arguments_max = 16;

bool is_complete(const Type& type) {
  return type.kind != TypeKind::Unknown && std::ranges::all_of(type.arguments, is_complete);
}

}  // namespace

void SourceAnalyzer::check_generic(const ObjectSource& source) {
  const std::size_t definitions = generated_definitions_.size();
  is_generic_ = true;
  define_object(source, std::vector<Type>(source.type_parameters.size()), source.name.text);
  is_generic_ = false;
  generated_definitions_.resize(definitions);
  module_.objects.pop_back();
  facts_.pop_back();
  program_.roles.pop_back();
  role_names_.pop_back();
  program_.records.pop_back();
  field_symbols_.pop_back();
}

std::optional<std::vector<Type>> SourceAnalyzer::type_arguments(const ObjectName& name) {
  const std::string& word = name.name.text;
  const auto found = objects_.find(word);
  if (found == objects_.end()) {
    diagnostics_.error("A0010", name.name.span, "expected the name of an ADO, found '" + word + "'")
        .suggest(dapps_.contains(word) ? "'" + word + "' is a DApp" : nearest(word, objects_));
    return std::nullopt;
  }
  use(name.name.span, found->second.symbol);
  const ObjectSource& source = tree_.objects[found->second.index];
  if (name.arguments.size() != source.type_parameters.size()) {
    diagnostics_
        .error("A0010", name.span,
               "expected " + counted(source.type_parameters.size(), "type argument") + " for '" +
                   word + "', found " + std::to_string(name.arguments.size()))
        .relate(source.name.span, "declared here");
    return std::nullopt;
  }
  if (!is_within_limit(name.arguments.size(), type_arguments_max, name.span, "type arguments")) {
    return std::nullopt;
  }
  std::vector<Type> arguments;
  arguments.reserve(name.arguments.size());
  for (const syntax::TypeName& argument : name.arguments) arguments.push_back(type(argument));
  if (!std::ranges::all_of(arguments, is_complete)) return std::nullopt;
  return arguments;
}

std::uint32_t SourceAnalyzer::object_named(const ObjectName& name) {
  const std::optional<std::vector<Type>> arguments = type_arguments(name);
  return arguments ? instance(name, *arguments) : nowhere;
}

std::uint32_t SourceAnalyzer::instance(const ObjectName& name, const std::vector<Type>& arguments) {
  std::string full = name.name.text;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    full.append(i == 0 ? "[" : ", ").append(text(arguments[i]));
  }
  if (!arguments.empty()) full += ']';
  if (const auto found = instances_.find(full); found != instances_.end()) return found->second;
  const ObjectSource& source = tree_.objects[objects_.at(name.name.text).index];
  if (!is_within_limit(++generic_instances_, generic_instances_max, name.span,
                       "instances of generic ADOs") ||
      !may_generate(source.tokens_count, name.span)) {
    return nowhere;
  }
  instances_.emplace(full, size_of(module_.objects));
  Diagnostics others = std::exchange(diagnostics_, {});
  define_object(source, arguments, full);
  for (Diagnostic& one : std::exchange(diagnostics_, std::move(others)).sorted()) {
    if (one.severity == Severity::Warning) continue;  // check_generic() has reported it.
    Diagnostic& added = diagnostics_.add(std::move(one));
    name.span.somewhere() ? added.relate(name.span, "in the instance " + full)
                          : added.note("in the instance " + full);
  }
  return size_of(module_.objects) - 1;
}

void SourceAnalyzer::define_object(const ObjectSource& source, const std::vector<Type>& arguments,
                                   std::string name) {
  std::map<std::string, SourceSpan> taken;
  std::vector<std::string> bound;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const syntax::Name& parameter = source.type_parameters[i];
    const std::uint32_t symbol =
        declare(Symbol::Kind::Type, parameter, "type parameter " + parameter.text);
    if (types_.contains(parameter.text)) {
      taken.emplace(parameter.text, symbols_.symbols[types_.at(parameter.text).symbol].span);
    }
    if (!claim(taken, parameter)) continue;
    types_[parameter.text] = {arguments[i], symbol};
    bound.push_back(parameter.text);
  }
  const std::uint32_t role =
      add_role(arguments.empty() || is_generic_ ? name : generated_name(name), source.name.span);
  module_.objects.push_back({.name = std::move(name), .span = source.name.span, .role = role});
  facts_.push_back({.source = &source});
  define_variables(source, module_.objects.back());

  std::set<std::string> names;
  for (const Variable& variable : program_.roles[role].variables) names.insert(variable.name);
  taken.clear();
  for (const RoutineSource& method : source.methods) {
    claim(taken, method.name);
    define_method(method, names);
  }
  taken = {{"ENDS", {}}};
  for (const syntax::PropertySource& invariant : source.invariants) {
    claim(taken, invariant.name);
    define_invariant(invariant);
  }
  context_ = Context::Constant;
  for (const std::string& parameter : bound) types_.erase(parameter);
}

void SourceAnalyzer::define_variables(const ObjectSource& source, ObjectType& object) {
  Record state{.name = object.name, .span = object.span};
  std::vector<std::uint32_t> symbols;
  std::map<std::string, SourceSpan> taken;
  for (const syntax::Variable& one : source.variables) {
    Variable variable{.name = one.name.text, .span = one.name.span, .type = type(one.type)};
    symbols.push_back(declare(Symbol::Kind::Variable, one.name,
                              "shared " + spelled(one.type.span) + ' ' + one.name.text, object.role,
                              variable.type));
    if (claim(taken, one.name)) {
      role_names_[object.role].variables[one.name.text] = {size_of(state.fields), symbols.back()};
    }
    Frame frame;
    Scope scope{.frame = &frame};
    for (const Tree& first : one.first) {
      variable.first = typed(first, scope, variable.type, "the initial value");
    }
    state.fields.push_back({variable.name, variable.type});
    program_.roles[object.role].variables.push_back(std::move(variable));
  }
  object.state_record = size_of(program_.records);
  program_.records.push_back(std::move(state));
  field_symbols_.push_back(std::move(symbols));
}

Signature SourceAnalyzer::routine_signature(const RoutineSource& source) {
  Signature result{.name = source.name.text, .span = source.name.span};
  if (source.result) result.result = type(*source.result);
  for (const syntax::Parameter& parameter : source.parameters) {
    result.parameters.push_back({parameter.name.text, type(parameter.type)});
  }
  return result;
}

void SourceAnalyzer::add_parameters(const RoutineSource& source, const Signature& signature,
                                    Scope& scope) {
  std::map<std::string, SourceSpan> taken;
  if (context_ == Context::Procedure) {
    for (const Part& part : dapp().parts) taken.emplace(part.name, part.span);
  }
  for (std::size_t i = 0; i < source.parameters.size(); ++i) {
    const syntax::Parameter& parameter = source.parameters[i];
    claim(taken, parameter.name);
    add_slot(scope, parameter.name, signature.parameters[i].type);
    symbols_.symbols.back().description = spelled(parameter.type.span) + ' ' + parameter.name.text;
  }
}

void SourceAnalyzer::define_method(const RoutineSource& source, std::set<std::string>& names) {
  ObjectType& object = module_.objects.back();
  Role& role = program_.roles[object.role];
  Signature signature = routine_signature(source);
  facts_.back().symbols.push_back(
      declare(Symbol::Kind::Procedure, source.name, spelled(source.head)));
  test_names_.emplace(source.name.span, facts_.back().symbols.back());
  Transition transition{.name = distinct_name(names, signature.name),
                        .span = {source.head.source, source.head.begin, source.end.end},
                        .name_span = signature.span,
                        .trigger = TriggerForm::Input,
                        .event = size_of(role.inputs)};
  context_ = Context::Method;
  routine_ = {.signature = &signature, .output = size_of(role.outputs)};
  Scope scope{.frame = &transition.frame, .role = object.role};
  hidden_slot(scope, "caller", bytes_type());
  add_parameters(source, signature, scope);
  for (std::uint32_t i = 0; i < transition.frame.size(); ++i) transition.parameters.push_back(i);
  role.inputs.push_back(
      {.name = transition.name, .span = signature.span, .parameters = transition.frame});
  role.outputs.push_back(
      {.name = distinct_name(names, signature.name + "_result"), .span = signature.span});
  if (signature.result) role.outputs.back().parameters.push_back({"result", *signature.result});

  transition.body = local_block(source.body, scope, true);
  if (routine_.flow != nowhere) {
    transition.body.insert(transition.body.begin(),
                           slot_statement(StatementKind::Let, routine_.flow,
                                          number_term(0, signature.span), signature.span));
  }
  if (signature.result && can_complete(source.body)) report_missing_return(source);
  for_each_statement(transition.body, [&](const Statement& statement) {
    transition.durable |= statement.kind == StatementKind::Assign;
  });
  signature.reads_only = !transition.durable;
  routine_ = {};
  role.transitions.push_back(std::move(transition));
  object.methods.push_back(std::move(signature));
}

/// An invariant becomes a definition over the object's state record.
void SourceAnalyzer::define_invariant(const syntax::PropertySource& source) {
  const ObjectType& object = module_.objects.back();
  test_names_.emplace(source.name.span,
                      declare(Symbol::Kind::Property, source.name,
                              (source.is_lemma ? "LEMMA " : "INVARIANT ") + source.name.text));
  Definition result{.name = object.name + '_' + source.name.text,
                    .span = source.name.span,
                    .parameters_count = 1};
  context_ = Context::Invariant;
  Scope scope{.frame = &result.frame, .role = object.role};
  hidden_slot(scope, "state", record_type(object.state_record));
  result.value = typed(source.parts.front(), scope, boolean(), "an invariant");
  read_from_record(result.value, result.frame);
  const bool is_needed = is_for_proof_ || !source.is_lemma;
  facts_.back().invariants.push_back(is_needed ? add_definition(std::move(result)) : nowhere);
}

std::uint32_t SourceAnalyzer::method_named(std::uint32_t object, const Tree& call) {
  const std::vector<Signature>& methods = module_.objects[object].methods;
  const auto found = std::ranges::find(methods, call.text, &Signature::name);
  if (found != methods.end()) {
    const auto method = static_cast<std::uint32_t>(found - methods.begin());
    use(call.name_span, facts_[object].symbols[method]);
    return method;
  }
  const bool is_operation = call.text == "pull" || call.text == "push";
  diagnostics_
      .error("A0030", call.name_span,
             "'" + module_.objects[object].name + "' has no method '" + call.text + "'")
      .suggest(is_operation ? "pull() and push() take no arguments and no calling mode"
                            : nearest(call.text, [&] { return names_of(methods); }));
  return nowhere;
}

bool SourceAnalyzer::call_arguments(const Tree& call, std::size_t first, const Signature& signature,
                                    std::vector<Expr>& out, Scope& scope) {
  if (call.operands.size() - first != signature.parameters.size()) {
    diagnostics_
        .error("M0129", call.span,
               "expected " + counted(signature.parameters.size(), "value") + " for '" +
                   signature.name + "', found " + std::to_string(call.operands.size() - first))
        .relate(signature.span, "declared here");
    return false;
  }
  for (const Slot& parameter : signature.parameters) {
    out.push_back(typed(call.operands[first++], scope, parameter.type, "'" + parameter.name + "'"));
  }
  return true;
}

}  // namespace parley::ado::front
