// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/invented_inputs.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <utility>

#include "apps/lab/conformance/invented_argument.h"
#include "apps/lab/hierarchy/workload.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/properties/checks/of_protocols.h"

namespace parley {
namespace {

using mommie::TypeKind;
using mommie::Value;

constexpr std::int64_t number_max = 9;

bool has_principals(const mommie::Program& program, const mommie::Type& type) {
  const auto in_type = [&](const mommie::Type& part) { return has_principals(program, part); };
  if (type.kind != TypeKind::Record) {
    // A digest counts too: its value is unknown here, and a record may contain its own digest.
    return type.kind == TypeKind::Principal || type.kind == TypeKind::Digest ||
           std::any_of(type.arguments.begin(), type.arguments.end(), in_type);
  }
  const std::vector<mommie::Slot>& fields = program.records[type.index].fields;
  return std::any_of(fields.begin(), fields.end(),
                     [&](const mommie::Slot& field) { return in_type(field.type); });
}

/// Whether the expression has a value without the constants and the state of a TEST.
bool is_closed(const mommie::Expr& whole) {
  using mommie::Op;
  constexpr std::array open = {Op::Constant,   Op::Definition, Op::DefinitionOf,
                               Op::VariableOf, Op::Published,  Op::PublishedSet,
                               Op::Faulty,     Op::Happened,   Op::DigestOf};
  bool closed = true;
  mommie::for_each_expression(whole, [&](const mommie::Expr& part) {
    closed = closed && std::find(open.begin(), open.end(), part.op) == open.end();
  });
  return closed;
}

class Inventor {
 public:
  Inventor(const mommie::Program& program, const PrincipalSet& principals, Prng& prng)
      : program_(program), principals_(principals.members()), prng_(prng) {}

  Value value(const mommie::Type& type) {
    const Value::List listed = listed_values(type);
    if (!listed.empty() && prng_.below(2) == 0) return listed[prng_.below(listed.size())];
    switch (type.kind) {
      case TypeKind::Bool:
        return Value::boolean(prng_.below(2) == 1);
      case TypeKind::Int:
        return Value{prng_.between(std::max(type.low, std::min(type.high, -number_max)),
                                   std::max(type.low, std::min(type.high, number_max)))};
      case TypeKind::Bytes:
        return Value::text('v' + std::to_string(prng_.below(number_max)));
      case TypeKind::Principal:
        return Value::principal(principals_[prng_.below(principals_.size())]);
      case TypeKind::Enum:
        return Value{static_cast<std::int64_t>(
            prng_.below(program_.enumerations[type.index].members.size()))};
      case TypeKind::Record:
        return Value{values(program_.records[type.index].fields)};
      case TypeKind::Set:
        return Value::set({value(type.arguments[0]), value(type.arguments[0])});
      case TypeKind::Seq:
      case TypeKind::Option:
        return Value{Value::List{value(type.arguments[0])}};
      case TypeKind::Digest:
        return mommie::digest_value(Digest{{static_cast<std::uint8_t>(prng_.below(number_max))}});
      case TypeKind::Map:
      case TypeKind::Unknown:
        break;
    }
    return mommie::least_value(program_, type);
  }
  Value::List values(const std::vector<mommie::Slot>& slots) {
    Value::List list;
    for (const mommie::Slot& slot : slots) list.push_back(value(slot.type));
    return list;
  }

 private:
  /// The values that the program's TESTs list for the type. Its properties often name them. A
  /// TEST's principals are not those of the deployment.
  Value::List listed_values(const mommie::Type& type) const {
    Value::List listed;
    for (const mommie::Test& test : program_.tests) {
      for (const mommie::Test::Domain& domain : test.domains) {
        if (domain.type != type || has_principals(program_, type) || !is_closed(domain.values))
          continue;
        const Value values = mommie::Evaluator{program_, {}}.evaluate_alone(domain.values);
        std::copy_if(values.list().begin(), values.list().end(), std::back_inserter(listed),
                     [&](const Value& one) { return !mommie::clamped(type, one); });
      }
    }
    return listed;
  }

  const mommie::Program& program_;
  std::vector<PrincipalId> principals_;
  Prng& prng_;
};

bool is_fed(const std::vector<Feed>& feeds, PrincipalId node, PortId port) {
  return std::any_of(feeds.begin(), feeds.end(), [&](const Feed& feed) {
    return feed.input == port && feed.nodes.contains(node);
  });
}

Bytes invented_arguments(const ProtocolMethod& method, const PrincipalSet& components, Prng& prng) {
  Bytes arguments;
  Writer out{arguments};
  for (const std::string_view type : method.parameters) {
    if (type == "address") {
      const std::vector<PrincipalId> all = components.members();
      out.varint(all[prng.below(all.size())].value);
    } else {
      write_invented_argument(type, prng, out);
    }
  }
  return arguments;
}

std::vector<bool> with_workload(const MethodPorts& ports, const checks::ProtocolChecks& all) {
  std::vector<bool> given;
  for (const MethodPort& port : ports) {
    const auto& checks = all[port.protocol];
    given.push_back(checks != nullptr && ProtocolWorkload::gives(*checks, port.method));
  }
  return given;
}

}  // namespace

InventedInputs::InventedInputs(const Tables& tables) {
  for (std::size_t i = 0; i < tables.deployment.programs.size(); ++i) {
    const std::string& name = tables.deployment.programs[i].program.name;
    const ProgramFactory& factory = *tables.catalogue->program(name);
    const InstanceId instance = tables.deployment.programs[i].instance;
    if (const Protocols protocols = factory.protocols(); !protocols.empty()) {
      const MethodPorts inputs = AgentPorts{protocols}.inputs;
      spoken_.push_back({tables.instance(instance), inputs,
                         with_workload(inputs, checks::of_protocols(protocols, factory.source())),
                         tables.feeds_into(instance)});
      continue;
    }
    const SourceText source{
        name,
        std::string{factory.source().empty() ? factory.declared_ports_source() : factory.source()}};
    Diagnostics ignored;  // It was compiled before.
    mommie::CompiledSource compiled = mommie::compile(source, ignored);
    if (!compiled.ok) continue;
    played_.push_back(
        {tables.instance(instance),
         std::make_unique<const mommie::Program>(std::move(compiled.analysis.program)),
         tables.feeds_into(instance)});
    Played& played = played_.back();
    const std::vector<RoleMembers> roles =
        factory.roles(tables.deployment.programs[i].program.config);
    for (const PrincipalId node : played.route->hosts.members()) {
      played.players.try_emplace(node, *played.program, roles, node);
    }
  }
}

std::vector<ProgramInput> InventedInputs::draw(Prng& prng, std::uint32_t times) const {
  std::vector<ProgramInput> inputs;
  for (const auto& [route, program, feeds, players] : played_) {
    Inventor inventor{*program, route->hosts, prng};
    for (std::uint32_t number = 0; number < program->roles.size(); ++number) {
      const mommie::Role& role = program->roles[number];
      for (const auto& [node, played] : players) {
        const mommie::PlayedRoles::Part* part = played.part(number);
        for (std::uint32_t input = 0; part != nullptr && input < role.inputs.size(); ++input) {
          const auto port = static_cast<std::uint16_t>(part->inputs + input);
          if (is_fed(feeds, node, PortId{port})) continue;
          const auto& parameters = role.inputs[input].parameters;
          for (std::uint32_t time = 0; time < times; ++time) {
            const Bytes arguments =
                mommie::encode_values(*program, parameters, inventor.values(parameters));
            inputs.push_back({node, route->id, PortId{port}, SharedBytes{arguments}});
          }
        }
      }
    }
  }
  const std::vector<ProgramInput> said = draw_callbacks(prng, times);
  inputs.insert(inputs.end(), said.begin(), said.end());
  return inputs;
}

std::vector<ProgramInput> InventedInputs::draw_callbacks(Prng& prng, std::uint32_t times) const {
  std::vector<ProgramInput> inputs;
  for (const auto& [route, ports, has_workload, feeds] : spoken_) {
    for (const PrincipalId node : route->hosts.members()) {
      for (std::uint16_t port = 0; port < ports.size(); ++port) {
        if (ports[port].each || has_workload[port] || is_fed(feeds, node, PortId{port})) continue;
        for (std::uint32_t time = 0; time < times; ++time) {
          const Bytes arguments = invented_arguments(*ports[port].declared, route->hosts, prng);
          inputs.push_back({node, route->id, PortId{port}, SharedBytes{arguments}});
        }
      }
    }
  }
  return inputs;
}

}  // namespace parley
