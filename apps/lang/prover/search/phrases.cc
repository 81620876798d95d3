// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/search/phrases.h"

#include <algorithm>
#include <functional>
#include <map>

#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/comma_separated.h"

namespace parley::mommie::prover {
namespace {

constexpr std::size_t gaps_max = 3;
/// The position of the gap follows it as one digit. No source contains this character.
constexpr char gap_mark = '\x01';

bool is_gap(const Expr& expression) {
  const Op op = expression.op;
  if (op == Op::Field || op == Op::At) return is_gap(expression.operands[0]);
  return op == Op::Local || op == Op::Me || op == Op::Variable || op == Op::VariableOf;
}

/// Equal for two gaps that have the same value.
std::string identity_of(const Expr& gap) {
  std::string text = std::to_string(static_cast<int>(gap.op)) + '.' + std::to_string(gap.index);
  for (const Expr& operand : gap.operands) text.append("(").append(identity_of(operand)) += ')';
  return text;
}

bool can_stand_in_lemma(const Program& program, const Definition& definition) {
  bool is_fit = !definition.has_world;
  for_each_expression(definition.value, [&](const Expr& part) {
    is_fit = is_fit && part.patterns.empty() && part.op != Op::External &&
             (part.op != Op::Definition ||
              can_stand_in_lemma(program, called_definition(program, part)));
  });
  return is_fit;
}

class PhraseWriter {
 public:
  explicit PhraseWriter(const Program& program) : program_(program) {}

  std::optional<Phrase> finish(std::string text) {
    if (is_refused_ || gaps_.size() > gaps_max) return std::nullopt;
    return Phrase{std::move(text), std::move(gaps_)};
  }

  std::string gap(const Name& name) {
    auto found = std::ranges::find(gaps_, name.text, &Name::text);
    if (found == gaps_.end()) found = gaps_.insert(found, name);
    if (name.role != nowhere) found->role = name.role;
    return {gap_mark, static_cast<char>('0' + (found - gaps_.begin()))};
  }

  std::string text(const Expr& expression) {
    const std::vector<Expr>& operands = expression.operands;
    if (is_gap(expression)) return gap({identity_of(expression), expression.type});
    if (const auto sign = signs().find(expression.op); sign != signs().end()) {
      const std::string left = operand(operands[0], expression);
      return left + sign->second + operand(operands[1], expression);
    }
    switch (expression.op) {
      case Op::Literal:
        return words_of({program_, {}}, expression.type, expression.value);
      case Op::None:
        return "NONE";
      case Op::Constant:
        return program_.constants[expression.index].name;
      case Op::Set:
        return '{' + list(operands) + '}';
      case Op::Some:
        return "SOME(" + list(operands) + ')';
      case Op::DigestOf:
        return "DIGEST(" + list(operands) + ')';
      case Op::Keys:
        return "KEYS(" + list(operands) + ')';
      case Op::Card:
        return (operands[0].type.kind == TypeKind::Set ? "CARD(" : "LEN(") + list(operands) + ')';
      case Op::Nth:  // Programs order two nodes in this way, which is always defined.
        is_refused_ |= operands[0].op != Op::Set || operands[0].operands.empty() ||
                       operands[1].op != Op::Literal || operands[1].value.number() != 0;
        return "NTH(" + list(operands) + ')';
      case Op::Definition:
        return call(expression);
      default:
        is_refused_ = true;
        return {};
    }
  }

 private:
  static const std::map<Op, const char*>& signs() {
    static const std::map<Op, const char*> table{{Op::Equal, " == "},
                                                 {Op::Differs, " != "},
                                                 {Op::Less, " < "},
                                                 {Op::AtMost, " <= "},
                                                 {Op::SubsetEq, " SUBSETEQ "},
                                                 {Op::In, " IN "},
                                                 {Op::Plus, " + "},
                                                 {Op::Minus, " - "},
                                                 {Op::Times, " * "},
                                                 {Op::Div, " DIV "},
                                                 {Op::Mod, " MOD "},
                                                 {Op::Range, " .. "},
                                                 {Op::Union, " UNION "},
                                                 {Op::Intersect, " INTERSECT "},
                                                 {Op::Without, " MINUS "}};
    return table;
  }

  std::string operand(const Expr& part, const Expr& whole) {
    const bool is_product = part.op == Op::Times || part.op == Op::Div || part.op == Op::Mod;
    const bool binds_tighter = (whole.type.kind == TypeKind::Bool && part.type != whole.type) ||
                               (is_product && (whole.op == Op::Plus || whole.op == Op::Minus));
    return signs().contains(part.op) && !binds_tighter ? '(' + text(part) + ')' : text(part);
  }

  std::string list(const std::vector<Expr>& expressions) {
    std::vector<std::string> texts;
    texts.reserve(expressions.size());
    for (const Expr& one : expressions) texts.push_back(text(one));
    return comma_separated(texts);
  }

  std::string call(const Expr& expression) {
    const Definition& called = called_definition(program_, expression);
    is_refused_ |= !can_stand_in_lemma(program_, called);
    std::string name = called.name;
    if (expression.role != nowhere) {
      const Expr me{.op = Op::Me, .type = {.kind = TypeKind::Principal}};
      name = program_.roles[expression.role].name + '[' +
             gap({identity_of(me), me.type, expression.role}) + "]." + name;
    }
    return expression.operands.empty() ? name : name + '(' + list(expression.operands) + ')';
  }

  const Program& program_;
  std::vector<Name> gaps_;
  bool is_refused_ = false;
};

class ConditionCollector {
 public:
  explicit ConditionCollector(const Program& program) : program_(program) {}

  std::vector<Phrase> run() {
    const auto look = [&](const Expr& part) { add_comparison(part); };
    for (const Property& property : program_.properties) {
      if (property.kind == PropertyKind::Invariant) for_each_expression(property.parts[0], look);
    }
    for (const Definition& one : program_.definitions) for_each_expression(one.value, look);
    for (const Role& role : program_.roles) {
      for (const Variable& variable : role.variables) {
        for_each_expression(variable.first, look);
        add_value(variable.first);
      }
      for (const Transition& transition : role.transitions) {
        for_each_expression(transition, look);
        for_each_statement(transition.body, [&](const Statement& statement) {
          if (statement.kind == StatementKind::Assign || statement.kind == StatementKind::Publish)
            add_value(statement.values[0]);
        });
      }
    }
    return std::move(phrases_);
  }

 private:
  void add(std::optional<Phrase> phrase) {
    if (!phrase || phrase->gaps.empty()) return;
    const auto is_same = [&](const Phrase& other) {
      return other.text == phrase->text &&
             std::ranges::equal(other.gaps, phrase->gaps, {}, &Name::type, &Name::type);
    };
    if (std::ranges::none_of(phrases_, is_same)) phrases_.push_back(*std::move(phrase));
  }

  void add_comparison(const Expr& part) {
    if (part.type.kind != TypeKind::Bool || is_gap(part)) return;
    if (part.op == Op::Definition || !std::ranges::all_of(part.operands, is_gap))
      add(phrase_of(program_, part));
  }

  void add_value(const Expr& value) {
    if (value.op == Op::RecordOf || value.op == Op::If) {
      for (const Expr& part : value.operands) add_value(part);
    }
    const TypeKind kind = value.type.kind;
    if (is_gap(value) || kind == TypeKind::Bool || kind == TypeKind::Set) return;
    PhraseWriter writer{program_};
    const std::string target = writer.gap({"", value.type});
    add(writer.finish(target + " == " + writer.text(value)));
  }

  const Program& program_;
  std::vector<Phrase> phrases_;
};

}  // namespace

std::vector<std::string> Phrase::filled(const std::vector<Name>& names) const {
  std::vector<std::string> texts;
  std::vector<std::size_t> uses;
  const std::function<void()> extend = [&] {
    if (uses.size() == gaps.size()) {
      std::string& result = texts.emplace_back(text);
      for (std::size_t at = result.find(gap_mark); at != std::string::npos;
           at = result.find(gap_mark)) {
        result.replace(at, 2, names[uses[static_cast<std::size_t>(result[at + 1] - '0')]].text);
      }
      return;
    }
    const Name& gap = gaps[uses.size()];
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (names[i].type != gap.type || std::ranges::contains(uses, i)) continue;
      if (gap.role != nowhere && gap.role != names[i].role) continue;
      uses.push_back(i);
      extend();
      uses.pop_back();
    }
  };
  extend();
  return texts;
}

std::optional<Phrase> phrase_of(const Program& program, const Expr& expression) {
  PhraseWriter writer{program};
  return writer.finish(writer.text(expression));
}

std::vector<Phrase> conditions_of(const Program& program) {
  return ConditionCollector{program}.run();
}

}  // namespace parley::mommie::prover
