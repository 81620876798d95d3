// SPDX-License-Identifier: Apache-2.0
//
// The expressions and types that .ado adds to MOMMIE's, and those of MOMMIE that it lacks.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"
#include "apps/lang/mommie/evaluate.h"

namespace parley::ado::front {
namespace {

bool is_word(const syntax::Expression& tree, std::string_view word) {
  return tree.form == syntax::Form::Word && tree.text == word;
}

constexpr std::string_view how_to_read_answers =
    "compare it with FAIL, or read its .status or its .value";

}  // namespace

Type SourceAnalyzer::type(const syntax::TypeName& source) {
  const std::string& name = source.name.text;
  if (types_.contains(name) && source.arguments.empty()) return Analyzer::type(source);
  if (name == "Principal" || name == "Digest") return unsupported(source.span, name).type;
  static const std::map<std::string, std::string> others = {
      {"string", "Bytes"}, {"String", "Bytes"}, {"int", "Int"}, {"bool", "Bool"}, {"nat", "Nat"}};
  const auto other = others.find(name);
  if (other == others.end() && name != "void") return Analyzer::type(source);
  diagnostics_.error("M0103", source.name.span, "expected a type, found '" + name + "'")
      .suggest(name == "void" ? "leave out the type if there is no result"
                              : "write " + other->second);
  return {};
}

Expr SourceAnalyzer::expression(const Tree& tree, Scope& scope, const Type& expected) {
  using syntax::Form;
  switch (tree.form) {
    case Form::Word:
      return own_word(tree, scope, expected);
    case Form::Name:
      return own_name(tree, scope, expected);
    case Form::Call:
    case Form::Method:
    case Form::Mode:
      return own_call(tree, scope, expected);
    case Form::Field:
      return own_field(tree, scope);
    case Form::MapOf:
      return empty_map(tree, scope, expected);
    case Form::ForAll:
    case Form::Exists:
      return over_list(tree, scope);
    case Form::Choose:
      return unsupported(tree.span, "CHOOSE");
    case Form::Next:
      return unsupported(tree.span, "a prime");
    case Form::Known:
    case Form::KnownSet:
    case Form::Published:
    case Form::PublishedSet:
    case Form::InputEvent:
    case Form::OutputEvent:
      return unsupported(tree.span, "a statement or an event");
    default:
      break;
  }
  const bool compares = tree.form == Form::Operator && (tree.text == "==" || tree.text == "!=");
  if (compares && (is_word(tree.operands[0], "FAIL") || is_word(tree.operands[1], "FAIL"))) {
    return failure_test(tree, scope);
  }
  return Analyzer::expression(tree, scope, expected);
}

Expr SourceAnalyzer::misplaced(const SourceSpan& span, std::string message, std::string help) {
  diagnostics_.error("A0012", span, std::move(message)).suggest(std::move(help));
  return {.span = span};
}

Expr SourceAnalyzer::unsupported(const SourceSpan& span, const std::string& what) {
  diagnostics_.error("A0011", span, what + " is not available in an .ado source")
      .suggest(what == "ME" || what == "Principal"
                   ? "a client is a Client, and CALLER is the one that calls"
                   : "");
  return {.span = span};
}

Expr SourceAnalyzer::own_word(const Tree& tree, Scope& scope, const Type& expected) {
  const std::string& text = tree.text;
  if (text == "TRUE" || text == "FALSE" || text == "NONE") return word(tree, scope);
  if (text == "AT" || text == "IDLE") return clients(tree);
  if (text == "CALLER") {
    const bool has_caller = context_ == Context::Method || context_ == Context::Procedure;
    return has_caller ? slot_term(*scope.frame, 0, tree.span)
                      : misplaced(tree.span, "CALLER is allowed only in a method or a procedure");
  }
  if (text == "LEAST") {
    // The type may be unknown because of an earlier error.
    if (expected.kind == TypeKind::Unknown && !is_generic_ && !diagnostics_.has_errors()) {
      diagnostics_.error("A0013", tree.span, "cannot infer the type of LEAST")
          .suggest("use it where the type is known, such as after ':=', 'return', ELSE or '=='");
    }
    return least(expected, tree.span);
  }
  if (text == "FAIL") return misplaced(tree.span, "FAIL is allowed only after '==' or '!='");
  if (text == "this") return misplaced(tree.span, "expected '.' and a name after 'this'");
  return unsupported(tree.span, text);
}

Expr SourceAnalyzer::clients(const Tree& tree) {
  if (context_ != Context::Property) {
    return misplaced(tree.span, tree.text + " is allowed only in a property of a DApp");
  }
  std::uint32_t position = size_of(dapp().labels);
  for (const Tree& label : tree.operands) {
    const auto found = labels_.find(label.text);
    if (found == labels_.end()) {
      diagnostics_.error("A0034", label.span, "no procedure has a block '" + label.text + "'")
          .suggest(nearest(label.text, labels_));
      return {.span = tree.span};
    }
    use(label.span, found->second.symbol);
    position = found->second.index;
  }
  return {.op = Op::Variable,
          .type = set_of(bytes_type()),
          .span = tree.span,
          .index = size_of(dapp().parts) + position,
          .role = dapp().view_role};
}

Scope::Local* SourceAnalyzer::find_local(Scope& scope, const std::string& name) {
  const auto found =
      std::ranges::find(scope.locals.rbegin(), scope.locals.rend(), name, &Scope::Local::name);
  return found == scope.locals.rend() ? nullptr : &*found;
}

Expr SourceAnalyzer::own_name(const Tree& tree, Scope& scope, const Type& expected) {
  if (std::optional<Expr> state = specification_state(tree, scope)) return *std::move(state);
  if (context_ != Context::Procedure) return name(tree, scope, expected);
  if (answer_of(tree, scope)) {
    diagnostics_.error("A0033", tree.span, "'" + tree.text + "' is an answer, not a value")
        .suggest(std::string{how_to_read_answers});
    return {.span = tree.span};
  }
  const Scope::Local* local = find_local(scope, tree.text);
  const auto special = routine_.locals.find(local == nullptr ? nowhere : local->slot);
  const bool is_object =
      special != routine_.locals.end() && special->second.kind == SpecialLocal::Kind::Object;
  if (!is_object && part_named(tree, scope) == nowhere) return name(tree, scope, expected);
  return misplaced(tree.span, "a procedure can use '" + tree.text + "' only to call its methods",
                   "only properties can read the state of an object");
}

Expr SourceAnalyzer::own_call(const Tree& tree, Scope& scope, const Type& expected) {
  const bool is_property = context_ == Context::Invariant || context_ == Context::Property;
  if (tree.form != syntax::Form::Call) {
    if (context_ == Context::Procedure) return remote_value(tree);
    if (is_property && tree.form == syntax::Form::Method) return reading_call(tree, scope);
    const bool is_method = context_ == Context::Method;
    diagnostics_
        .error("A0020", tree.span,
               is_method ? "a method cannot call a method"
                         : "a remote step is allowed only in a procedure")
        .suggest(is_method     ? "call other objects from a DApp, and share code with DEFINE"
                 : is_property ? "a property calls a reading method without '!', '?' or '+'"
                               : "");
    return {.span = tree.span};
  }
  const std::string& text = tree.text;
  const bool is_unary = tree.operands.size() == 1;
  if (text == "SOME" && is_unary && expected.kind == TypeKind::Option) {
    Expr value = expression(tree.operands.front(), scope, expected.arguments.front());
    const Type option = of(TypeKind::Option, value.type);
    return term(Op::Some, option, tree.span, std::move(value));
  }
  if (text == "LEN" && is_unary && context_ == Context::Procedure) {
    const auto length = routine_.lengths.find(part_named(tree.operands.front(), scope));
    if (length != routine_.lengths.end()) return slot_term(*scope.frame, length->second, tree.span);
  }
  if (definitions_.contains(text) || types_.contains(text)) return call(tree, scope, expected);
  if ((text == "RUNNING" || text == "LATE") && is_unary && context_ == Context::Property) {
    return is_in_lemma_ ? calls_in_progress(tree)
                        : misplaced(tree.span, text + " is allowed only in a LEMMA");
  }
  if (context_ == Context::Method || context_ == Context::Invariant) {
    const auto is_called = [&](const RoutineSource& one) { return one.name.text == text; };
    if (std::ranges::any_of(facts_.back().source->methods, is_called)) {
      if (is_property) return reading_call(tree, scope);
      return own_call({.form = syntax::Form::Method, .span = tree.span}, scope, expected);
    }
  }
  if (text == "DIGEST" || text == "CHAIN" || text == "ANCESTOR")
    return unsupported(tree.span, text);
  const std::string capitals = in_capitals(text);
  if (text == "hash" ||
      (capitals != text && std::ranges::contains(mommie::builtin_functions(), capitals))) {
    diagnostics_.error("M0123", tree.name_span, "'" + text + "' is not declared")
        .suggest(text == "hash" ? "a Map takes any value as its key"
                                : "did you mean '" + capitals + "'?");
    return {.span = tree.span};
  }
  return call(tree, scope, expected);
}

Expr SourceAnalyzer::remote_value(const Tree& tree) {
  const Answer& answer = routine_.answer;
  if (answer.status) {
    diagnostics_.error("A0033", tree.span, "this step gives an answer, not a value")
        .suggest(std::string{how_to_read_answers});
  } else if (answer.value) {
    return *answer.value;
  } else if (!answer.is_wrong) {
    diagnostics_.error("A0033", tree.span, "this method has no result");
  }
  return {.span = tree.span};
}

Expr SourceAnalyzer::own_field(const Tree& tree, Scope& scope) {
  const Tree& whole = tree.operands.front();
  if (is_this(whole)) {
    if (context_ == Context::Procedure && parts_.contains(tree.text)) {
      return own_name({.form = syntax::Form::Name, .span = tree.span, .text = tree.text}, scope,
                      {});
    }
    std::optional<Expr> variable;
    if (scope.role != nowhere) variable = role_name(tree, scope.role, scope);
    if (variable) return *std::move(variable);
    return misplaced(
        tree.name_span, "'" + tree.text + "' is neither a shared variable nor a part",
        scope.role == nowhere ? "" : nearest(tree.text, role_names_[scope.role].variables));
  }
  const std::optional<Answer> answer = answer_of(whole, scope);
  if (!answer) return field(tree, scope);
  if (!answer->status) return {.span = tree.span};
  if (tree.text == "status") return *answer->status;
  if (tree.text == "value" && answer->value) {
    return term(Op::At, answer->value->type.arguments.front(), tree.span, *answer->value,
                number_term(0, tree.span));
  }
  if (tree.text == "value") {
    diagnostics_.error("A0033", tree.span, "this answer has no value")
        .note("a '?' call has a value if its method has a result")
        .note("a push has a value if every path to it invokes the same such method last");
  } else {
    diagnostics_.error("A0033", tree.name_span,
                       "expected 'status' or 'value' of an answer, found '" + tree.text + "'");
  }
  return {.span = tree.span};
}

Expr SourceAnalyzer::failure_test(const Tree& tree, Scope& scope) {
  const Tree& tested = tree.operands[is_word(tree.operands[0], "FAIL") ? 1 : 0];
  const std::optional<Answer> answer = answer_of(tested, scope);
  if (answer && answer->status) {
    return term(tree.text == "==" ? Op::Differs : Op::Equal, boolean(), tree.span, *answer->status,
                status(AnswerStatus::Ok, tree.span));
  }
  const bool is_step = context_ == Context::Procedure && tested.span == routine_.answer.span;
  if (!answer && (is_step || expression(tested, scope).type.kind != TypeKind::Unknown)) {
    diagnostics_.error("A0033", tested.span, "expected an answer to compare with FAIL")
        .suggest("only a '?' call, a pull and a push can fail");
  }
  return {.type = boolean(), .span = tree.span};
}

/// `[k IN {} -> value]` takes the type of its keys from the place where it stands.
Expr SourceAnalyzer::empty_map(const Tree& tree, Scope& scope, const Type& expected) {
  const syntax::Binder& binder = tree.binders.front();
  const Tree& keys = binder.value.front();
  if (expected.kind != TypeKind::Map || keys.form != syntax::Form::Set || !keys.operands.empty()) {
    return binding(tree, Op::MapOf, scope, expected);
  }
  add_slot(scope, binder.name, expected.arguments[0]);
  typed(tree.operands.front(), scope, expected.arguments[1], "the value of each key");
  scope.locals.pop_back();
  return least(expected, tree.span);
}

/// FORALL and EXISTS may range over a list part, as the set of its objects' states.
Expr SourceAnalyzer::over_list(const Tree& tree, Scope& scope) {
  Expr whole{.op = tree.form == syntax::Form::ForAll ? Op::ForAll : Op::Exists,
             .type = boolean(),
             .span = tree.span};
  const std::size_t visible = scope.locals.size();
  for (const syntax::Binder& source : tree.binders) {
    const Tree& range = source.value.front();
    const std::uint32_t part = context_ == Context::Property ? part_named(range, scope) : nowhere;
    if (part == nowhere || !dapp().parts[part].is_list) {
      whole.binders.push_back(binder(source, scope, true));
      continue;
    }
    Expr states = states_of(part, range.span, scope);
    whole.binders.push_back({add_slot(scope, source.name, states.type.arguments.front()), {}});
    whole.binders.back().value.push_back(std::move(states));
  }
  whole.operands.push_back(typed(tree.operands[0], scope, boolean(), "the quantified condition"));
  scope.locals.resize(visible);
  return whole;
}

Expr SourceAnalyzer::states_of(std::uint32_t part, const SourceSpan& span, Scope& scope) {
  const Expr list = part_state(part, span);
  const Type& state = list.type.arguments.front();
  const std::uint32_t slot = hidden_slot(scope, "position", natural());
  Expr states = term(Op::SetOf, set_of(state), span,
                     term(Op::At, state, span, list, slot_term(*scope.frame, slot, span)),
                     literal(boolean(), Value::boolean(true), span));
  states.binders.push_back({slot, {positions(term(Op::Card, natural(), span, list))}});
  return states;
}

Expr SourceAnalyzer::positions(Expr length) {
  const SourceSpan span = length.span;
  return term(Op::Range, set_of(natural()), span, number_term(0, span),
              term(Op::Minus, integer(), span, std::move(length), number_term(1, span)));
}

Expr SourceAnalyzer::least(const Type& type, const SourceSpan& span) {
  if (!may_generate(1, span)) return {.span = span};
  switch (type.kind) {
    case TypeKind::Record: {
      Expr record{.op = Op::RecordOf, .type = type, .span = span, .index = type.index};
      for (const Slot& field : program_.records[type.index].fields) {
        record.operands.push_back(least(field.type, span));
      }
      return record;
    }
    case TypeKind::Set:
    case TypeKind::Map:
      return term(Op::Set, type, span);
    case TypeKind::Seq:
      return term(Op::Seq, type, span);
    case TypeKind::Option:
      return term(Op::None, type, span);
    default:
      return literal(type, least_value(program_, type), span);
  }
}

Expr SourceAnalyzer::status(AnswerStatus value, const SourceSpan& span) const {
  return literal(types_.at("Status").type, Value{static_cast<std::int64_t>(value)}, span);
}

}  // namespace parley::ado::front
