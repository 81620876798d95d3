// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/programs/random_protocol.h"

#include <set>

#include "tests/fuzz/programs/random_source.h"

namespace parley::fuzz {
namespace {

enum class ValueType { Bool, Int, IntSet, Address, AddressSet, String, Pair };

bool is_set(ValueType kind) {
  return kind == ValueType::IntSet || kind == ValueType::AddressSet;
}

std::string name_of(ValueType kind) {
  static const std::vector<std::string> names = {"bool",    "int",    "intset",         "address",
                                                 "addrset", "string", "pair<int, bool>"};
  return names[static_cast<std::size_t>(kind)];
}

/// Who gives a property its values at components; elsewhere it comes from below or from above.
enum class Way {
  Told,         ///< Bindings, as they like.
  Accumulated,  ///< Bindings and rules, with one operator.
  Computed,     ///< One rule.
  Announced,    ///< The root computes it, and everybody takes it from above.
};

struct Property {
  std::string name;
  ValueType kind = ValueType::Int;
  std::string index{};  ///< Its type; empty: none.
  Way way = Way::Told;
  std::string op{};  ///< That accumulates.
};

struct Value {
  std::string text;
  ValueType kind;
};

/// Names that C++, its library or Parley use for something else.
const std::vector<std::string> unlucky_names = {
    "class",  "new",   "template", "std",      "parley", "EOF",      "NULL",        "errno",
    "stdin",  "now",   "said",     "out",      "self",   "settle",   "Fold",        "Said",
    "fold",   "start", "changed_", "key",      "encode", "taken",    "entry",       "before",
    "Mono",   "Table", "assert",   "EntityId", "auto",   "operator", "value",       "again",
    "number", "found", "kind_",    "Factory",  "round",  "version",  "Announcement"};

class ProtocolGenerator : RandomSource {
 public:
  explicit ProtocolGenerator(std::uint64_t seed) : RandomSource(seed) {}

  std::string run(const std::string& name) {
    names_ = {name, "local", "global", "parent", "child", "inner", "on"};
    declare();
    out_ = "#pragma pl ext\nprotocol " + name + " {\n";
    interface();
    properties();
    section("bindings", [&] { bindings(); });
    section("rules", [&] {
      for (std::size_t i = 0; i < properties_.size(); ++i) rules(i);
    });
    section("conditions", [&] {
      for (std::size_t left = below(3); left > 0; --left) {
        const Scope scope{.own = properties_.size(), .has_parent = true};
        line(expression(ValueType::Bool, scope, 2) + ';');
      }
    });
    return out_ + "}\n";
  }

 private:
  struct Method {
    std::string name;
    std::vector<ValueType> parameters{};
    bool answers = false;
  };
  /// What can be read at some place.
  struct Scope {
    std::size_t own = 0;  ///< So many of the entity's own properties.
    bool has_parent = false;
    bool has_members = false;
    bool is_binding = false;
    std::vector<Value> values{};
  };

  template <class Write>
  void section(const std::string& name, Write&& write) {
    line("  " + name + " {");
    indent_ = 4;
    write();
    indent_ = 0;
    line("  }");
  }

  ValueType kind() { return static_cast<ValueType>(below(7)); }

  void declare() {
    for (std::size_t i = 0, count = 3 + below(6); i < count; ++i) {
      Property property{
          .name = fresh("P" + std::string(1, static_cast<char>('a' + i)), unlucky_names),
          .kind = chance(40) ? ValueType::IntSet : kind(),
          .way = static_cast<Way>(below(4))};
      // What has no order can only be replaced.
      property.op = accumulating(property.kind);
      if (property.op.empty() && property.way == Way::Accumulated) property.way = Way::Computed;
      if (chance(25)) property.index = any_of<std::string>({"int", "address", "View", "string"});
      properties_.push_back(property);
    }
    for (std::size_t i = 0, count = 1 + below(3); i < count; ++i) {
      Method callback{.name = fresh("Say" + std::to_string(i), unlucky_names)};
      const std::size_t parameters = i == 0 ? 1 : below(3);
      for (std::size_t j = 0; j < parameters; ++j) callback.parameters.push_back(kind());
      if (i == 0) callback.parameters = {ValueType::Int};
      callbacks_.push_back(callback);
    }
    for (std::size_t i = 0; i < 3; ++i) {
      Method upcall{.name = fresh("Do" + std::to_string(i), unlucky_names), .answers = i == 0};
      upcall.parameters = {i == 1 ? ValueType::Int : kind()};
      upcalls_.push_back(upcall);
    }
  }

  std::string accumulating(ValueType kind) {
    switch (kind) {
      case ValueType::Bool:
        return any_of<std::string>({"∨", "∧"});
      case ValueType::Int:
        return any_of<std::string>({"max", "min", "+"});
      case ValueType::IntSet:
      case ValueType::AddressSet:
        return "∪";
      case ValueType::Pair:
        return any_of<std::string>({"max", "min"});
      case ValueType::Address:
      case ValueType::String:
        break;
    }
    return {};
  }

  void interface() {
    section("interface", [&] {
      for (const auto* list : {&callbacks_, &upcalls_}) {
        for (const Method& method : *list) {
          std::string parameters;
          for (const ValueType parameter : method.parameters) {
            parameters += (parameters.empty() ? "" : ", ") + name_of(parameter) + " p" +
                          std::to_string(parameters.size());
          }
          const std::string head = list == &callbacks_ ? "callback "
                                   : method.answers    ? "bool "
                                                       : "";
          line(head + method.name + '(' + parameters + ");");
        }
      }
    });
  }

  void properties() {
    section("properties", [&] {
      for (const Property& property : properties_) {
        const bool begins = property.index.empty() && property.kind != ValueType::Address &&
                            (property.way == Way::Told || chance(50));
        const std::string first = begins ? " = " + constant(property.kind) : "";
        const std::string index = property.index.empty() ? "" : '[' + property.index + ']';
        const std::string durable = chance(25) ? "[durable] " : "";
        line(durable + name_of(property.kind) + ' ' + property.name + index + first + ';');
      }
    });
  }

  std::string number() { return std::to_string(below(12)); }

  std::string constant(ValueType kind) {
    switch (kind) {
      case ValueType::Bool:
        return chance(50) ? "true" : "false";
      case ValueType::IntSet:
        return chance(30) ? "∅" : join({"{", number(), ", 2 .. ", number(), "}"});
      case ValueType::AddressSet:
        return "∅";
      case ValueType::String:
        return chance(50) ? "\"a?\"" : "\"xy\"";
      case ValueType::Pair:
        return join({"(", number(), ", ", constant(ValueType::Bool), ")"});
      case ValueType::Int:
      case ValueType::Address:
        break;
    }
    return number();
  }

  // Expressions.

  std::string fold_for(ValueType kind) {
    if (chance(15)) return "first";
    switch (kind) {
      case ValueType::Bool:
        return any_of<std::string>({"∧", "∨"});
      case ValueType::Int:
        return any_of<std::string>({"min", "max", "+"});
      case ValueType::IntSet:
      case ValueType::AddressSet:
        return any_of<std::string>({"∪", "∩"});
      case ValueType::Pair:
        return any_of<std::string>({"min", "max"});
      case ValueType::Address:
      case ValueType::String:
        break;
    }
    return "first";
  }

  std::string attributes() {
    return any_of<std::string>({"", "", "[mono, all, strict] ", "[all] ", "[strict] ", "[mono] ",
                                "[quorum(majority)] ", "[mono, quorum(majority), strict] "});
  }

  /// Something to read; empty: there is nothing of the kind.
  std::string read(ValueType kind, const Scope& scope) {
    std::vector<std::string> found;
    for (const Value& value : scope.values) {
      if (value.kind == kind) found.push_back(value.text);
    }
    for (std::size_t i = 0; i < properties_.size(); ++i) {
      const Property& property = properties_[i];
      if (property.kind != kind) continue;
      const std::string index =
          property.index.empty() ? "" : '[' + index_for(property, scope) + ']';
      if (i < scope.own) found.push_back(property.name + index);
      if (scope.has_parent && chance(40)) found.push_back("parent." + property.name + index);
      if (scope.has_parent && chance(15)) {
        found.push_back(join({attributes(), any_of<std::string>({"group(", "peers("}),
                              fold_for(kind), ").", property.name, index}));
      }
      if (scope.has_members && chance(40)) {
        found.push_back(
            join({attributes(), "children(", fold_for(kind), ").", property.name, index}));
      }
    }
    return found.empty() ? std::string{} : any_of(found);
  }

  std::string index_for(const Property& property, const Scope& scope) {
    const ValueType kind = property.index == "address"  ? ValueType::Address
                           : property.index == "string" ? ValueType::String
                                                        : ValueType::Int;
    for (const Value& value : scope.values) {
      if (value.kind == kind && chance(70)) return value.text;
    }
    return kind == ValueType::Address ? "Self" : constant(kind);
  }

  std::string leaf(ValueType kind, const Scope& scope) {
    std::string text = chance(80) ? read(kind, scope) : std::string{};
    if (!text.empty()) return text;
    if (kind == ValueType::Address) return "Self";
    if (kind == ValueType::AddressSet && chance(60)) return "Peers";
    if (kind == ValueType::Int && chance(20)) return any_of<std::string>({"Epoch", "View", "Size"});
    return constant(kind);
  }

  std::string both(ValueType kind, const std::string& op, const Scope& scope, int depth) {
    return join({"(", expression(kind, scope, depth - 1), " ", op, " ",
                 expression(kind, scope, depth - 1), ")"});
  }

  std::string expression(ValueType kind, const Scope& scope, int depth) {
    if (depth <= 0 || chance(25)) return leaf(kind, scope);
    if (chance(12)) {
      const std::string otherwise = chance(40) ? "undefined" : expression(kind, scope, depth - 1);
      return join({"(", expression(ValueType::Bool, scope, depth - 1), " ? ",
                   expression(kind, scope, depth - 1), " : ", otherwise, ")"});
    }
    switch (kind) {
      case ValueType::Bool:
        return truth(scope, depth);
      case ValueType::Int:
        return sum(scope, depth);
      case ValueType::IntSet:
        if (chance(25)) return some_numbers(scope, depth);
        return both(kind, any_of<std::string>({"∪", "∩", "∖"}), scope, depth);
      case ValueType::AddressSet:
        if (chance(25)) return '{' + expression(ValueType::Address, scope, depth - 1) + '}';
        return both(kind, any_of<std::string>({"∪", "∩", "∖"}), scope, depth);
      case ValueType::Pair:
        return join({"(", expression(ValueType::Int, scope, depth - 1), ", ",
                     expression(ValueType::Bool, scope, depth - 1), ")"});
      case ValueType::Address:
      case ValueType::String:
        break;
    }
    return leaf(kind, scope);
  }

  std::string truth(const Scope& scope, int depth) {
    const auto some = [&](ValueType kind) { return expression(kind, scope, depth - 1); };
    const auto compared = [&](ValueType kind, const std::vector<std::string>& signs) {
      return both(kind, any_of(signs), scope, depth);
    };
    switch (below(9)) {
      case 0:
        return "¬" + some(ValueType::Bool);
      case 1:
        return both(ValueType::Bool, any_of<std::string>({"∧", "∨"}), scope, depth);
      case 2:
        return compared(any_of<ValueType>({ValueType::Int, ValueType::Pair}), {"<", "≤", ">", "≥"});
      case 3:
        return compared(kind(), {"==", "≠"});
      case 4:
        return join({"(", some(ValueType::Int), any_of<std::string>({" ∈ ", " ∉ "}),
                     some(ValueType::IntSet), ")"});
      case 5:
        return join({"(", some(ValueType::Address), " ∈ ", some(ValueType::AddressSet), ")"});
      case 6:
        return compared(any_of<ValueType>({ValueType::IntSet, ValueType::AddressSet}), {"⊆", "⊇"});
      case 7:
        if (scope.is_binding) {
          const Method& upcall = upcalls_.front();
          return upcall.name + '(' + expression(upcall.parameters[0], scope, 1) + ')';
        }
        return "snd(" + some(ValueType::Pair) + ')';
      default:
        return join({"(", some(kind()), any_of<std::string>({" ≠ ", " == "}), "undefined)"});
    }
  }

  std::string sum(const Scope& scope, int depth) {
    const auto some = [&](ValueType kind) { return expression(kind, scope, depth - 1); };
    switch (below(5)) {
      case 0:
        return "card(" + some(any_of<ValueType>({ValueType::IntSet, ValueType::AddressSet})) + ')';
      case 1:
        return join({"maxcontig(", some(ValueType::IntSet), ", ", some(ValueType::Int), ")"});
      case 2:
        return "fst(" + some(ValueType::Pair) + ')';
      default:
        return both(ValueType::Int, any_of<std::string>({"+", "-", "*", "/"}), scope, depth);
    }
  }

  /// Few: what is done with each of them has to end.
  std::string some_numbers(const Scope& scope, int depth) {
    const auto some = [&](ValueType kind) { return expression(kind, scope, depth - 1); };
    switch (below(4)) {
      case 0:
        return join({"{", some(ValueType::Int), ", ", number(), " .. ", number(), "}"});
      case 1:
        return join({"above(", some(ValueType::IntSet), ", ", some(ValueType::Int), ")"});
      case 2:
        return "below(" + number() + ')';
      default:
        return "{" + some(ValueType::Int) + '}';
    }
  }

  // Rules.

  std::string delayed(std::string value) {
    if (!chance(12)) return value;
    return any_of<std::string>({"[delay] ", "[delay(3rounds)] ", "[delay(25ms)] "}) + '(' + value +
           ')';
  }

  /// `Pa[x]`, where x is what the rule is about.
  std::string target(const Property& property, Scope& scope) {
    if (property.index.empty()) return property.name;
    const ValueType kind = property.index == "address"  ? ValueType::Address
                           : property.index == "string" ? ValueType::String
                                                        : ValueType::Int;
    scope.values.push_back({"x", kind});
    return property.name + "[x]";
  }

  void rules(std::size_t number) {
    const Property& property = properties_[number];
    const std::string plain = chance(50) || property.op.empty() ? ":=" : property.op + '=';
    const std::string op = property.way == Way::Accumulated ? property.op + '=' : plain;
    const std::string index = property.index.empty() ? "" : "[x]";
    const std::string mono = any_of<std::string>({"", "", " [mono]", " [once]"});
    const std::string of = '.' + property.name + index + ';';
    if (property.way == Way::Announced) {
      Scope scope{.own = number, .has_members = true};
      const std::string name = target(property, scope);
      const std::string value = indexed(property, scope, "global");
      line("global." + name + ' ' + op + ' ' + value + ';');
      const bool is_shared_out = is_set(property.kind) && chance(25);
      line(property.name + index + (is_shared_out ? "" : mono) + ' ' + op +
           (is_shared_out ? " [erase] parent(∪)" : " parent") + of);
    } else {
      if (property.way != Way::Told) {
        Scope scope{.own = number, .has_parent = true};
        const std::string name = target(property, scope);
        line("local." + name + mono + ' ' +
             (property.way == Way::Computed ? std::string{":="} : op) + ' ' +
             indexed(property, scope, "local") + ';');
      }
      line(join({property.name, index, mono, " ", op, " ", attributes(), "children(",
                 fold_for(property.kind), ")", of}));
    }
    if (is_set(property.kind) && chance(20)) {
      Scope scope{.own = number};
      const std::string name = target(property, scope);
      const std::string when = any_of<std::string>({"", "[strict] ", "[bootstrap] "});
      line(join(
          {when, name, any_of<std::string>({" ∖= ", " ∩= "}), indexed(property, scope, ""), ";"}));
    }
  }

  /// A value in which the rule's index is bound to something.
  std::string indexed(const Property& property, Scope& scope, const std::string& place) {
    const std::string value = expression(property.kind, scope, 3);
    if (property.index.empty() || property.index == "View") return delayed(value);
    const bool by_peer = property.index == "address" && place == "local" && chance(60);
    std::string bound;
    for (const Property& other : properties_) {
      if (by_peer && other.index.empty()) bound = "peer(x)." + other.name;
    }
    if (bound.empty()) bound = property.name + "[x]";
    // Reading the target itself would be a cycle, unless it comes from elsewhere.
    if (!by_peer && place == "global") bound = "children(first)." + bound;
    if (!by_peer && place == "local") bound = "parent." + bound;
    if (!by_peer && place.empty()) return delayed(value);
    return "(" + bound + " ≠ undefined ? " + value + " : undefined)";
  }

  // Bindings.

  void bindings() {
    std::string initialization = chance(30) ? actions({.is_binding = true}, 0, 2) + ' ' : "";
    for (const Method& callback : callbacks_) {
      if (chance(10)) continue;
      Scope scope{.own = properties_.size(), .is_binding = true};
      std::string parameters;
      for (const ValueType parameter : callback.parameters) {
        const std::string name = "a" + std::to_string(scope.values.size());
        parameters += (parameters.empty() ? "" : ", ") + name;
        scope.values.push_back({name, parameter});
      }
      line("on " + callback.name + '(' + parameters + "): " + actions(scope, 0, 3));
    }
    for (std::size_t i = 0; i < properties_.size(); ++i) {
      if (chance(60)) on_update(i);
    }
    // A property without an initial value must be written somewhere, or reading it is an error.
    for (const Property& property : properties_) {
      const bool begins = property.index.empty() && property.kind != ValueType::Address;
      if (property.way != Way::Told || begins || written_.contains(property.name)) continue;
      initialization += first_assignment(property) + ' ';
    }
    if (!initialization.empty()) line("on initialization: { " + initialization + '}');
  }

  static std::string first_assignment(const Property& property) {
    static const std::vector<std::string> values = {"true",  "1",      "{1}",      "Self",
                                                    "Peers", "\"xy\"", "(1, true)"};
    const std::string index = property.index.empty()        ? ""
                              : property.index == "address" ? "[Self]"
                              : property.index == "string"  ? "[\"xy\"]"
                                                            : "[1]";
    return property.name + index + " := " + values[static_cast<std::size_t>(property.kind)] + ';';
  }

  void on_update(std::size_t number) {
    const Property& property = properties_[number];
    Scope scope{.own = properties_.size(), .is_binding = true};
    std::string index;
    if (!property.index.empty()) {
      index = "[i]";
      scope.values.push_back({"i", property.index == "address"  ? ValueType::Address
                                   : property.index == "string" ? ValueType::String
                                                                : ValueType::Int});
    }
    std::string how = "assign v";
    if (is_set(property.kind) && chance(70)) {
      how = any_of<std::string>({"add v", "add v", "remove v"});
    } else if (chance(30)) {
      how = "assign u, v";
      scope.values.push_back({"u", property.kind});
    }
    scope.values.push_back({"v", property.kind});
    line("on update " + property.name + index + '(' + how + "): " + actions(scope, number + 1, 3));
  }

  /// `first`: those before are not written, or a value would depend on itself.
  std::string actions(const Scope& scope, std::size_t first, int depth) {
    std::string all = "{ ";
    for (std::size_t left = 1 + below(3); left > 0; --left)
      all += action(scope, first, depth) + ' ';
    return all + '}';
  }

  std::string action(const Scope& scope, std::size_t first, int depth) {
    const std::uint64_t what = below(depth > 0 ? 8 : 5);
    if (what < 3) return update(scope, first);
    if (what < 5) {
      const Method& upcall = upcalls_[1 + below(upcalls_.size() - 1)];
      return upcall.name + '(' + expression(upcall.parameters[0], scope, 2) + ");";
    }
    if (what < 7) {
      const std::string otherwise =
          chance(50) ? " else " + action(scope, first, depth - 1) : std::string{};
      return join({"if (", expression(ValueType::Bool, scope, 2), ") ",
                   actions(scope, first, depth - 1), otherwise});
    }
    const bool of_addresses = chance(30);
    Scope inside = scope;
    const std::string name = "e" + std::to_string(depth);
    inside.values.push_back({name, of_addresses ? ValueType::Address : ValueType::Int});
    const std::string set = of_addresses ? "Peers" : "below(" + number() + ')';
    const std::string each = chance(30) && !of_addresses ? upcalls_[1].name + '(' + name + ");"
                                                         : actions(inside, first, depth - 1);
    return "foreach (" + name + " in " + set + ") " + each;
  }

  std::string update(const Scope& scope, std::size_t first) {
    std::vector<const Property*> fitting;
    for (std::size_t i = first; i < properties_.size(); ++i) {
      const Way way = properties_[i].way;
      if (way == Way::Told || way == Way::Accumulated) fitting.push_back(&properties_[i]);
    }
    if (fitting.empty()) return ";";
    const Property& property = *any_of(fitting);
    written_.insert(property.name);
    const std::string index = property.index.empty() ? "" : '[' + index_for(property, scope) + ']';
    const std::string name = property.name + index + ' ';
    if (is_set(property.kind) && chance(50)) {
      const ValueType member =
          property.kind == ValueType::IntSet ? ValueType::Int : ValueType::Address;
      const bool takes = property.way == Way::Told && chance(20);
      return name + (takes ? "-= " : "+= ") + expression(member, scope, 1) + ';';
    }
    const bool assigns = property.op.empty() || (property.way == Way::Told && chance(40));
    return name + (assigns ? ":=" : property.op + '=') + ' ' + expression(property.kind, scope, 2) +
           ';';
  }

  std::vector<Property> properties_;
  std::set<std::string> written_;  ///< The properties that a binding writes.
  std::vector<Method> callbacks_;
  std::vector<Method> upcalls_;
};

}  // namespace

std::string random_protocol(const std::string& name, std::uint64_t seed) {
  return ProtocolGenerator{seed}.run(name);
}

}  // namespace parley::fuzz
