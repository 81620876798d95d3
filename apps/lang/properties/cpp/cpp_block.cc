// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/cpp/cpp_block.h"

#include <utility>

#include "apps/lang/properties/front/analyzer.h"

namespace parley::properties {
namespace {

using Strength = CppPhrase::Strength;

std::string joined_with(const std::vector<std::string>& parts, std::string_view between) {
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : std::string{between}) + part;
  return text;
}

CppPhrase called(const std::string& function, const std::vector<std::string>& arguments) {
  return {.text = function + '(' + joined_with(arguments, ", ") + ')'};
}

}  // namespace

bool begins_defined(const Property& property) {
  bool is_certain = property.first.has_value();
  if (!is_certain) return false;
  for_each_expr(*property.first, [&](const Expr& part) {
    is_certain = is_certain && part.op != Op::Undefined && part.op != Op::Divide;
  });
  return is_certain;
}

std::string CppPhrase::within(Strength least) const {
  return strength < least ? '(' + text + ')' : text;
}

std::string CppPhrase::member(const std::string& name) const {
  return pointer.empty() ? within(Strength::Atom) + '.' + name : pointer + "->" + name;
}

CppText CppBlock::take() {
  flush();
  for (; opened_ > 0; --opened_) out_.close();
  return std::exchange(out_, {});
}

void CppBlock::line(std::string text) {
  flush();
  out_.line(std::move(text));
}

void CppBlock::open(std::string head) {
  flush();
  out_.open(std::move(head));
}

void CppBlock::close(std::string end) {
  flush();
  out_.close(std::move(end));
}

void CppBlock::next_branch() {
  flush();
  out_.otherwise();
}

void CppBlock::append(const CppText& text) {
  flush();
  out_.append(text);
}

void CppBlock::require(const std::string& holds, const std::string& fails) {
  if (known_.insert(holds).second) pending_.emplace_back(holds, fails);
}

std::string CppBlock::exit() const {
  switch (otherwise_) {
    case Otherwise::ReturnFalse:
      return "return false;";
    case Otherwise::ReturnNothing:
      return "return {};";
    case Otherwise::Continue:
      return "continue;";
    case Otherwise::Skip:
      break;
  }
  return {};
}

void CppBlock::flush() {
  if (pending_.empty()) return;
  std::vector<std::string> parts;
  const bool skips = otherwise_ == Otherwise::Skip;
  for (const auto& [holds, fails] : pending_) parts.push_back(skips ? holds : fails);
  pending_.clear();
  if (!skips) return out_.line("if (" + joined_with(parts, " || ") + ") " + exit());
  out_.open("if (" + joined_with(parts, " && ") + ')');
  ++opened_;
}

std::string CppBlock::local(std::string_view wanted, const std::string& type,
                            const std::string& text) {
  std::string name = scope_->claim(wanted);
  line("const " + type + ' ' + name + " = " + text + ';');
  return name;
}

CppPhrase CppBlock::defined(const std::string& name) {
  require(name);
  return {.text = '*' + name, .strength = Strength::Prefix, .pointer = name};
}

std::string CppBlock::typed(const Expr& expression) {
  const CppPhrase phrase = value(expression);
  return expression.op == Op::Number ? "std::uint64_t{" + phrase.text + '}' : phrase.text;
}

std::string CppBlock::key(const std::vector<Expr>& indexes, std::size_t first) {
  std::vector<std::string> parts;
  for (std::size_t i = first; i < indexes.size(); ++i) parts.push_back(typed(indexes[i]));
  const std::string list = joined_with(parts, ", ");
  return parts.size() == 1 ? list : "std::tuple{" + list + '}';
}

void CppBlock::branches(const Expr& expression, const std::function<void(std::string)>& finish) {
  if (expression.op == Op::Undefined) return line(exit());
  if (expression.op != Op::If) {
    const std::string text = value(expression).text;
    flush();
    return finish(text);
  }
  const std::string condition = value(expression.operands[0]).text;
  open("if (" + condition + ')');
  const std::set<std::string> known = known_;
  branches(expression.operands[1], finish);
  known_ = known;
  const bool goes_on = otherwise_ == Otherwise::Continue;
  flush();
  if (goes_on) {
    out_.otherwise();
  } else {
    out_.close();
  }
  branches(expression.operands[2], finish);
  known_ = known;
  if (goes_on) close();
}

std::string CppBlock::optional(const Expr& expression, const Type& type) {
  const bool is_plain = expression.operands.empty();
  if (expression.op == Op::Slot && slots_.optional.contains(expression.index)) {
    return slots_.names[expression.index];
  }
  if (is_plain && expression.op == Op::Property) return names_.properties[expression.index];
  if (is_plain && expression.op == Op::Flow) {
    const Flow& flow = protocol_.flows[expression.index];
    if (!flow.erase && flow.kind != FlowKind::Peers) return names_.flows[expression.index];
  }
  const std::string name = scope_->claim("value");
  const std::string result = "std::optional<" + cpp_type(type) + '>';
  open("const " + result + ' ' + name + " = [&]() -> " + result);
  const std::set<std::string> known = known_;
  const Otherwise otherwise = std::exchange(otherwise_, Otherwise::ReturnNothing);
  branches(expression, [&](const std::string& text) { line("return " + text + ';'); });
  close("}();");
  otherwise_ = otherwise;
  known_ = known;
  return name;
}

CppPhrase CppBlock::value(const Expr& expression) {
  switch (expression.op) {
    case Op::Number:
      return {.text = std::to_string(expression.number)};
    case Op::Bool:
      return {.text = expression.number != 0 ? "true" : "false"};
    case Op::Text:
      return {.text = "std::string(" + cpp_literal(expression.text) + ", " +
                      std::to_string(expression.text.size()) + ')'};
    case Op::FullSet:
      return {.text = "IntegerSet::full()"};
    case Op::Slot:
      if (slots_.optional.contains(expression.index))
        return defined(slots_.names[expression.index]);
      return {.text = slots_.names[expression.index]};
    case Op::Property:
      return property(expression);
    case Op::Flow:
      return flow(expression);
    case Op::Surrounding:
      return surrounding(expression);
    case Op::Ask:
      return ask(expression);
    case Op::Set:
      return members(expression);
    case Op::Undefined:
      require("false", "true");
      // Part of a pair that nobody compares with anything, it may have no type.
      return {.text = expression.type.kind == TypeKind::Unknown ? "{}"
                                                                : cpp_type(expression.type) + "{}"};
    case Op::If:
      return defined(optional(expression, expression.type));
    case Op::Defined:
      return {.text =
                  optional(expression.operands[0], expression.operands[0].type) + ".has_value()"};
    case Op::Delay:
      return delayed(expression);
    default:
      return expression.operands.size() == 2 ? binary(expression) : unary(expression);
  }
}

CppPhrase CppBlock::property(const Expr& expression) {
  const Property& of = protocol_.properties[expression.index];
  const std::string& name = names_.properties[expression.index];
  if (!of.indexes.empty()) return entry(name, expression.operands, 0);
  // Nothing takes away what components begin with.
  if (at_components_ && begins_defined(of)) known_.insert(name);
  return defined(name);
}

CppPhrase CppBlock::entry(const std::string& table, const std::vector<Expr>& indexes,
                          std::size_t first) {
  const std::string under = key(indexes, first);
  return defined(local("found", "auto*", "find_entry(" + table + ", " + under + ')'));
}

CppPhrase CppBlock::flow(const Expr& expression) {
  const Flow& of = protocol_.flows[expression.index];
  const std::string& name = names_.flows[expression.index];
  const std::vector<Expr>& operands = expression.operands;
  if (of.erase) return taken(expression);
  if (of.kind == FlowKind::Peer) {
    const std::string peer = value(operands[0]).text;
    const std::string under = operands.size() == 1 ? "" : ", " + key(operands, 1);
    return defined(local("found", "auto*", "find_entry_of(" + peer + ", " + name + under + ')'));
  }
  if (of.kind == FlowKind::Peers) {
    const std::string type = cpp_type(protocol_.properties[of.property].type);
    const std::string under = operands.empty() ? "" : ", " + key(operands);
    return defined(local(
        "others", "std::optional<" + type + '>',
        "fold_others<" + cpp_fold(of.fold) + ", " + type + ">(self(), " + name + under + ')'));
  }
  return operands.empty() ? defined(name) : entry(name, operands, 0);
}

CppPhrase CppBlock::taken(const Expr& expression) {
  const std::string under = expression.operands.empty() ? "NoKey{}" : key(expression.operands);
  const std::string call =
      "take_offered(" + names_.flows[expression.index] + ", " + under + ", taker(), ";
  if (takes_ == nullptr) return {.text = local("work", "IntegerSet", call + "[](IntegerSet&) {})")};
  std::string name = scope_->claim("work");
  open("const IntegerSet " + name + " = " + call + "[&](IntegerSet& turn)");
  line("turn &= set_of(" + optional(*takes_, takes_->type) + ", NoKey{});");
  close("});");
  return {.text = std::move(name)};
}

CppPhrase CppBlock::surrounding(const Expr& expression) const {
  switch (static_cast<Surrounding>(expression.index)) {
    case Surrounding::Epoch:
      return {.text = "surroundings_.epoch.value"};
    case Surrounding::View:
      return {.text = "surroundings_.view"};
    case Surrounding::Self:
      return {.text = "self()"};
    case Surrounding::Peers:
      return {.text = "peers()"};
    case Surrounding::Size:
      return {.text = "siblings_.size()"};
    case Surrounding::Now:
      break;
  }
  return {.text = "ticks_"};
}

CppPhrase CppBlock::ask(const Expr& expression) {
  std::vector<std::string> arguments = {"application", names_.upcalls[expression.index]};
  for (const Expr& operand : expression.operands) arguments.push_back(typed(operand));
  return {.text = local("answer", "bool", called("ask", arguments).text)};
}

CppPhrase CppBlock::delayed(const Expr& expression) {
  const Delay& delay = protocol_.delays[expression.index];
  std::string state = names_.delays[expression.index];
  std::vector<std::string> under;
  for (std::size_t i = 0; i < delay.slots.size(); ++i) under.push_back(slots_.names[i]);
  if (under.size() == 1) state += '[' + under.front() + ']';
  if (under.size() > 1) state += "[{" + joined_with(under, ", ") + "}]";
  const std::string now = optional(expression.operands[0], expression.type);
  const std::string wait = delay.time.count() > 0
                               ? "ticks_of(0, Duration{" + std::to_string(delay.time.count()) +
                                     "}, surroundings_.period)"
                               : std::to_string(delay.rounds);
  return defined(local("seen", "std::optional<" + cpp_type(expression.type) + '>',
                       state + ".see(" + now + ", ticks_, " + wait + ')'));
}

CppPhrase CppBlock::members(const Expr& expression) {
  if (expression.operands.empty()) return {.text = "IntegerSet{}"};
  std::vector<std::string> list;
  for (const Expr& operand : expression.operands) {
    const std::string text = value(operand).text;
    list.push_back(operand.type.kind == TypeKind::Address ? "number_of(" + text + ')' : text);
  }
  return called("set_with", list);
}

CppPhrase CppBlock::unary(const Expr& expression) {
  const CppPhrase operand = value(expression.operands.front());
  switch (expression.op) {
    case Op::Not:
      return {.text = '!' + operand.within(Strength::Prefix), .strength = Strength::Prefix};
    case Op::Whole:
      return {.text = operand.member("is_whole()")};
    case Op::Card:
      return {.text = operand.member("size()")};
    case Op::Below:
      return called("IntegerSet::of", {"1", operand.text});
    case Op::First:
      return {.text = operand.member("first")};
    default:
      return {.text = operand.member("second")};
  }
}

CppPhrase CppBlock::binary(const Expr& expression) {
  const CppPhrase left = value(expression.operands[0]);
  const CppPhrase right = value(expression.operands[1]);
  const auto infix = [&](const char* sign, Strength strength, Strength inside) -> CppPhrase {
    return {.text = left.within(inside) + ' ' + sign + ' ' + right.within(inside),
            .strength = strength};
  };
  switch (expression.op) {
    case Op::And:
      return infix("&&", Strength::Logic, Strength::Comparison);
    case Op::Or:
      return infix("||", Strength::Logic, Strength::Comparison);
    case Op::Equal:
      return infix("==", Strength::Comparison, Strength::Prefix);
    case Op::Less:
      return infix("<", Strength::Comparison, Strength::Prefix);
    case Op::AtMost:
      return infix("<=", Strength::Comparison, Strength::Prefix);
    case Op::Union:
      return infix("|", Strength::Operator, Strength::Prefix);
    case Op::Intersect:
      return infix("&", Strength::Operator, Strength::Prefix);
    case Op::Without:
      return infix("-", Strength::Operator, Strength::Prefix);
    case Op::In: {
      const bool is_address = expression.operands[0].type.kind == TypeKind::Address;
      const std::string number = is_address ? "number_of(" + left.text + ')' : left.text;
      return {.text = right.member("contains(" + number + ')')};
    }
    case Op::SubsetEq:
      return {.text = left.member("subset_of(" + right.text + ')')};
    case Op::Contiguous:
      return {.text = left.member("contiguous_from(" + right.text + ')')};
    case Op::Plus:
      return called("saturating_add", {left.text, right.text});
    case Op::Minus:
      return called("saturating_subtract", {left.text, right.text});
    case Op::Times:
      return called("saturating_multiply", {left.text, right.text});
    case Op::Divide:
      return defined(local("quotient", "std::optional<std::uint64_t>",
                           called("divide", {left.text, right.text}).text));
    case Op::Range:
      return called("IntegerSet::of", {left.text, right.text});
    case Op::Above:
      return called("above", {left.text, right.text});
    default:
      return {.text = cpp_type(expression.type) + '{' + left.text + ", " + right.text + '}'};
  }
}

}  // namespace parley::properties
