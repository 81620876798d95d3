// SPDX-License-Identifier: Apache-2.0
//
// The order of the analysis, and declarations.
#include "apps/lang/properties/front/analyze.h"

#include <algorithm>

#include "apps/lang/properties/checks/lower.h"
#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/lints.h"
#include "apps/text/suggestion.h"

namespace parley::properties {

const char* interface_type(const Type& type) {
  switch (type.kind) {
    case TypeKind::Bool:
      return "bool";
    case TypeKind::IntSet:
      return "intset";
    case TypeKind::Address:
      return "address";
    case TypeKind::AddressSet:
      return "addrset";
    case TypeKind::String:
      return "string";
    case TypeKind::Pair:
      return "pair";
    case TypeKind::Int:
    case TypeKind::Unknown:
      return "int";
  }
  return "int";
}

std::string type_text(const Type& type) {
  if (type.kind == TypeKind::Unknown) return "undefined";
  if (type.kind != TypeKind::Pair) return interface_type(type);
  std::string text = "pair<" + type_text(type.arguments.at(0));
  return text.append(", ").append(type_text(type.arguments.at(1))).append(">");
}

std::string declaration_text(const Property& property) {
  std::string text = type_text(property.type) + ' ' + property.name;
  for (const Type& index : property.indexes) text += '[' + type_text(index) + ']';
  return text;
}

std::string kinds_text(Kinds kinds) {
  std::vector<std::string> names;
  if (kinds.has(EntityKind::Component)) names.emplace_back("components");
  if (kinds.has(EntityKind::Inner)) names.emplace_back("inner entities");
  if (kinds.has(EntityKind::Root)) names.emplace_back("the root");
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (i > 0) text += i + 1 == names.size() ? " and " : ", ";
    text += names[i];
  }
  return text;
}

const std::vector<std::string>& builtin_types() {
  static const std::vector<std::string> names = {"int",    "bool", "intset", "address", "addrset",
                                                 "string", "pair", "map",    "View"};
  return names;
}
const std::vector<std::string>& builtin_functions() {
  static const std::vector<std::string> names = {"maxcontig", "card", "below", "above",
                                                 "fst",       "snd",  "whole"};
  return names;
}
const std::vector<std::string>& builtin_values() {
  static const std::vector<std::string> names = {"Epoch", "Self", "Peers", "Size", "Now", "full"};
  return names;
}

Protocol Analyzer::run() {
  protocol_.name = merged_.source->name.text;
  protocol_.span = merged_.source->name.span;
  for (const syntax::Method* method : merged_.methods) declare_method(*method);
  for (const syntax::Declaration* one : merged_.declarations) declare_properties(*one);
  for (const syntax::Binding* one : merged_.bindings) binding(*one);
  for (const syntax::Rule* one : merged_.rules) rule(*one);
  for (const syntax::Condition* one : merged_.conditions) condition(*one);
  check_dataflow(protocol_, findings_);
  find_suspicious(protocol_, options_, findings_);
  if (!merged_.checks.empty()) {
    protocol_.checks = checks::lower(protocol_, merged_.checks, findings_, symbols_);
  }
  return std::move(protocol_);
}

void Analyzer::extension(const SourceSpan& span, std::string_view what) {
  if (extended_[span.source]) return;
  findings_.error("P0119", span, std::string{what} + " is an extension of the language")
      .suggest("write '#pragma pl ext' on the first line");
}

Type Analyzer::type(const syntax::TypeName& source) {
  const std::string& name = source.name.text;
  static constexpr std::pair<std::string_view, TypeKind> simple[] = {
      {"int", TypeKind::Int},
      {"bool", TypeKind::Bool},
      {"intset", TypeKind::IntSet},
      {"address", TypeKind::Address},
      {"addrset", TypeKind::AddressSet},
      {"string", TypeKind::String}};
  for (const auto& [word, kind] : simple) {
    if (name == word && source.arguments.empty()) return {.kind = kind};
  }
  if (name == "pair" && source.arguments.size() == 2) {
    extension(source.name.span, "pair");
    return {.kind = TypeKind::Pair,
            .arguments = {type(source.arguments[0]), type(source.arguments[1])}};
  }
  if (!name.empty()) {
    Diagnostic& diagnostic =
        findings_.error("P0117", source.name.span, "expected a type, found '" + name + "'");
    if (name == "map") {
      diagnostic.suggest("map<key, value> is allowed only as the type of a property");
    } else if (name == "View") {
      diagnostic.suggest("View is allowed only as the type of an index");
    } else {
      diagnostic.suggest(did_you_mean(name, builtin_types()));
    }
  }
  return {};
}

void Analyzer::add_index(const syntax::TypeName& source, Property& property) {
  if (source.name.text != "View") {
    property.indexes.push_back(type(source));
    return;
  }
  extension(source.name.span, "View");
  if (!property.by_view) property.by_view = static_cast<std::uint32_t>(property.indexes.size());
  property.indexes.push_back(integer());
}

void Analyzer::property_type(const syntax::TypeName& source, Property& property) {
  if (source.name.text != "map" || source.arguments.size() != 2) {
    property.type = type(source);
    return;
  }
  extension(source.name.span, "map");
  add_index(source.arguments[0], property);
  property_type(source.arguments[1], property);
}

bool Analyzer::is_known_method(const syntax::Method& source, const Method& method) {
  for (const auto* list : {&protocol_.callbacks, &protocol_.upcalls}) {
    for (const Method& one : *list) {
      if (one.name != source.name.text) continue;
      const bool same = (list == &protocol_.callbacks) == source.is_callback &&
                        one.returns_bool == method.returns_bool &&
                        std::equal(one.parameters.begin(), one.parameters.end(),
                                   method.parameters.begin(), method.parameters.end(),
                                   [](const Slot& a, const Slot& b) { return a.type == b.type; });
      const std::string found = "'" + source.name.text + "' is already declared";
      Diagnostic& diagnostic = same ? findings_.warning("P0131", source.name.span, found)
                                    : findings_.error("P0116", source.name.span, found);
      diagnostic.relate(one.span, "here");
      return true;
    }
  }
  return false;
}

void Analyzer::declare_method(const syntax::Method& source) {
  Method method{.name = source.name.text, .span = source.name.span};
  std::string description = source.is_callback ? "callback " : "";
  if (source.result) {
    const Type result = type(*source.result);
    method.returns_bool = result.kind == TypeKind::Bool;
    if (source.is_callback || (!method.returns_bool && result.kind != TypeKind::Unknown)) {
      findings_.error("P0205", source.result->name.span,
                      source.is_callback
                          ? "a callback cannot return a value"
                          : "expected bool or no return type, found " + type_text(result));
    }
    description += type_text(result) + ' ';
  }
  description += method.name + '(';
  for (const syntax::Parameter& parameter : source.parameters) {
    method.parameters.push_back({parameter.name.text, type(parameter.type)});
    if (!description.ends_with('(')) description += ", ";
    description += type_text(method.parameters.back().type) + ' ' + parameter.name.text;
  }
  if (method.name.empty() || is_known_method(source, method)) return;
  if (method.name.ends_with("_each")) {
    findings_.error("P0116", method.span, "'" + method.name + "' is a reserved name")
        .note("NAME_each is generated for the method NAME, and calls it for each number of a set")
        .suggest("choose a name that does not end in _each");
  }
  const std::uint32_t symbol =
      symbols_.declare({.kind = source.is_callback ? Symbol::Kind::Callback : Symbol::Kind::Upcall,
                        .name = method.name,
                        .description = description + ')',
                        .span = method.span});
  auto& list = source.is_callback ? protocol_.callbacks : protocol_.upcalls;
  auto& names = source.is_callback ? callbacks_ : upcalls_;
  names.emplace(method.name, Named{static_cast<std::uint32_t>(list.size()), symbol});
  list.push_back(std::move(method));
}

void Analyzer::declare_properties(const syntax::Declaration& source) {
  for (const syntax::Declarator& one : source.properties) {
    if (!one.name.text.empty()) declare_property(source, one);
  }
}

void Analyzer::declare_property(const syntax::Declaration& source,
                                const syntax::Declarator& declarator) {
  Property property{.name = declarator.name.text, .span = declarator.name.span};
  for (const syntax::TypeName& index : declarator.indexes) add_index(index, property);
  property_type(source.type, property);
  for (const Attribute& attribute :
       read_attributes(source.attributes, AttributePlace::Property, findings_)) {
    property.durable = property.durable || attribute.kind == AttributeKind::Durable;
    property.stalls = property.stalls || attribute.stalls;
    property.revocable = property.revocable || attribute.kind == AttributeKind::Revocable;
  }
  if (declarator.first) {
    Frame frame;
    Scope scope{.place = Scope::Place::Constant, .frame = &frame};
    property.first = typed(*declarator.first, scope, property.type, "the initial value");
    if (!property.indexes.empty()) {
      findings_.error("P0201", declarator.first->span,
                      "an indexed property cannot have an initial value");
    }
  }
  if (const auto known = properties_.find(property.name); known != properties_.end()) {
    const Property& first = protocol_.properties[known->second.index];
    const bool same = first.type == property.type && first.indexes == property.indexes;
    const std::string found = "'" + property.name + "' is already declared";
    Diagnostic& diagnostic = same ? findings_.warning("P0131", property.span, found)
                                  : findings_.error("P0116", property.span, found);
    diagnostic.relate(first.span, "here");
    return;
  }
  const std::uint32_t symbol = symbols_.declare({.kind = Symbol::Kind::Property,
                                                 .name = property.name,
                                                 .description = declaration_text(property),
                                                 .span = property.span});
  properties_.emplace(property.name,
                      Named{static_cast<std::uint32_t>(protocol_.properties.size()), symbol});
  declared_places_.push_back(placed(source.place));
  protocol_.properties.push_back(std::move(property));
}

Analysis analyze(const syntax::Unit& source, const Options& options, Diagnostics& diagnostics) {
  Analysis result;
  Findings findings{diagnostics};
  Symbols symbols;
  for (const Merged& merged : merge(source, findings, symbols)) {
    result.unit.protocols.push_back(
        Analyzer{merged, source.extended, options, findings, symbols}.run());
  }
  for (const syntax::Protocol& protocol : source.protocols) {
    for (const syntax::Name& base : protocol.bases) {
      for (Protocol& each : result.unit.protocols) each.is_base |= each.name == base.text;
    }
  }
  result.symbols = symbols.take();
  return result;
}

}  // namespace parley::properties
