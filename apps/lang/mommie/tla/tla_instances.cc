// SPDX-License-Identifier: Apache-2.0
//
// A TEST as a module that gives the program's constants their values, and what TLC is asked.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/undefined.h"

namespace parley::mommie {
namespace {

std::string value_set_name(const std::string& type) {
  std::string name;
  for (const char c : type) {
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) name += c;
    if (c == '<') name += "Of";
    if (c == '.' && !name.ends_with("To")) name += "To";
  }
  const bool is_new = type == "Bytes" || type == "Principal";
  return is_new ? name : "Some" + name;
}

}  // namespace

/// All that inputs and liars can draw from.
Term TlaWriter::values(const Type& type, std::uint32_t enclosing) {
  const std::string text = type_text(program_, type);
  const auto known = std::find_if(value_sets_.begin(), value_sets_.end(), [&](const auto& one) {
    return type_text(program_, one.first) == text;
  });
  if (known != value_sets_.end()) return known->second;
  const bool given =
      std::any_of(program_.tests.begin(), program_.tests.end(),
                  [&](const Test& test) { return listed_domain(test, type) != nullptr; });
  if (!given) {
    if (std::optional<Term> usual = usual_values(type, enclosing)) return *std::move(usual);
  }
  const std::string name = names_.global(value_set_name(text));
  value_sets_.emplace_back(type, name);
  return name;
}

std::optional<Term> TlaWriter::usual_values(const Type& type, std::uint32_t enclosing) {
  switch (type.kind) {
    case TypeKind::Bool:
      return "BOOLEAN";
    case TypeKind::Principal:
      return "Nodes";
    case TypeKind::Enum: {
      Terms members;
      for (const std::string& name : program_.enumerations[type.index].members) {
        members.emplace_back(tla_string(name));
      }
      return set(members);
    }
    case TypeKind::Int:
      if (type.is_endless()) return std::nullopt;
      return numbers_of(type);
    case TypeKind::Record: {
      NamedTerms fields;
      for (const Slot& field : program_.records[type.index].fields) {
        fields.emplace_back(tla_field(field.name), values(field.type, type.index));
      }
      return record_set(fields);
    }
    case TypeKind::Set:
      return prefixed("SUBSET ", values(type.arguments.front(), enclosing));
    case TypeKind::Digest:
      if (closes_cycle(program_, type, enclosing)) return set({tuple({})});
      [[fallthrough]];
    case TypeKind::Option:
      return call(uses("Options"), {values(type.arguments.front(), enclosing)});
    default:
      return std::nullopt;
  }
}

/// The least value of a type: what functions without a model give.
Term TlaWriter::least(const Type& type) {
  switch (type.kind) {
    case TypeKind::Bool:
      return "FALSE";
    case TypeKind::Int:
      return number(std::clamp(std::int64_t{0}, type.low, type.high));
    case TypeKind::Bytes:
      return "\"\"";
    case TypeKind::Enum:
      return tla_string(program_.enumerations[type.index].members.front());
    case TypeKind::Principal:
      uses("Ordered");
      return "InOrder[1]";
    case TypeKind::Set:
      return "{}";
    case TypeKind::Record: {
      NamedTerms fields;
      for (const Slot& slot : program_.records[type.index].fields) {
        fields.emplace_back(tla_field(slot.name), least(slot.type));
      }
      return record(fields);
    }
    default:
      return "<<>>";
  }
}

/// The same value with its sets enumerated. TLC prints 1..2 and {1, 2} differently otherwise.
Term TlaWriter::enumerated(const Term& value, const Type& type, Place& place) {
  if (type.kind == TypeKind::Record) {
    NamedTerms fields;
    for (const Slot& slot : program_.records[type.index].fields) {
      const std::string name = tla_field(slot.name);
      fields.emplace_back(name, enumerated(field(value, name), slot.type, place));
    }
    return record(fields);
  }
  if (type.arguments.empty() || is_recursive_digest(program_, type)) return value;
  const std::string one = bind("one", place);
  if (type.kind == TypeKind::Set) {
    return image(enumerated(one, type.arguments.front(), place), {{one, value}});
  }
  return function(one, prefixed("DOMAIN ", value),
                  enumerated(applied(value, one), type.arguments.back(), place));
}

/// The program's constants and functions, by their names in the module.
NamedTerms TlaWriter::given(const Test& test, Place& place) {
  NamedTerms all;
  for (std::uint32_t i = 0; i < program_.constants.size(); ++i) {
    const auto own = std::find_if(test.constants.begin(), test.constants.end(),
                                  [&](const Test::Given& one) { return one.constant == i; });
    const auto& usual = program_.constants[i].value;
    if (own == test.constants.end() && !usual) continue;
    const Type& type = program_.constants[i].type;
    all.emplace_back(names_.constants[i], own == test.constants.end()
                                              ? alone(*usual, nowhere, type)
                                              : fitted(own->value, type, place));
  }
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const auto& functions = program_.roles[role].functions;
    for (std::size_t i = 0; i < functions.size(); ++i) {
      const std::string& name = names_.roles[role].functions[i];
      if (functions[i].result.kind != TypeKind::Bytes) {
        all.emplace_back(name, results(test, functions[i].result));
        continue;
      }
      Terms parameters;
      Terms result{'"' + functions[i].name + '"'};
      for (const Slot& parameter : functions[i].parameters) {
        parameters.emplace_back(bind(parameter.name, place));
        result.push_back(enumerated(parameters.back(), parameter.type, place));
      }
      // Bytes are strings, with which the result must be comparable.
      const Term value = call("ToString", {tuple(result)});
      all.emplace_back(call(name, parameters).layout.text(columns), value);
    }
  }
  return all;
}

NamedTerms TlaWriter::given_values(const Test& test, Place& place) {
  NamedTerms all;
  // A copy, because the usual values of a type may need further sets.
  for (const auto& [type, name] : std::vector{value_sets_}) {
    const Test::Domain* domain = listed_domain(test, type);
    if (domain == nullptr) {
      all.emplace_back(name, usual_values(type).value_or(set({})));  // Nothing draws from {}.
      continue;
    }
    Term values = expression(domain->values, place);
    if (may_not_fit(program_, domain->values, {.kind = TypeKind::Set, .arguments = {type}})) {
      const std::string one = bind("one", place);
      values = filtered(one, values, is_in_range(one, type, place));
    }
    all.emplace_back(name, values);
  }
  return all;
}

Term TlaWriter::budget(const Test& test, Place& place) {
  NamedTerms all;
  const auto of = [&](const std::vector<Test::Budget>& budgets, std::uint32_t role,
                      std::uint32_t event) -> Term {
    for (const Test::Budget& one : budgets) {
      if (one.role == role && one.event == event) return expression(one.count, place);
    }
    return "0";
  };
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const TlaNames::OfRole& names = names_.roles[role];
    for (std::uint32_t i = 0; i < names.inputs.size(); ++i) {
      all.emplace_back(names.inputs[i], of(test.inputs, role, i));
    }
    for (std::uint32_t i = 0; i < names.timers.size(); ++i) {
      all.emplace_back(names.timers[i], of(test.timeouts, role, i));
    }
  }
  if (needs_.crashes) {
    all.emplace_back("crashes", test.crashes ? expression(*test.crashes, place) : "0");
  }
  if (needs_.lies) {
    all.emplace_back("byzantine", test.byzantine ? expression(*test.byzantine, place) : "0");
  }
  if (needs_.stops) all.emplace_back("stopping", test.stops ? expression(*test.stops, place) : "0");
  return record(all);
}

/// What TLC is asked, of every TEST the same.
TlaWriter::Questions TlaWriter::questions(Place& place) {
  Questions all{.invariants = "INVARIANTS\n  InRange\n"};
  std::string of_steps;
  for (std::size_t i = 0; i < program_.properties.size(); ++i) {
    const std::string& property = names_.properties[i];
    switch (program_.properties[i].kind) {
      case PropertyKind::Invariant:
        all.invariants += "  " + property + "\n";
        break;
      case PropertyKind::Step:
        of_steps += "  " + property + "\n";
        break;
      case PropertyKind::LeadsTo:
        all.promises += "  " + property + "\n";
        break;
      case PropertyKind::Sometimes: {
        const std::string never = bind("Never" + property, place);
        all.definitions +=
            "\n\\* A counterexample to this is a behaviour that reaches the property.\n" +
            defined(never, negated(property));
        all.invariants += "  \\* " + never + "\n";
        if (!is_partial(program_.properties[i].parts[0])) break;
        const std::string has_value = bind(property + "HasValue", place);
        all.definitions += defined(has_value, call(uses("HasValue"), {property}));
        all.invariants += "  " + has_value + "\n";
      }
    }
  }
  for (const std::string& audit : names_.audits) all.invariants += "  " + audit + "\n";
  if (!of_steps.empty()) all.invariants += "PROPERTIES\n" + of_steps;
  return all;
}

std::vector<TlaFile> TlaWriter::instance(const Test& test) {
  Place place;
  Terms principals;
  for (const std::string& name : test.principals) principals.emplace_back(bind(name, place));
  for (const Slot& slot : test.frame) place.slots.emplace_back(bind(slot.name, place));
  place.principals = &principals;
  outer_names_ = place.names;

  NamedTerms values = given(test, place);
  for (auto& value : given_values(test, place)) values.push_back(std::move(value));
  if (has_budget()) values.emplace_back("Budget", budget(test, place));
  const auto among = [&](const std::optional<Expr>& some) {
    return some ? infix(expression(*some, place), "\\cap", "Nodes") : "Nodes";
  };
  if (needs_.lies) values.emplace_back("MayLie", among(test.byzantine_among));
  if (needs_.stops) values.emplace_back("MayStop", among(test.stops_among));
  if (operators_.contains("Ordered")) values.emplace_back("InOrder", tuple(principals));

  const std::string& module = names_.module;
  const std::string& name = names_.tests[static_cast<std::size_t>(&test - program_.tests.data())];
  std::string text = "---- MODULE " + name + " ----\n\\* " + place_of(test.span) + "\nEXTENDS " +
                     module + ", TLC\n\n";
  std::string constants = "CONSTANTS\n";
  std::string declared;
  for (const Term& principal : principals) {
    const std::string word = principal.layout.text(columns);
    declared += (declared.empty() ? "CONSTANTS " : ", ") + word;
    // TLC reads `n_1` as a model value of type n, which it does not compare with other types.
    const bool looks_typed = word.size() > 2 && word[1] == '_';
    constants += "  " + word + " = " + (looks_typed ? bind("node_" + word, place) : word) + "\n";
  }
  if (!declared.empty()) text += declared + "\n\n";
  for (const auto& [constant, value] : values) {
    const std::string word = constant.substr(0, constant.find('('));
    const std::string given_name = bind("MC_" + word, place);
    text += defined(given_name + constant.substr(word.size()), value);
    constants += "  " + word + " <- " + given_name + "\n";
  }
  const Term symmetry = this->symmetry(test, place);
  if (symmetry.op != "{}") text += "\n" + defined("Symmetry", symmetry);
  if (!test.bounds.empty()) {
    text += "\n" + defined("Bound", conjunction(expressions(test.bounds, place)));
    constants += "CONSTRAINT Bound\n";
  }
  constants += "CHECK_DEADLOCK FALSE\n";
  Questions asked = questions(place);
  if (symmetry.op != "{}") {
    asked.invariants +=
        "\\* Enable this to explore fewer states, if exact state counts do not matter:\n"
        "\\* SYMMETRY Symmetry\n";
  }
  std::vector<TlaFile> files{
      {name + ".tla", text + asked.definitions + "\n====\n"},
      {name + ".cfg", "SPECIFICATION Spec\n" + constants + asked.invariants}};
  if (!asked.promises.empty()) {
    files.push_back({name + "_live.cfg",
                     "SPECIFICATION FairSpec\n" + constants + "PROPERTIES\n" + asked.promises});
  }
  if (way_ != nullptr && way_->test == test.name) {
    for (TlaFile& file : way(test, name, constants, place)) files.push_back(std::move(file));
  }
  outer_names_.clear();
  return files;
}

/// Sets of principals that can be exchanged. Strings cannot.
Term TlaWriter::symmetry(const Test& test, Place& place) {
  Terms all;
  for (const Expr& alike : test.symmetric) {
    if (alike.type != Type{.kind = TypeKind::Set, .arguments = {{.kind = TypeKind::Principal}}})
      continue;
    all.push_back(call("Permutations", {expression(alike, place)}));
  }
  return united(all);
}

}  // namespace parley::mommie
