// SPDX-License-Identifier: Apache-2.0
//
// The module of a program, from top to bottom.
#include "apps/lang/mommie/tla/tla.h"

#include <algorithm>

#include "apps/lang/mommie/tla/tla_operators.h"
#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

bool looks_at_world(const Expr& expression, const std::vector<bool>& definitions) {
  bool found = false;
  for_each_expression(expression, [&](const Expr& part) {
    switch (part.op) {
      case Op::VariableOf:
      case Op::DefinitionOf:
      case Op::Published:
      case Op::PublishedSet:
      case Op::Faulty:
      case Op::Happened:
        found = true;
        break;
      case Op::Definition:
        found |= part.role == nowhere && definitions[part.index];
        break;
      default:
        break;
    }
  });
  return found;
}

bool looks_at_node(const Expr& expression, const std::vector<bool>& definitions) {
  bool found = false;
  for_each_expression(expression, [&](const Expr& part) {
    switch (part.op) {
      case Op::Me:
      case Op::Variable:
      case Op::Known:
      case Op::KnownSet:
        found = true;
        break;
      case Op::Definition:
        found |= part.role != nowhere && definitions[part.index];
        break;
      default:
        break;
    }
  });
  return found;
}

/// Collects the universal quantifiers whose falsehood makes the whole condition false.
void collect_asserted(const Expr& condition, std::set<const Expr*>& found) {
  if (condition.op == Op::ForAll) found.insert(&condition);
  if (condition.op == Op::And) collect_asserted(condition.operands.front(), found);
  if (condition.op == Op::And || condition.op == Op::Implies || condition.op == Op::ForAll ||
      condition.op == Op::Let) {
    collect_asserted(condition.operands.back(), found);
  }
}

}  // namespace

TlaWriter::TlaWriter(const Program& program, std::string_view source, const TlaWay* way)
    : program_(program), source_(tla_comment(source)), way_(way), names_(program), needs_(program) {
  for (const Property& property : program.properties) {
    if (property.kind != PropertyKind::Invariant && property.kind != PropertyKind::Step) continue;
    collect_asserted(property.parts[0], asserted_);
  }
  for (const Role& role : program.roles) {
    std::vector<bool>& reads = reads_node_.emplace_back(role.definitions.size());
    for (std::size_t i = 0; i < role.definitions.size(); ++i) {
      reads[i] = looks_at_node(role.definitions[i].value, reads);
    }
  }
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    if (!program.roles[i].variables.empty()) state_.push_back(names_.roles[i].variable);
  }
  state_.emplace_back("pool");
  if (needs_.known) state_.emplace_back("known");
  state_.emplace_back("fired");
  if (needs_.timers) state_.emplace_back("timers");
  if (needs_.events) state_.emplace_back("happened");
  if (needs_.events || needs_.timers) state_.emplace_back("counts");
  if (needs_.crashes) state_.emplace_back("lives");
  if (needs_.lies) state_.emplace_back("byzantine");
  if (needs_.stops) state_.emplace_back("stopping");
  if (needs_.forgets) state_.emplace_back("forgotten");
  if (!needs_.shape.sites.empty()) state_.emplace_back("publications");
  if (needs_.auditors) state_.emplace_back("audited");
}

std::string TlaWriter::place_of(const SourceSpan& span) const {
  return tla_comment(file_of(program_, span, source_)) + ':' + std::to_string(span.begin.line);
}

Term TlaWriter::members(std::uint32_t role) {
  return alone(program_.roles[role].members);
}

std::string TlaWriter::defined(const std::string& head, const Term& value) const {
  return (head + " ==" + (Layout::line() + value.layout.aligned()).indented())
             .grouped()
             .text(columns) +
         "\n";
}

std::string TlaWriter::constants() {
  std::vector<std::pair<std::string, std::string>> list;
  for (std::size_t i = 0; i < program_.constants.size(); ++i) {
    list.emplace_back(names_.constants[i], type_text(program_, program_.constants[i].type));
  }
  for (std::size_t role = 0; role < program_.roles.size(); ++role) {
    const auto& functions = program_.roles[role].functions;
    for (std::size_t i = 0; i < functions.size(); ++i) {
      if (functions[i].result.kind != TypeKind::Bytes) {
        list.emplace_back(names_.roles[role].functions[i], "EXTERNAL: the possible results");
        continue;
      }
      std::string places;
      for (std::size_t j = 0; j < functions[i].parameters.size(); ++j) {
        places += places.empty() ? "(_" : ", _";
      }
      list.emplace_back(names_.roles[role].functions[i] + (places.empty() ? "" : places + ')'),
                        "EXTERNAL: equal arguments, equal results");
    }
  }
  for (const auto& [type, name] : value_sets_) {
    list.emplace_back(name, "the values of " + type_text(program_, type));
  }
  if (operators_.contains("Ordered")) list.emplace_back("InOrder", "all nodes, as a sequence");
  if (has_budget()) {
    list.emplace_back("Budget", "limits on inputs and timeouts per node, and on faults");
  }
  if (needs_.lies) list.emplace_back("MayLie", "nodes that may be Byzantine");
  if (needs_.stops) list.emplace_back("MayStop", "nodes that may stop for ever");
  if (list.empty()) return {};
  std::string text = "CONSTANTS\n";
  for (std::size_t i = 0; i < list.size(); ++i) {
    std::string line = "  " + list[i].first + (i + 1 < list.size() ? "," : "");
    line.resize(std::max(line.size() + 1, std::size_t{14}), ' ');
    text += line + "\\* " + list[i].second + "\n";
  }
  return text + "\n";
}

std::string TlaWriter::assumptions() {
  std::string text;
  for (const Expr& assumption : program_.assumptions) {
    text += ("ASSUME " + alone(assumption).layout.aligned()).text(columns) + "\n";
  }
  return text.empty() ? text : text + "\n";
}

std::string TlaWriter::variables() const {
  const auto meaning = [&](const std::string& name) -> std::string {
    if (name == "pool") return "every statement that was ever published, by type";
    if (name == "known")
      return "the statements that each node has received, where that is modelled";
    if (name == "fired") return "the bindings of transitions that have fired: each fires once";
    if (name == "timers") return "the timers that are running at each node";
    if (name == "happened") return "inputs taken and outputs made";
    if (name == "counts") return "how often each input or timeout has occurred at a node";
    if (name == "lives") return "how often a node has crashed";
    if (name == "byzantine") return "the Byzantine nodes";
    if (name == "stopping") return "the nodes that stop for ever at some point";
    if (name == "forgotten") return "the bounds of the FORGETs that each node has run";
    if (name == "publications") return "the PUBLISHes of types that are published with UNTIL";
    if (name == "audited") return "the auditors of statements that others may refer to";
    for (std::size_t i = 0; i < program_.roles.size(); ++i) {
      if (names_.roles[i].variable == name)
        return "the variables of each " + program_.roles[i].name;
    }
    return {};
  };
  std::string text = "VARIABLES\n";
  for (const std::string& name : state_) {
    std::string line = "  " + name + (name == state_.back() ? "" : ",");
    line.resize(std::max(line.size() + 1, std::size_t{14}), ' ');
    text += line + "\\* " + meaning(name) + "\n";
  }
  Terms names{state_.begin(), state_.end()};
  return text + "\n" + defined("vars", tuple(names));
}

std::string TlaWriter::nodes() {
  Terms members;
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const Term one = this->members(role);
    const bool known = std::any_of(members.begin(), members.end(), [&](const Term& other) {
      return other.layout.text(columns) == one.layout.text(columns);
    });
    if (!known) members.push_back(one);
  }
  return defined("Nodes", united(members));
}

std::string TlaWriter::definition(const Definition& source, const std::string& name,
                                  std::uint32_t role, bool reads_node) {
  Place place = this->place(source.frame, role);
  Terms parameters{place.slots.begin(), place.slots.begin() + source.parameters_count};
  if (reads_node) parameters.insert(parameters.begin(), place.self);
  const Term value = expression(source.value, place);
  return defined(call(name, parameters).layout.text(columns), value);
}

/// One may use those above it only, and a role's those of the program that do not look at roles.
std::string TlaWriter::definitions() {
  std::string plain;
  std::string of_world;
  std::vector<bool> looks;
  for (std::size_t i = 0; i < program_.definitions.size(); ++i) {
    looks.push_back(looks_at_world(program_.definitions[i].value, looks));
    (looks.back() ? of_world : plain) +=
        definition(program_.definitions[i], names_.definitions[i], nowhere, false);
  }
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const auto& list = program_.roles[role].definitions;
    for (std::size_t i = 0; i < list.size(); ++i) {
      plain += definition(list[i], names_.roles[role].definitions[i], role, reads_node_[role][i]);
    }
  }
  const std::string all = plain + of_world;
  return all.empty() ? all : all + "\n";
}

std::string TlaWriter::property(std::uint32_t number) {
  const Property& property = program_.properties[number];
  Place place = this->place(property.frame, nowhere);
  const std::string& name = names_.properties[number];
  if (property.kind == PropertyKind::Step) {
    return defined(name, "[][" + expression(property.parts[0], place).layout.aligned() + "]_vars");
  }
  if (property.kind != PropertyKind::LeadsTo) {
    return defined(name, expression(property.parts[0], place));
  }
  NamedTerms bounds;
  for (const Binding& binding : property.binders) {
    const Term from = binding.value.empty() ? values(property.frame[binding.slot].type)
                                            : expression(binding.value.front(), place);
    bounds.emplace_back(place.slots[binding.slot].layout.text(0), from);
  }
  const Term promise =
      infix(expression(property.parts[0], place), "~>", expression(property.parts[1], place));
  return defined(name, quantified("\\A", bounds, promise));
}

/// Who follows the program says one thing only.
std::string TlaWriter::audit(std::uint32_t number) {
  const Audit& audit = program_.audits[number];
  const Record& record = program_.records[audit.record];
  const Term said = field("pool", tla_field(record.name));
  const Term honest = needs_.lies ? infix("Nodes", "\\", "byzantine") : "Nodes";
  Terms equal;
  bool by_issuer = false;
  for (const std::uint32_t part : audit.key) {
    if (part == nowhere) {
      by_issuer = true;
      continue;
    }
    const std::string name = tla_field(record.fields[part].name);
    equal.push_back(infix(field("first", name), "=", field("second", name)));
  }
  const Term from =
      by_issuer ? call(uses("From"), {"issuer", said}) : call(uses("FromAny"), {honest, said});
  Term unique = quantified("\\A", {{"first", from}, {"second", from}},
                           infix(conjunction(equal), "=>", infix("first", "=", "second")));
  if (by_issuer) unique = quantified("\\A", {{"issuer", honest}}, unique);
  return defined(names_.audits[number], unique);
}

/// A number outside of its type is a fault of the program.
std::string TlaWriter::in_range() {
  Terms all;
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    Terms ranges;
    for (std::uint32_t i = 0; i < program_.roles[role].variables.size(); ++i) {
      const Type& type = program_.roles[role].variables[i].type;
      if (type.kind != TypeKind::Int || type.low == Type{}.low) continue;
      ranges.push_back(infix(node_variable(role, i, "self"), "\\in", numbers_of(type)));
    }
    if (!ranges.empty()) {
      all.push_back(quantified("\\A", {{"self", members(role)}}, conjunction(ranges)));
    }
  }
  return defined("InRange", conjunction(all));
}

TlaFile TlaWriter::specification() {
  // What comes first in the module depends on what the rest uses.
  std::string rest = proofs();
  rest += forged();
  rest += deliverable();
  rest += initially();
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    for (std::uint32_t i = 0; i < program_.roles[role].transitions.size(); ++i) {
      rest += action(role, i);
    }
  }
  rest += next();
  rest += "\\* What must hold.\n\n" + in_range();
  for (std::uint32_t i = 0; i < program_.properties.size(); ++i) {
    rest += "\n\\* " + place_of(program_.properties[i].span) + "\n" + property(i);
  }
  for (std::uint32_t i = 0; i < program_.audits.size(); ++i) {
    rest += "\n\\* " + place_of(program_.audits[i].span) + "\n" + audit(i);
  }
  const std::string& name = names_.module;
  const std::string own = definitions() + assumptions() + nodes();
  const std::string operators = tla_operators(operators_, false) + all_texts();
  const bool asserts = operators.find("Assert(") != std::string::npos;
  std::string text = "---- MODULE " + name + " ----\n\\* " + source_ +
                     " as a specification, made by `parley tla`.\n" +
                     "EXTENDS Integers, Sequences, FiniteSets" + (asserts ? ", TLC" : "") + "\n\n" +
                     constants() + variables() + operators + "\n" + own +
                     tla_operators(operators_, true) + "\n" + rest + "\n====\n";
  return {name + ".tla", std::move(text)};
}

std::vector<TlaFile> TlaWriter::files() {
  // The specification declares the operators and constants that any of the files uses, and local
  // names must avoid them. The files are written again until they need nothing new.
  const auto declared = [&] { return operators_.size() + value_sets_.size() + texts_.size(); };
  std::vector<TlaFile> files;
  for (std::size_t before = 0; before != declared();) {
    before = declared();
    files = {specification()};
    for (const Test& test : program_.tests) {
      for (TlaFile& file : instance(test)) files.push_back(std::move(file));
    }
  }
  return files;
}

std::vector<TlaFile> to_tla(const Program& program, std::string_view source, const TlaWay* way) {
  return TlaWriter{program, source, way}.files();
}

}  // namespace parley::mommie
