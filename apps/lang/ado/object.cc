// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/object.h"

#include <algorithm>

#include "apps/lang/ado/compile.h"
#include "apps/lang/ado/meaning.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley::ado {
namespace {

constexpr std::string_view plugin_source_mark = "\n-- Compiled ADO: ";

/// Collects what one method returns. The front end lets a method do nothing else.
class MethodActions final : public Actions, private Pool {
 public:
  SharedBytes result{};
  bool is_undefined = false;

  void output(PortId /*port*/, SharedBytes arguments) override { result = std::move(arguments); }
  void mark_undefined() override { is_undefined = true; }

  const Pool& pool() const override { return *this; }
  void publish(NewStatement /*statement*/) override {}
  void start_timer(TimerId /*timer*/, Duration /*min*/, Duration /*max*/) override {}
  void stop_timer(TimerId /*timer*/) override {}
  std::uint64_t choose(std::uint64_t /*bound*/) override { return 0; }
  Bytes external(const char* /*function*/, ByteView /*arguments*/) override { return {}; }
  void forget(StatementType /*type*/, ByteView /*prefix*/, std::uint64_t /*below*/) override {}

 private:
  std::vector<Match> find(std::uint16_t /*index*/, ByteView /*key*/) const override { return {}; }
};

class RoleObject final : public Object {
 public:
  RoleObject(std::shared_ptr<const ObjectDefinition> definition,
             std::shared_ptr<const RoleObjectFactory> compiled, std::unique_ptr<Role> role)
      : definition_(std::move(definition)),
        compiled_(std::move(compiled)),
        role_(std::move(role)) {}

  Bytes apply(ByteView method) override {
    Reader in{method};
    const std::uint64_t tag = in.u64();
    const std::optional<std::uint32_t> index = codec().find(tag);
    if (!index) return malformed_call_result();
    if (*index == definition_->type().methods.size()) {
      return codec().decode_call(method) ? result_bytes(tag, {}, false) : malformed_call_result();
    }
    const auto number = static_cast<std::uint16_t>(*index);
    const Match call{.record = role_->decode_input(mommie::event_port(number), in.rest())};
    if (call.record == nullptr) return malformed_call_result();
    MethodActions actions;
    role_->fire(number, {&call, 1}, actions);
    return result_bytes(tag, actions.result, actions.is_undefined);
  }

  bool reads_only(ByteView method) const override {
    const std::optional<std::uint32_t> index = codec().find(Reader{method}.u64());
    return index && codec().signatures()[*index].reads_only;
  }

  void snapshot(Bytes& out) const override {
    StateWriter writer{out};
    writer.raw(definition_->snapshot_header());
    role_->encode(writer);
  }

  bool restore(ByteView snapshot) override {
    Reader in{snapshot};
    const ByteView header = definition_->snapshot_header();
    if (!equal(in.raw(header.size()), header)) return false;
    std::unique_ptr<Role> restored = definition_->create_role(compiled_.get());
    restored->restore(in);
    if (!in.finished()) return false;
    role_ = std::move(restored);
    return true;
  }

  bool import_snapshot(ByteView snapshot) override {
    const Result<Bytes> converted = definition_->convert(snapshot);
    return converted && restore(*converted);
  }

  std::unique_ptr<Object> clone() const override {
    return std::make_unique<RoleObject>(definition_, compiled_, role_->clone());
  }

  std::string describe_snapshot(ByteView snapshot) const override {
    return definition_->describe_snapshot(snapshot);
  }
  std::optional<Bytes> parse_method(std::string_view words) const override {
    return codec().parse_method(words);
  }
  std::string describe(ByteView result) const override { return codec().describe(result); }
  std::vector<std::string> examples() const override { return codec().examples(); }
  std::optional<ParsedCall> parse_client_call(std::span<const std::string_view> arguments,
                                              std::string_view caller) const override {
    return codec().parse_client_call(arguments, caller);
  }
  std::optional<std::string> value_for_client(ByteView result) const override {
    return codec().value_for_client(result);
  }
  std::string error_for_client(ByteView result) const override {
    return codec().error_for_client(result);
  }

 private:
  const CallCodec& codec() const { return definition_->codec(); }

  std::shared_ptr<const ObjectDefinition> definition_;
  std::shared_ptr<const RoleObjectFactory> compiled_;  ///< Keeps the code of `role_` loaded.
  std::unique_ptr<Role> role_;
};

/// Simulations and the conformance suite need a method that only reads.
std::vector<Signature> methods_with_a_read(std::vector<Signature> methods) {
  const bool needs_one = std::ranges::none_of(
      methods, [](const Signature& method) { return method.reads_only || method.name == "PING"; });
  if (needs_one) methods.push_back({.name = "PING", .reads_only = true});
  return methods;
}

std::uint64_t type_fingerprint(const mommie::Program& program, const mommie::Type& type) {
  return fingerprint(view_of(type_layout(program, type)));
}

/// The ADOs as they are declared, such as "DVec[T]".
std::vector<std::string> declared_objects(const TokenList& source) {
  const std::vector<Token>& tokens = source.tokens;
  std::vector<std::string> names;
  for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (tokens[i].text != "ADO" || tokens[i + 1].kind != TokenKind::Name) continue;
    std::string& name = names.emplace_back();
    for (++i; i < tokens.size() && !tokens[i].is("{"); ++i) name += tokens[i].text;
  }
  return names;
}

std::string without_spaces(std::string_view text) {
  std::string kept{text};
  std::erase(kept, ' ');
  return kept;
}

}  // namespace

Result<CompiledObject> compile_object(const SourceText& source, const std::string& name) {
  Diagnostics problems;
  const std::vector<std::string> declared = declared_objects(ado::tokenize(source, problems));
  CompiledSource compiled =
      compile(source, problems, {name.empty() && declared.size() == 1 ? declared[0] : name});
  if (compiled.ok && !compiled.instances.empty()) {
    const std::uint32_t object = compiled.instances.front();
    const std::uint64_t digest = code_digest(compiled.tokens, compiled.module.objects[object].name);
    return CompiledObject{std::make_shared<const Module>(std::move(compiled.module)), object,
                          digest};
  }
  if (declared.empty()) return Error{ErrorCode::Configuration, source.name + " declares no ADO"};
  std::string message = "expected " + listed(declared);
  if (!name.empty()) message += ", found '" + printable(name.substr(0, 80)) + '\'';
  for (const Diagnostic& problem : problems.sorted()) {
    if (problem.severity != Severity::Error || !name.contains('[')) continue;
    message.append(": ").append(problem.message);
    break;
  }
  return Error{ErrorCode::Configuration, std::move(message)};
}

mommie::Program program_of_object(const CompiledObject& compiled) {
  mommie::Program program = compiled.module->program;
  for (std::uint32_t i = 0; i < program.roles.size(); ++i) {
    mommie::Role& role = program.roles[i];
    if (i != compiled.type().role) role = {.name = role.name, .members = role.members};
  }
  return program;
}

ObjectDefinition::ObjectDefinition(CompiledObject compiled, mommie::Constants constants)
    : compiled_(std::move(compiled)),
      constants_(std::make_shared<const mommie::Constants>(std::move(constants))),
      codec_(compiled_.module, methods_with_a_read(type().methods)),
      planned_(std::make_shared<const mommie::PlannedProgram>(program_of_object(compiled_))) {
  Writer header{header_};
  header.varint(variables().size());
  for (const mommie::Variable& variable : variables()) {
    header.text(variable.name);
    header.u64(type_fingerprint(module().program, variable.type));
  }
  Fingerprint sum;
  sum.add(compiled_.code_digest);
  sum.add(constants_digest(module().program, {&type().role, 1}, *constants_));
  Bytes digest;
  Writer{digest}.u64(sum.value());
  identity_ = without_spaces(type().name) + '@' + to_hex(digest);
}

const std::vector<mommie::Variable>& ObjectDefinition::variables() const {
  return module().program.roles[type().role].variables;
}

std::unique_ptr<Role> ObjectDefinition::create_role(const RoleObjectFactory* compiled) const {
  if (compiled == nullptr) {
    return mommie::interpret(planned_, constants_, type().role, PrincipalId{});
  }
  const mommie::Program& program = module().program;
  std::map<std::string, ConfigValue, std::less<>> values;
  for (std::size_t i = 0; i < program.constants.size(); ++i) {
    const mommie::Constant& constant = program.constants[i];
    values.emplace(constant.name, mommie::config_value(program, constant.type, (*constants_)[i]));
  }
  return compiled->create_role(Config{std::move(values)});
}

Result<Bytes> ObjectDefinition::convert(ByteView snapshot) const {
  const mommie::Program& program = module().program;
  const auto refuse = [](std::string why) {
    return Error{ErrorCode::Configuration, std::move(why)};
  };
  Reader in{snapshot};
  std::vector<std::size_t> order;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string_view name = in.text();
    const std::uint64_t layout = in.u64();
    if (!in.ok()) break;
    const auto found = std::ranges::find(variables(), name, &mommie::Variable::name);
    const std::string has = "the state has the shared variable '" + printable(name.substr(0, 80));
    if (found == variables().end()) return refuse(has + "', which " + type().name + " lacks");
    if (layout != type_fingerprint(program, found->type)) {
      return refuse(has + "' with another type than " + mommie::type_text(program, found->type));
    }
    const auto position = static_cast<std::size_t>(found - variables().begin());
    if (std::ranges::contains(order, position)) in.fail();
    order.push_back(position);
  }
  Bytes initial;
  StateWriter initial_out{initial};
  create_role(nullptr)->encode(initial_out);
  Reader initial_in{initial};
  mommie::Value::List values;
  for (const mommie::Variable& variable : variables()) {
    values.push_back(mommie::decode(program, variable.type, initial_in));
  }
  for (const std::size_t i : order) values[i] = mommie::decode(program, variables()[i].type, in);
  if (!in.finished()) return refuse("the state is not that of an ADO");
  Bytes converted = header_;
  Writer out{converted};
  for (std::size_t i = 0; i < values.size(); ++i) {
    mommie::encode(program, variables()[i].type, values[i], out);
  }
  return converted;
}

std::string ObjectDefinition::describe_snapshot(ByteView snapshot) const {
  Reader in{snapshot};
  if (!equal(in.raw(header_.size()), header_)) in.fail();
  std::string text;
  for (const mommie::Variable& variable : variables()) {
    const mommie::Value value = mommie::decode(module().program, variable.type, in);
    if (!in.ok()) break;
    text.append(text.empty() ? "" : ", ").append(variable.name).append(" = ");
    text.append(codec_.describe_value(variable.type, value));
  }
  return in.finished() ? text : "not a state of " + type().name;
}

std::unique_ptr<Object> AdoFactory::create(const Config& /*config*/) const {
  return std::make_unique<RoleObject>(definition_, compiled_,
                                      definition_->create_role(compiled_.get()));
}

std::shared_ptr<const ObjectDefinition> define_with_defaults(const SourceText& source,
                                                             const std::string& name) {
  Result<CompiledObject> compiled = compile_object(source, name);
  if (!compiled) return nullptr;
  const mommie::Program& program = compiled->module->program;
  mommie::Constants values;
  for (const mommie::Constant& constant : program.constants) {
    values.push_back(mommie::default_value(program, constant, values));
  }
  return std::make_shared<const ObjectDefinition>(std::move(*compiled), std::move(values));
}

std::shared_ptr<const RoleObjectFactory> role_factory_of(const std::shared_ptr<void>& factory) {
  const auto object = std::static_pointer_cast<const ObjectFactory>(factory);
  if (object == nullptr || object->ado_source().empty()) return nullptr;
  return std::static_pointer_cast<const RoleObjectFactory>(object);
}

std::string plugin_source(const std::string& source, const std::string& name) {
  return source + std::string{plugin_source_mark} + name;
}

std::string name_in_plugin_source(std::string_view text) {
  const std::size_t mark = text.rfind(plugin_source_mark);
  if (mark == std::string_view::npos) return {};
  return std::string{text.substr(mark + plugin_source_mark.size())};
}

}  // namespace parley::ado
