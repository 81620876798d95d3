// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/prelude.h"

#include <algorithm>
#include <map>
#include <set>

#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/front/parser.h"

namespace parley::checks {
namespace {

using mommie::syntax::Form;

constexpr std::string_view fixed_declarations = R"(PROGRAM Checks;
CONSTANT Set<Principal> Components;
DEFINE Up == Hierarchy_[NTH(Components, 0)].Up;
DEFINE Full == Hierarchy_[NTH(Components, 0)].Full;
DEFINE Fresh == Hierarchy_[NTH(Components, 0)].Fresh;
DEFINE Highest(Set<Nat> numbers) == IF numbers == {} THEN 0 ELSE MAX(numbers);
ROLE Component : Components {}
ROLE Ever : Components {}
ROLE Member : Components {}
ROLE Latest : Components {}
ROLE Anywhere : Components {}
ROLE Hierarchy_ : Components {
  VAR Set<Principal> Up = {};
  VAR Set<Principal> Full = {};
  VAR Set<Nat> Fresh = {};
}
ROLE Interface_ : Components {}
)";

using TypeName = mommie::syntax::TypeName;

TypeName named(std::string name) {
  return {.name = {std::move(name)}};
}

TypeName generic(std::string name, TypeName argument) {
  return {.name = {std::move(name)}, .arguments = {std::move(argument)}};
}

/// Hands out names that MOMMIE accepts. A name that is reserved or taken gets an underscore.
class Namespace {
 public:
  Namespace(std::initializer_list<std::string> taken = {}) : taken_(taken) {}

  std::string take(std::string name) {
    const auto is_in = [&](const std::vector<std::string>& names) {
      return std::ranges::find(names, name) != names.end();
    };
    while (mommie::is_keyword(name) || is_in(mommie::builtin_types()) ||
           is_in(mommie::builtin_functions()) || !taken_.insert(name).second) {
      name += '_';
    }
    return name;
  }

 private:
  std::set<std::string> taken_;
};

class PreludeWriter {
 public:
  explicit PreludeWriter(Checks& checks) : checks_(checks) {
    Diagnostics none;
    TokenList tokens = mommie::tokenize({"", std::string{fixed_declarations}}, none);
    for (Token& token : tokens.tokens) token.span = {};
    program_ = mommie::parse(tokens, none);
  }

  mommie::syntax::Program run(const properties::Protocol& protocol,
                              std::span<const HistorySource> derived) {
    for (const properties::Method& method : protocol.callbacks) add_method(method, false);
    checks_.callbacks = static_cast<std::uint32_t>(checks_.methods.size());
    for (const properties::Method& method : protocol.upcalls) add_method(method, true);
    for (const HistorySource& history : derived) {
      variables_.take(history.name.text);
      add_history(history.name, history.type);
    }
    for (const char* status : {"joined_after", "generation", "joins"}) {
      add_variable(View::Component, {variables_.take(status)}, named("Nat"),
                   {.form = Form::Integer, .text = "0"});
    }
    return std::move(program_);
  }

 private:
  mommie::syntax::RoleSource& role(View view) {
    return program_.roles[static_cast<std::size_t>(view)];
  }

  void add_variable(View view, const Name& name, TypeName type, Tree first) {
    role(view).variables.push_back(
        {.type = std::move(type), .name = name, .first = {std::move(first)}});
  }

  std::uint32_t add_history(const Name& name, const TypeName& type) {
    for (const View view : {View::Component, View::Ever, View::Member, View::Anywhere}) {
      add_variable(view, name, type, {.form = Form::Set});
    }
    History history{.name = name.text};
    history.cells.fill({nowhere, nowhere});
    checks_.histories.push_back(std::move(history));
    return static_cast<std::uint32_t>(checks_.histories.size() - 1);
  }

  std::uint32_t add_method_history(const std::string& method, const TypeName& member) {
    const Name name{variables_.take(method)};
    add_variable(View::Latest, name, generic("Option", member),
                 {.form = Form::Word, .text = "NONE"});
    return add_history(name, generic("Set", member));
  }

  TypeName type_of(const properties::Type& type) {
    using Kind = properties::TypeKind;
    if (type.kind == Kind::Bool) return named("Bool");
    if (type.kind == Kind::IntSet) return generic("Set", named("Nat"));
    if (type.kind == Kind::Address) return named("Principal");
    if (type.kind == Kind::AddressSet) return generic("Set", named("Principal"));
    if (type.kind == Kind::String) return named("Bytes");
    if (type.kind != Kind::Pair) return named("Nat");
    const TypeName first = type_of(type.arguments[0]);
    const TypeName second = type_of(type.arguments[1]);
    const auto known = std::ranges::find(pairs_, type, &KnownPair::first);
    if (known != pairs_.end()) return named(known->second);
    const std::string name = globals_.take("Pair");
    pairs_.emplace_back(type, name);
    program_.records.push_back({.name = {name}, .fields = {{first, {"fst"}}, {second, {"snd"}}}});
    return named(name);
  }

  void add_method(const properties::Method& source, bool is_output) {
    Method method{.name = source.name, .is_output = is_output};
    std::vector<mommie::syntax::Parameter> parameters;
    Namespace fields;
    for (const properties::Slot& parameter : source.parameters) {
      method.encoded.push_back(parameter.type);
      parameters.push_back({type_of(parameter.type), {fields.take(parameter.name)}});
    }
    TypeName member = parameters.empty() ? named("Nat") : parameters.front().type;
    if (parameters.size() > 1) {
      member = named(globals_.take(source.name));
      program_.records.push_back({.name = member.name, .fields = parameters});
    }
    method.history = add_method_history(source.name, member);
    if (source.returns_bool) method.refused = add_method_history(source.name + "_false", member);
    auto& events = is_output ? role(View::Interface).outputs : role(View::Interface).inputs;
    events.push_back({.name = {checks_.histories[method.history].name}, .parameters = parameters});
    if (!is_output) {
      parameters.insert(parameters.begin(), {named("Principal"), {"the destination"}});
      program_.records.push_back({.name = {answer_record(method)}, .fields = parameters});
    }
    checks_.methods.push_back(std::move(method));
  }

  using KnownPair = std::pair<properties::Type, std::string>;

  Checks& checks_;
  mommie::syntax::Program program_{};
  Namespace globals_{"Components", "Up",     "Full",   "Fresh",    "Highest",    "Component",
                     "Ever",       "Member", "Latest", "Anywhere", "Hierarchy_", "Interface_"};
  Namespace variables_{};
  std::vector<KnownPair> pairs_{};
};

}  // namespace

mommie::syntax::Program prelude(const properties::Protocol& protocol,
                                std::span<const HistorySource> derived, Checks& checks) {
  return PreludeWriter{checks}.run(protocol, derived);
}

std::string answer_record(const Method& callback) {
  return "INPUT " + callback.name;
}

void resolve_anywhere(Tree& tree) {
  for (Tree& operand : tree.operands) resolve_anywhere(operand);
  for (mommie::syntax::Binder& binder : tree.binders) {
    for (Tree& value : binder.value) resolve_anywhere(value);
  }
  if (tree.form != Form::Field) return;
  Tree& whole = tree.operands.front();
  if (whole.form != Form::Name || whole.text != "Anywhere") return;
  const Tree anybody{.form = Form::Call,
                     .text = "NTH",
                     .operands = {Tree{.form = Form::Name, .text = "Components"},
                                  Tree{.form = Form::Integer, .text = "0"}}};
  whole = Tree{.form = Form::Index, .span = whole.span, .operands = {whole, anybody}};
}

}  // namespace parley::checks
