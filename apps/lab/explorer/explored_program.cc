// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/explorer/explored_program.h"

#include <algorithm>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/plan.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/mommie/words.h"

namespace parley {
namespace {

using mommie::Expr;
using mommie::Op;
using mommie::Program;
using mommie::Value;

bool is_of_variables(const Program& program, const Expr& whole) {
  bool only = true;
  mommie::for_each_expression(whole, [&](const Expr& part) {
    switch (part.op) {
      case Op::Known:
      case Op::KnownSet:
      case Op::Published:
      case Op::PublishedSet:
      case Op::Happened:
      case Op::External:
        only = false;
        break;
      case Op::Definition:
      case Op::DefinitionOf: {
        const auto& definitions = part.role == mommie::nowhere
                                      ? program.definitions
                                      : program.roles[part.role].definitions;
        only &= is_of_variables(program, definitions[part.index].value);
        break;
      }
      default:
        break;
    }
  });
  return only;
}

/// What INVARIANTs see of the machines.
class SeenVariables final : public mommie::World {
 public:
  SeenVariables(const std::vector<const Value::List*>& all,
                const std::vector<mommie::PlayedRoles>& roles)
      : all_(all), roles_(roles) {}

  Value variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const override {
    const mommie::PlayedRoles::Part* part = roles_[who.value].part(role);
    const Value::List& own = *all_[who.value];
    if (part == nullptr || part->variables + index >= own.size()) return {};
    return own[part->variables + index];
  }
  // Whoever asks for the rest is left out.
  std::vector<mommie::Said> said(std::uint32_t /*record*/) const override { return {}; }
  bool happened(const Expr& /*event*/, PrincipalId /*who*/,
                const Value::List& /*values*/) const override {
    return false;
  }
  Value external(std::uint32_t /*role*/, std::uint32_t /*function*/,
                 const Value::List& /*arguments*/) override {
    return {};
  }
  std::uint64_t choose(std::uint64_t /*bound*/) override { return 0; }

 private:
  const std::vector<const Value::List*>& all_;
  const std::vector<mommie::PlayedRoles>& roles_;
};

}  // namespace

std::shared_ptr<const ExploredProgram> ExploredProgram::of(const Tables& tables,
                                                           InstanceId instance) {
  if (tables.deployment.program(instance) == nullptr) return nullptr;
  const PluginUse& use = tables.deployment.program(instance)->program;
  const SourceText source{use.name, std::string{tables.catalogue->program(use.name)->source()}};
  Diagnostics ignored;  // It was compiled before.
  mommie::CompiledSource compiled = mommie::compile(source, ignored);
  if (source.text.empty() || !compiled.ok) return nullptr;
  std::vector<std::string> principals;
  for (const PrincipalEntry& principal : tables.deployment.principals) {
    principals.push_back(principal.name);
  }
  return std::shared_ptr<const ExploredProgram>{new ExploredProgram{
      std::move(compiled.analysis.program), use.config, std::move(principals), tables.hash}};
}

ExploredProgram::ExploredProgram(Program program, const Config& constants,
                                 std::vector<std::string> principals, HashFunction hash)
    : program_(std::move(program)),
      constants_(mommie::constants_of(program_, constants)),
      principals_(std::move(principals)),
      hash_(hash) {
  for (std::uint32_t principal = 0; principal < principals_.size(); ++principal) {
    roles_.emplace_back(program_, constants_, PrincipalId{principal});
  }
  for (const mommie::Property& property : program_.properties) {
    if (property.kind == mommie::PropertyKind::Step) left_out_.push_back(property.name);
    if (property.kind != mommie::PropertyKind::Invariant) continue;
    if (is_of_variables(program_, property.parts.front())) {
      invariants_.push_back(&property);
    } else {
      left_out_.push_back(property.name);
    }
  }
}

std::optional<ObjectClient::Call> ExploredProgram::read_input(PrincipalId at,
                                                              const std::string& words,
                                                              Diagnostics& faults) const {
  const auto& inputs = role_of(at).inputs;
  const auto call = mommie::read_call({program_, principals_}, inputs, {"input", words}, faults);
  if (!call) return std::nullopt;
  return ObjectClient::Call{
      mommie::event_port(call->index),
      mommie::encode_values(program_, inputs[call->index].parameters, call->values)};
}

std::string ExploredProgram::input_in_words(PrincipalId at, const ObjectClient::Call& input) const {
  const mommie::Signature& declared = role_of(at).inputs[input.port.value];
  const auto values = mommie::decode_values(program_, declared.parameters, input.value);
  return values ? mommie::words_of({program_, principals_}, declared, *values) : declared.name;
}

std::string ExploredProgram::statement_in_words(StatementType type, ByteView record) const {
  for (std::uint32_t i = 0; i < program_.records.size(); ++i) {
    if (mommie::statement_type(i) != type) continue;
    const mommie::Type of{.kind = mommie::TypeKind::Record, .index = i};
    Reader in{record};
    const Value value = mommie::decode(program_, of, in);
    return in.finished() ? mommie::words_of({program_, principals_}, of, value)
                         : program_.records[i].name;
  }
  return "a statement of an unknown type";
}

/// A role's machine writes its variables first.
ExploredProgram::Variables ExploredProgram::variables_of(PrincipalId at,
                                                         const Machine& machine) const {
  Bytes bytes;
  StateWriter out{bytes};
  machine.encode(out);
  Reader in{bytes};
  Variables values;
  for (const mommie::Variable& variable : role_of(at).variables) {
    values.push_back(mommie::decode(program_, variable.type, in));
  }
  PARLEY_ASSERT(in.ok());
  return values;
}

std::optional<Violation> ExploredProgram::judge(
    const std::vector<const Variables*>& variables) const {
  SeenVariables world{variables, roles_};
  mommie::Evaluator evaluator{program_, constants_, &world, hash_};
  std::optional<Violation> violation;
  for (const mommie::Property* invariant : invariants_) {
    evaluator.enter(invariant->frame);
    const bool holds = evaluator.holds(invariant->parts.front());
    const bool undefined = evaluator.take_undefined();
    if (holds && !undefined) continue;
    std::string message = "line " + std::to_string(invariant->span.begin.line) + " of " +
                          program_.name + (undefined ? " is undefined" : " does not hold");
    if (violation) {
      violation->message += "; also violated: " + invariant->name + " (" + message + ")";
    } else {
      violation = Violation{invariant->name, std::move(message)};
    }
  }
  return violation;
}

}  // namespace parley
