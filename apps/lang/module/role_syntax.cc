// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "apps/lang/module/syntaxes.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreter.h"
#include "apps/lang/mommie/plan.h"
#include "apps/lang/mommie/played_roles.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

Result<EncodedInput> role_input(const mommie::Vocabulary& vocabulary,
                                const std::vector<mommie::Signature>& inputs,
                                const NamedArguments& input) {
  const auto found = std::ranges::find(inputs, input.name, &mommie::Signature::name);
  if (inputs.empty()) return Error{ErrorCode::BadSource, "the program takes no input"};
  if (found == inputs.end()) {
    std::vector<std::string> names;
    names.reserve(inputs.size());
    for (const mommie::Signature& each : inputs) names.push_back(each.name);
    return Error{ErrorCode::BadSource,
                 "expected an input: " + listed(names) + ", found '" + input.name + '\''};
  }
  if (input.arguments.size() != found->parameters.size()) {
    return Error{ErrorCode::BadSource, input.name + ": expected " +
                                           quantity(found->parameters.size(), "argument") +
                                           ", found " + std::to_string(input.arguments.size())};
  }
  mommie::Value::List values;
  for (const mommie::Slot& parameter : found->parameters) {
    const std::string& argument = input.arguments[values.size()];
    if (parameter.type.kind == mommie::TypeKind::Bytes) {
      values.push_back(mommie::Value::text(argument));
      continue;
    }
    Diagnostics faults;
    std::optional<mommie::Value> value =
        mommie::read_value(vocabulary, parameter.type, {"input", argument}, faults);
    if (!value) {
      return Error{ErrorCode::BadSource,
                   input.name + ": " + parameter.name + ": " + faults.sorted().front().message};
    }
    values.push_back(*std::move(value));
  }
  return EncodedInput{mommie::event_port(static_cast<std::uint32_t>(found - inputs.begin())),
                      mommie::encode_values(vocabulary.program, found->parameters, values)};
}

std::optional<NamedArguments> role_output(const mommie::Vocabulary& vocabulary,
                                          const std::vector<mommie::Signature>& outputs,
                                          PortId port, ByteView encoded) {
  for (std::uint32_t i = 0; i < outputs.size(); ++i) {
    if (mommie::event_port(i) != port) continue;
    const std::vector<mommie::Slot>& parameters = outputs[i].parameters;
    const auto values = mommie::decode_values(vocabulary.program, parameters, encoded);
    if (!values) return std::nullopt;
    NamedArguments output{outputs[i].name};
    for (const mommie::Value& value : *values) {
      const mommie::Type& type = parameters[output.arguments.size()].type;
      output.arguments.push_back(type.kind == mommie::TypeKind::Bytes
                                     ? std::string{text_of(value.bytes())}
                                     : mommie::words_of(vocabulary, type, value));
    }
    return output;
  }
  return std::nullopt;
}

class RoleSyntax final : public ProgramSyntax {
 public:
  RoleSyntax(mommie::Program program, const std::vector<RoleMembers>& players, PrincipalId self,
             std::vector<std::string> principals)
      : program_(std::move(program)),
        role_(mommie::PlayedRoles{program_, players, self}.combined()),
        principals_(std::move(principals)) {}

  Result<EncodedInput> parse_input(const std::string& text) const override {
    Diagnostics faults;
    const auto call = mommie::read_call(vocabulary(), role_.inputs, {"input", text}, faults);
    if (!call) return Error{ErrorCode::BadSource, faults.sorted().front().message};
    return EncodedInput{
        mommie::event_port(call->index),
        mommie::encode_values(program_, role_.inputs[call->index].parameters, call->values)};
  }
  Result<EncodedInput> encode_input(const NamedArguments& input) const override {
    return role_input(vocabulary(), role_.inputs, input);
  }
  std::string format_output(PortId port, ByteView value) const override {
    return mommie::words_of(vocabulary(), role_.outputs, port, value);
  }
  std::optional<NamedArguments> decode_output(PortId port, ByteView value) const override {
    return role_output(vocabulary(), role_.outputs, port, value);
  }
  std::size_t outputs_count() const override { return role_.outputs.size(); }

  TransitionsByNote transitions() const override {
    TransitionsByNote names;
    for (const mommie::Role& role : program_.roles) {
      for (const mommie::Transition& transition : role.transitions) {
        names.emplace(mommie::fired_note(program_, transition), transition.name);
      }
    }
    return names;
  }

  std::string describe_place(const UndefinedExpression& where) const override {
    if (where.transition >= role_.transitions.size()) return {};
    const mommie::Transition& transition = role_.transitions[where.transition];
    if (where.line == 0) {
      return transition.name + ", which starts at line " +
             std::to_string(transition.name_span.begin.line) + ',';
    }
    return transition.name + ", at line " + std::to_string(where.line) + ", column " +
           std::to_string(where.column) + ',';
  }

 private:
  mommie::Vocabulary vocabulary() const { return {program_, principals_}; }

  mommie::Program program_;
  mommie::Role role_;  ///< All roles that the node plays, combined.
  std::vector<std::string> principals_;
};

}  // namespace

std::unique_ptr<const ProgramSyntax> role_syntax(const ProgramFactory& program,
                                                 const ProgramEntry& entry, PrincipalId self,
                                                 const std::vector<std::string>& principals) {
  const SourceText source{
      entry.name,
      std::string{program.source().empty() ? program.declared_ports_source() : program.source()}};
  if (source.text.empty()) return nullptr;
  Diagnostics ignored;  // It was compiled before.
  mommie::CompiledSource compiled = mommie::compile(source, ignored);
  if (!compiled.ok) return nullptr;
  return std::make_unique<RoleSyntax>(std::move(compiled.analysis.program),
                                      program.roles(entry.program.config), self, principals);
}

}  // namespace parley
