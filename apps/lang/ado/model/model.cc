// SPDX-License-Identifier: Apache-2.0
//
// The state of the model, and its properties.
#include "apps/lang/ado/model/model.h"

#include <algorithm>

#include "apps/lang/ado/model/model_builder.h"
#include "apps/lang/mommie/tla/tla.h"

namespace parley::ado {
namespace model {
namespace {

/// Each site has at most six outcomes and a crash, and the checker numbers transitions with 16
/// bits. The code that checks REFINES grows with the square of the number of clients.
constexpr std::size_t sites_max = 2'000;
constexpr std::size_t clients_max = 16;

/// Joins the words of the text with underscores.
std::string identifier(std::string_view text) {
  std::string name;
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
      name += c;
    } else if (!name.empty() && name.back() != '_') {
      name += '_';
    }
  }
  if (name.ends_with('_')) name.pop_back();
  return name.empty() || name.front() <= '9' ? 'x' + name : name;
}

std::string module_name(const Module& module, const Test& test) {
  return identifier(module.dapps[test.dapp].name + ' ' + test.name);
}

template <class Named>
std::string unused_name(const std::vector<Named>& taken, std::string_view text) {
  const std::string stem = identifier(text);
  std::string name = stem;
  for (std::size_t number = taken.size(); std::ranges::count(taken, name, &Named::name) > 0;
       ++number) {
    name = stem;
    name.append("_").append(std::to_string(number));
  }
  return name;
}

void substitute(Expr& expression, const std::function<Expr(const Expr&)>& for_variable) {
  for (Expr& operand : expression.operands) substitute(operand, for_variable);
  for (mommie::Binding& binding : expression.binders) {
    for (Expr& value : binding.value) substitute(value, for_variable);
  }
  if (expression.op != Op::Variable) return;
  const SourceSpan span = expression.span;
  expression = for_variable(expression);
  expression.span = span;
}

}  // namespace

Builder::Builder(const Module& module, std::size_t test, bool has_remarks)
    : module_(module),
      test_(module.tests[test]),
      dapp_(module.dapps[test_.dapp]),
      has_remarks_(has_remarks) {
  const mommie::Program& source = module.program;
  model_.program = {.name = module_name(module, test_),
                    .constants = source.constants,
                    .assumptions = source.assumptions,
                    .enumerations = source.enumerations,
                    .records = source.records,
                    .definitions = source.definitions,
                    .roles = {{.name = "State", .span = dapp_.span}},
                    .tests = {{.name = test_.name,
                               .span = test_.span,
                               .principals = {"model"},
                               .constants = source.tests[test].constants,
                               .frame = source.tests[test].frame}}};
  for (const ObjectType& type : module.objects) {
    model_.program.records[type.state_record].name = type.name;  // As counterexamples print it.
  }
  for (const Test::Client& client : test_.clients) {
    for (const Test::Call& call : client.calls) {
      if (routines_.contains(call.procedure)) continue;
      const Procedure& procedure = dapp_.procedures[call.procedure];
      routines_.emplace(call.procedure,
                        Routine{&procedure, Flow{source.roles[procedure.role], procedure}});
    }
  }
}

std::size_t Builder::sites_count() const {
  std::size_t count = 0;
  for (const std::uint32_t length : test_.list_lengths) count += length;
  for (const Test::Client& client : test_.clients) {
    Indices called;
    for (const Test::Call& call : client.calls) {
      if (!called.insert(call.procedure).second) continue;
      for (const Step& step : dapp_.procedures[call.procedure].steps) {
        count += is_local(step) ? 1 : test_.list_lengths[step.part];
      }
    }
  }
  return count;
}

Model Builder::build() {
  const Expr member = literal({TypeKind::Principal}, 0);
  member_ = constant("Model", member);
  model_.program.roles.front().members =
      constant("Models", operation(Op::Set, set_of(member.type), {member}));
  phase_type_ = enumeration("Phase", {"closed", "open", "contested", "overtaken"});
  declare_positions();
  for (auto& [number, routine] : routines_) declare_locals(routine);
  for (std::uint32_t part = 0; part < dapp_.parts.size(); ++part) {
    for (std::uint32_t i = 0; i < test_.list_lengths[part]; ++i) declare_object(part, i);
  }
  for (const Test::Client& client : test_.clients) declare_client(client);
  failures_ = variable("failures", integer(0));
  model_.failures_variable = failures_.index;
  crashes_ = variable("crashes", integer(0));
  if (dapp_.refines != nowhere) declare_linearizations();

  for (const ClientState& client : clients_) add_client(client);
  for (const ObjectState& object : objects_) {
    for (const std::uint32_t method : object.late_methods) add_late_call(object, method);
    if (!object.branches.empty()) add_late_branch(object);
    if (object.deposed) add_deposed_leader(object);
  }
  add_properties();
  model_.expected = test_.expected;
  return std::move(model_);
}

Expr Builder::variable(const std::string& name, Expr first) {
  std::vector<mommie::Variable>& all = model_.program.roles.front().variables;
  const Expr reference{.op = Op::Variable,
                       .type = first.type,
                       .index = static_cast<std::uint32_t>(all.size()),
                       .role = 0};
  all.push_back({.name = unused_name(all, name), .type = first.type, .first = std::move(first)});
  return reference;
}

Expr Builder::constant(const std::string& name, Expr value) {
  std::vector<mommie::Constant>& all = model_.program.constants;
  const Expr reference{
      .op = Op::Constant, .type = value.type, .index = static_cast<std::uint32_t>(all.size())};
  all.push_back({.name = unused_name(all, name), .type = value.type});
  model_.program.tests.front().constants.push_back({reference.index, std::move(value)});
  return reference;
}

Type Builder::enumeration(const std::string& name, std::vector<std::string> members) {
  std::vector<mommie::Enumeration>& all = model_.program.enumerations;
  all.push_back({name, std::move(members)});
  return {TypeKind::Enum, static_cast<std::uint32_t>(all.size() - 1)};
}

/// Of the place where a client crashed, only the labels matter.
void Builder::declare_positions() {
  const Type type = enumeration("Position", {});
  label_positions_.resize(dapp_.labels.size());
  const auto add = [&](std::string name, Model::Position position, const Indices& labels) {
    Expr value = literal(type, static_cast<std::int64_t>(model_.positions.size()));
    model_.program.enumerations[type.index].members.push_back(std::move(name));
    model_.positions.push_back(std::move(position));
    for (const std::uint32_t label : labels) label_positions_[label].push_back(value);
    return value;
  };
  idle_ = add("idle", {}, {});
  std::map<Indices, Expr> crashed;
  for (auto& [number, routine] : routines_) {
    const Procedure& procedure = *routine.procedure;
    for (const std::uint32_t index : routine.flow.stops()) {
      const Step& step = procedure.steps[index];
      const Indices labels{step.labels.begin(), step.labels.end()};
      routine.positions[index] =
          add(procedure.signature.name + ' ' + std::to_string(index + 1),
              {is_local(step) ? "continues" : step.text, step.span, !is_local(step)}, labels);
      if (test_.crashes == 0) continue;
      if (!crashed.contains(labels)) {
        std::string name = "crashed";
        for (const std::uint32_t label : labels) name.append(" in ").append(dapp_.labels[label]);
        crashed_positions_.push_back(crashed[labels] = add(name, {}, labels));
      }
      routine.crashed[index] = crashed[labels];
    }
  }
}

void Builder::declare_locals(Routine& routine) {
  const mommie::Role& role = module_.program.roles[routine.procedure->role];
  Indices kept;
  for (const auto& [step, position] : routine.positions)
    kept.merge(Indices{routine.flow.live(step)});
  mommie::Frame fields;
  for (const std::uint32_t index : kept) {
    routine.kept.push_back(index);
    fields.push_back({role.variables[index].name, role.variables[index].type});
  }
  for (const auto& [step, position] : routine.positions) {
    routine.first_request_field[step] = fields.size();
    for (const mommie::Slot& value : role.outputs[Procedure::first_step_output + step].parameters) {
      fields.push_back({"step" + std::to_string(step + 1) + '_' + value.name, value.type});
    }
  }
  routine.locals_type = records_.declare("Locals", fields);
}

void Builder::declare_object(std::uint32_t part, std::uint32_t index) {
  const Part& source = dapp_.parts[part];
  const ObjectType& type = module_.objects[source.object];
  const std::string name = source.name + (source.is_list ? '[' + std::to_string(index) + ']' : "");
  ObjectState object{name, part, index, &type,
                     variable(name, initial_state(records_, module_, type))};
  model_.objects.push_back({name, object.committed.index});

  bool is_pulled = false;
  for (const auto& [number, routine] : routines_) {
    for (const Step& step : routine.procedure->steps) {
      if (is_local(step) || step.part != part) continue;
      const bool is_call = step.kind <= StepKind::AtMostOnce;
      is_pulled |= !is_call;
      const bool may_fail = test_.failures > 0 && step.kind != StepKind::ExactlyOnce;
      if (is_call && (may_fail || test_.crashes > 0) && !type.methods[step.method].reads_only) {
        object.late_methods.insert(step.method);
      }
    }
  }
  const Type number{TypeKind::Int};
  mommie::Frame call{{"method", number}, {"caller", {TypeKind::Bytes}}};
  for (const Signature& method : type.methods) {
    for (const mommie::Slot& parameter : method.parameters) {
      call.push_back({method.name + '_' + parameter.name, parameter.type});
    }
  }
  object.call_type = index > 0 ? objects_.back().call_type : records_.declare("Call", call);
  const bool may_be_deposed = is_pulled && test_.failures > 0;
  if (!object.late_methods.empty() || may_be_deposed) {
    const Type late = records_.declare("Late", {{"call", object.call_type}, {"copy", number}});
    if (!object.late_methods.empty())
      object.late = variable(name + " late", records_.least(set_of(late)));
    if (may_be_deposed) {
      const mommie::Frame fields{
          {"exists", {TypeKind::Bool}}, {"tip", object.committed.type}, {"calls", set_of(late)}};
      object.deposed =
          variable(name + " deposed", records_.least(records_.declare("Deposed", fields)));
    }
  }
  if (is_pulled) {
    const Type& state = object.committed.type;
    object.doubtful = variable(name + " doubtful", records_.least(set_of(seq_of(state))));
    const Type branch = records_.declare("Branch", {{"phase", phase_type_},
                                                    {"values", seq_of(state)},
                                                    {"inherited", number},
                                                    {"tip", state},
                                                    {"last", object.call_type},
                                                    {"prior", state}});
    for (const Test::Client& client : test_.clients) {
      object.branches.push_back(variable(name + " branch " + client.name, records_.least(branch)));
    }
  }
  objects_.push_back(std::move(object));
}

void Builder::declare_client(const Test::Client& source) {
  ClientState client{source.name, clients_.size(), variable(source.name + " at", idle_),
                     variable(source.name + " completed", integer(0))};
  model_.clients.push_back({source.name, client.position.index});
  for (const auto& [number, routine] : routines_) {
    const Signature& signature = routine.procedure->signature;
    const std::string name = source.name + ' ' + signature.name;
    Usage usage{&routine};
    for (std::size_t i = 0; i < source.calls.size(); ++i) {
      if (source.calls[i].procedure == number) usage.calls.push_back(integer(i));
    }
    if (usage.calls.empty()) continue;
    for (std::size_t i = 0; i < signature.parameters.size(); ++i) {
      const mommie::Slot& parameter = signature.parameters[i];
      Expr by_call = operation(Op::Seq, seq_of(parameter.type), {});
      by_call.span = source.calls.front().span;
      by_call.span.end = source.calls.back().span.end;
      for (const Test::Call& call : source.calls) {
        by_call.operands.push_back(call.procedure == number ? call.arguments[i]
                                                            : records_.least(parameter.type));
      }
      usage.arguments.push_back(
          element(constant(name + ' ' + parameter.name, std::move(by_call)), client.completed));
    }
    usage.locals = variable(name, records_.least(routine.locals_type));
    client.usages.push_back(std::move(usage));
  }
  clients_.push_back(std::move(client));
}

/// The same expression for a property, which is outside of the role.
Expr Builder::observed(Expr expression) const {
  substitute(expression, [&](const Expr& own) {
    return Expr{.op = Op::VariableOf,
                .type = own.type,
                .index = own.index,
                .role = 0,
                .operands = {member_}};
  });
  return expression;
}

Expr Builder::clients_at(const Exprs& positions) const {
  const Expr none = operation(Op::Set, set_of({TypeKind::Bytes}), {});
  std::optional<Expr> all;
  for (const ClientState& client : clients_) {
    Expr one = conditional(one_of(client.position, positions),
                           operation(Op::Set, none.type, {bytes(client.name)}), none);
    all = all ? operation(Op::Union, none.type, {*all, one}) : one;
  }
  return all.value_or(none);
}

/// An expression for each variable of DApp::view_role.
Exprs Builder::view() const {
  Exprs all;
  for (std::uint32_t part = 0; part < dapp_.parts.size(); ++part) {
    Exprs states;
    for (const ObjectState& object : objects_) {
      if (object.part == part) states.push_back(object.committed);
    }
    const Type& type = module_.program.roles[dapp_.view_role].variables[part].type;
    all.push_back(dapp_.parts[part].is_list ? operation(Op::Seq, type, states) : states.front());
  }
  for (const Exprs& positions : label_positions_) all.push_back(clients_at(positions));
  all.push_back(clients_at({idle_}));
  return all;
}

void Builder::add_properties() {
  const Exprs seen = view();
  for (const Property& property : dapp_.properties) {
    mommie::Definition definition =
        module_.program.roles[dapp_.view_role].definitions[property.definition];
    substitute(definition.value, [&](const Expr& one) { return observed(seen[one.index]); });
    model_.program.properties.push_back({.kind = property.kind,
                                         .name = property.name,
                                         .span = property.span,
                                         .parts = {std::move(definition.value)},
                                         .frame = std::move(definition.frame)});
  }
  if (dapp_.refines != nowhere) {
    model_.program.properties.push_back({.name = std::string{refines_property},
                                         .span = dapp_.refines_span,
                                         .parts = {observed(negation(is_empty(linearizations_)))}});
  }
  Exprs finished;
  for (const ClientState& client : clients_) {
    const Expr count = integer(test_.clients[client.number].calls.size());
    finished.push_back(
        any_of({equal(client.completed, count), one_of(client.position, crashed_positions_)}));
  }
  model_.ends = {.name = std::string{ends_property},
                 .span = test_.span,
                 .parts = {observed(all_of(std::move(finished)))}};
}

void Builder::add_transition(Model::Action action, Exprs guards,
                             const std::function<void(Code&)>& body) {
  mommie::Transition transition{.name = unused_name(model_.program.roles.front().transitions,
                                                    action.member + ' ' + action.title),
                                .span = action.span,
                                .name_span = action.span,
                                .trigger = mommie::TriggerForm::Free,
                                .guards = std::move(guards)};
  Code code{records_, transition};
  body(code);
  model_.program.roles.front().transitions.push_back(std::move(transition));
  model_.actions.push_back(std::move(action));
}

void Builder::remark(Code& code, Model::Remark::Kind kind, std::string text, Exprs values) {
  if (!has_remarks_) return;
  mommie::Signature output{.name = "remark"};
  for (const Expr& value : values) output.parameters.push_back({"value", value.type});
  model_.program.roles.front().outputs.push_back(std::move(output));
  code.output(static_cast<std::uint32_t>(model_.remarks.size()), std::move(values));
  model_.remarks.push_back({kind, std::move(text)});
}

/// Such as "insert({}, {})".
std::string Builder::call_pattern(const Signature& signature) {
  std::string text = signature.name + '(';
  for (std::size_t i = 0; i < signature.parameters.size(); ++i) text += i == 0 ? "{}" : ", {}";
  return text + ')';
}

}  // namespace model

std::optional<Model> build_model(const Module& module, std::size_t test, bool has_remarks,
                                 Diagnostics& diagnostics) {
  const Test& source = module.tests[test];
  const auto refuse = [&](const std::string& reason, std::string remedy) {
    diagnostics.error("M0204", source.span, "test '" + source.name + "' " + reason)
        .suggest(std::move(remedy));
    return std::nullopt;
  };
  if (source.clients.size() > model::clients_max) {
    return refuse("has " + std::to_string(source.clients.size()) + " clients, and the limit is " +
                      std::to_string(model::clients_max),
                  "two or three clients reveal most mistakes");
  }
  model::Builder builder{module, test, has_remarks};
  if (builder.sites_count() > model::sites_max) {
    return refuse("has " + std::to_string(builder.sites_count()) +
                      " combinations of a client, a step and an object, and the limit is " +
                      std::to_string(model::sites_max),
                  "use fewer clients or shorter lists of objects");
  }
  return builder.build();
}

std::vector<tla::File> to_tla(const Module& module, std::size_t test, std::string_view source,
                              Diagnostics& diagnostics) {
  std::optional<Model> built = build_model(module, test, false, diagnostics);
  if (!built) return {};
  std::string note =
      "\\* ENDS is left out: TLA+ cannot say that from every state some behaviour finishes.\n";
  for (const std::string& name : module.tests[test].expected) {
    note.append("\\* The TEST expects a violation of ").append(name).append(".\n");
  }
  // The names of two tests can give the same identifier, and their files must differ.
  const auto is_namesake = [&](const Test& other) {
    return model::module_name(module, other) == built->program.name;
  };
  if (std::ranges::count_if(module.tests, is_namesake) > 1) {
    built->program.name += '_' + std::to_string(test + 1);
  }
  built->program.tests.front().name = "MC";
  std::vector<tla::File> files = mommie::to_tla(built->program, source);
  files.front().text.insert(files.front().text.find("\nEXTENDS") + 1, note);
  return files;
}

}  // namespace parley::ado
