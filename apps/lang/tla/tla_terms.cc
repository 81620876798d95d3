// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/tla/tla_terms.h"

#include <algorithm>

namespace parley::tla {
namespace {

Layout comma() {
  return "," + Layout::line();
}

Binds binding_of(std::string_view op) {
  static const std::vector<std::pair<std::string_view, Binds>> table = {
      {"=>", Binds::Implies},   {"~>", Binds::Implies},    {"/\\", Binds::Junction},
      {"\\/", Binds::Junction}, {"\\cup", Binds::Sets},    {"\\cap", Binds::Sets},
      {"\\", Binds::Sets},      {"\\X", Binds::Sets},      {"..", Binds::Range},
      {"+", Binds::Sum},        {"-", Binds::Sum},         {"%", Binds::Sum},
      {"*", Binds::Product},    {"\\div", Binds::Product}, {"@@", Binds::Sets},
      {"\\o", Binds::Product}};
  const auto found = std::find_if(table.begin(), table.end(),
                                  [&](const auto& entry) { return entry.first == op; });
  return found == table.end() ? Binds::Compare : found->second;
}

bool is_associative(std::string_view op) {
  return op == "/\\" || op == "\\/" || op == "\\cup" || op == "\\cap" || op == "+" || op == "*" ||
         op == "\\o";
}

Layout in_parentheses(const Layout& layout) {
  return "(" + layout.aligned() + ")";
}

/// As an operand of something that binds like `around`.
Layout operand(const Term& term, Binds around) {
  return term.binds > around ? term.layout : in_parentheses(term.layout);
}

/// In brackets; lines are full, or have one part each.
Term enclosed(const std::string& open, const std::vector<Layout>& parts, const char* close,
              bool full = false) {
  Layout inside;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Layout part = i == 0 ? parts[i] : Layout::line() + parts[i];
    inside += (full ? part.grouped() : part) + (i + 1 < parts.size() ? "," : "");
  }
  return {(open + inside.aligned() + close).grouped(), Binds::Whole, "("};
}

Term bracketed(const char* open, const Layout& inside, const char* close) {
  return {(open + inside.indented() + close).grouped(), Binds::Whole, "("};
}

/// A parser takes `{x \in S` for the beginning of a filter.
Layout set_member(const Term& term) {
  const bool may_begin_with_in =
      term.op == "\\in" || term.binds == Binds::Implies || term.binds == Binds::Junction;
  return may_begin_with_in ? in_parentheses(term.layout) : term.layout;
}

std::vector<Layout> layouts(const Terms& terms) {
  std::vector<Layout> list;
  for (const Term& term : terms) list.push_back(term.layout.aligned());
  return list;
}

std::vector<Layout> pairs(const NamedTerms& terms, const std::string& between) {
  std::vector<Layout> list;
  for (const auto& [name, term] : terms) {
    list.push_back((name + between + term.layout).grouped());
  }
  return list;
}

}  // namespace

Term infix(const Term& left, std::string_view op, const Term& right) {
  const Binds binds = binding_of(op);
  const bool chains = left.op == op && is_associative(op);
  const Layout first = chains ? left.layout : operand(left, binds);
  const Layout second = operand(right, binds);
  if (op == "..") return {first + ".." + second, binds, op};
  // What has brackets may begin on this line and end on another one.
  const Layout rest =
      right.op == "(" ? " " + second : (Layout::line() + second.aligned()).indented().grouped();
  return {first + (" " + std::string{op}) + rest, binds, op};
}

Term prefixed(std::string_view op, const Term& operand) {
  const Layout inside =
      operand.binds == Binds::Whole ? operand.layout : in_parentheses(operand.layout);
  return {std::string{op} + inside, op == "-" ? Binds::Sum : op == "~" ? Binds::Not : Binds::Sets};
}

Term negated(const Term& term) {
  return prefixed("~", term);
}

Layout bullets(const Terms& terms, std::string_view bullet) {
  std::vector<Layout> lines;
  for (const Term& term : terms) lines.push_back(std::string{bullet} + term.layout.aligned());
  return joined(lines, Layout::new_line()).aligned();
}

Term conjunction(const Terms& conjuncts) {
  if (conjuncts.empty()) return {"TRUE", Binds::Whole, "TRUE"};
  if (conjuncts.size() == 1) return conjuncts.front();
  // With bullets no conjunct needs parentheses.
  std::vector<Layout> parts;
  for (const Term& term : conjuncts) {
    const bool weak = term.binds <= Binds::Junction && term.op != "/\\";
    const Layout inside = term.layout.aligned();
    parts.push_back(weak ? Layout{"", "("} + inside + Layout{"", ")"} : inside);
  }
  const Layout between = Layout::line() + "/\\ ";
  return {(Layout{"/\\ ", ""} + joined(parts, between)).aligned().grouped(), Binds::Junction,
          "/\\"};
}

Term number(std::int64_t value) {
  return {std::to_string(value), value < 0 ? Binds::Sum : Binds::Whole};
}

Term call(std::string name, const Terms& arguments) {
  if (arguments.empty()) return name;
  return enclosed(name + "(", layouts(arguments), ")", true);
}

Term applied(const Term& function, const Term& argument) {
  return operand(function, Binds::Product) + "[" + argument.layout.aligned() + "]";
}

Term field(const Term& record, const std::string& name) {
  return operand(record, Binds::Product) + "." + name;
}

Term set(const Terms& members) {
  if (members.empty()) return {"{}", Binds::Whole, "{}"};
  std::vector<Layout> list;
  for (const Term& member : members) list.push_back(set_member(member).aligned());
  return enclosed("{", list, "}", true);
}

Term tuple(const Terms& members) {
  return enclosed("<<", layouts(members), ">>", true);
}

Term record_set(const NamedTerms& fields) {
  if (fields.empty()) return set({"<<>>"});
  std::vector<Layout> parts;
  for (const auto& [name, values] : fields) parts.push_back(name + " : " + values.layout);
  return ("[" + joined(parts, Layout{","} + Layout::line()).aligned() + "]").grouped();
}

Term record(const NamedTerms& fields) {
  if (fields.empty()) return "<<>>";  // TLA+ has no record without fields.
  return enclosed("[", pairs(fields, " |-> "), "]");
}

Term function(const std::string& name, const Term& domain, const Term& value) {
  return function({{name, domain}}, value);
}

Term function(const NamedTerms& bounds, const Term& value) {
  const Layout over = joined(pairs(bounds, " \\in "), ", ");
  return bracketed("[", over + " |->" + Layout::line() + value.layout, "]");
}

Term except(const Term& function, const NamedTerms& changes) {
  return bracketed(
      "[", function.layout + " EXCEPT" + Layout::line() + joined(pairs(changes, " = "), comma()),
      "]");
}

Term lambda(const std::string& name, const Term& value) {
  return {
      ("LAMBDA " + name + " :" + (Layout::line() + value.layout.aligned()).indented()).grouped(),
      Binds::Open};
}

Term filtered(const Term& name, const Term& from, const Term& condition) {
  return bracketed(
      "{",
      name.layout + " \\in " + from.layout + " :" + Layout::line() + condition.layout.aligned(),
      "}");
}

Term image(const Term& value, const NamedTerms& from) {
  return bracketed(
      "{", set_member(value) + " :" + Layout::line() + joined(pairs(from, " \\in "), comma()), "}");
}

Term if_else(const Term& condition, const Term& yes, const Term& no) {
  return {("IF " + condition.layout.aligned() + Layout::line() + "THEN " + yes.layout.aligned() +
           Layout::line() + "ELSE " + no.layout.aligned())
              .aligned()
              .grouped(),
          Binds::Open};
}

Term let(const NamedTerms& definitions, const Term& value) {
  if (definitions.empty()) return value;
  const Layout inside = joined(pairs(definitions, " == "), Layout::new_line()).aligned();
  return {("LET " + inside + Layout::line() + "IN  " + value.layout.aligned()).aligned().grouped(),
          Binds::Open};
}

Term quantified(std::string_view quantifier, const NamedTerms& bounds, const Term& condition) {
  if (bounds.empty()) return condition;
  const Layout head = std::string{quantifier} + " " +
                      joined(pairs(bounds, " \\in "), comma()).aligned().grouped() + " :";
  return {(head + (Layout::line() + condition.layout.aligned()).indented()).aligned().grouped(),
          Binds::Open};
}

Term united(const Terms& sets) {
  std::vector<Term> parts;
  for (const Term& one : sets) {
    if (one.op != "{}") parts.push_back(one);
  }
  if (parts.empty()) return set({});
  Term all = parts.front();
  for (std::size_t i = 1; i < parts.size(); ++i) all = infix(all, "\\cup", parts[i]);
  return all;
}

}  // namespace parley::tla
