// SPDX-License-Identifier: Apache-2.0
//
// Procedures. Each is checked once by itself, and its body is then analyzed again at every call,
// in the caller's frame. Later stages see only the resulting statements.
#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/token.h"

namespace parley::mommie {
namespace {

/// How many statements and expressions calls and nested updates may generate in one program.
constexpr std::size_t expansion_max = 200'000;
constexpr std::uint32_t calls_depth_max = 16;

}  // namespace

bool Analyzer::may_expand(std::size_t size, const SourceSpan& span) {
  if (expansion_ > expansion_max) return false;
  expansion_ += size;
  if (expansion_ <= expansion_max) return true;
  diagnostics_
      .error("M0219", span,
             "procedure calls and nested updates expand to more than " +
                 std::to_string(expansion_max) + " statements and expressions")
      .suggest("each call copies the body of its procedure; call large procedures in fewer places");
  return false;
}

/// `arguments` are empty when the procedure is checked by itself.
std::vector<Statement> Analyzer::procedure_body(const syntax::Procedure& source,
                                                std::vector<Expr> arguments, Scope& scope) {
  std::vector<Statement> result;
  std::vector<Scope::Local> of_caller = std::exchange(scope.locals, {});
  for (std::size_t i = 0; i < source.parameters.size(); ++i) {
    const syntax::Parameter& parameter = source.parameters[i];
    const std::uint32_t slot = add_slot(scope, parameter.name, type(parameter.type));
    scope.locals.back().is_assignable = true;
    if (i >= arguments.size()) continue;
    result.push_back({.kind = StatementKind::Let, .span = arguments[i].span, .index = slot});
    result.back().values.push_back(std::move(arguments[i]));
  }
  std::vector<Statement> body = block(source.body, scope);
  std::move(body.begin(), body.end(), std::back_inserter(result));
  scope.locals = std::move(of_caller);
  return result;
}

void Analyzer::check_procedure(std::uint32_t role, std::uint32_t procedure) {
  if (procedures_checked_[procedure] != Checked::No) return;
  const syntax::Procedure& source = source_.roles[role].procedures[procedure];
  const std::size_t reported = diagnostics_.size();
  const std::uint32_t patterns = program_.patterns_count;
  std::map<std::string, SourceSpan> taken;
  for (const syntax::Parameter& parameter : source.parameters) claim(taken, parameter.name);

  procedures_checked_[procedure] = Checked::InProgress;
  ++procedures_depth_;
  Frame frame;
  Scope scope{.frame = &frame, .role = role, .has_me = true, .in_body = true};
  procedure_body(source, {}, scope);
  --procedures_depth_;
  program_.patterns_count = patterns;
  const bool is_right = diagnostics_.size() == reported && reported < diagnostics_kept_max;
  procedures_checked_[procedure] = is_right ? Checked::Right : Checked::Wrong;

  const auto named = role_names_[role].procedures.find(source.name.text);
  if (named == role_names_[role].procedures.end() || named->second.index != procedure) return;
  std::string& description = symbols_.symbols[named->second.symbol].description;
  description += '(';
  for (std::size_t i = 0; i < source.parameters.size(); ++i) {
    description.append(i == 0 ? "" : ", ")
        .append(text(frame[i].type))
        .append(" ")
        .append(frame[i].name);
  }
  description += ')';
}

void Analyzer::unknown_procedure(const syntax::Name& name, std::uint32_t role) {
  const RoleNames& names = role_names_[role];
  std::string help = nearest(name.text, names.procedures);
  if (names.outputs.contains(name.text)) help = "write OUTPUT " + name.text + "(...);";
  if (names.functions.contains(name.text) || names.definitions.contains(name.text)) {
    help = "a function has a result: write Type x <- " + name.text + "(...);";
  }
  if (types_.contains(name.text)) {
    help = "to send a statement, write PUBLISH [ME, verifiers, auditors] " + name.text + "(...);";
  }
  diagnostics_.error("M0217", name.span, "the role has no PROCEDURE '" + name.text + "'")
      .suggest(help);
}

void Analyzer::call_procedure(const syntax::Statement& source, std::vector<Statement>& out,
                              Scope& scope) {
  const auto& table = role_names_[scope.role].procedures;
  const auto found = table.find(source.name.text);
  if (found == table.end()) return unknown_procedure(source.name, scope.role);
  use(source.name.span, found->second.symbol);
  const std::uint32_t number = found->second.index;
  const syntax::Procedure& procedure = source_.roles[scope.role].procedures[number];
  if (procedures_checked_[number] == Checked::InProgress) {
    diagnostics_.error("M0218", source.name.span, "'" + source.name.text + "' calls itself")
        .relate(procedure.name.span, "declared here")
        .suggest("a procedure cannot be recursive; use FOR, or a transition with WHERE alone");
    return;
  }
  if (procedures_depth_ + scope.calls_depth > calls_depth_max ||
      scope.blocks_depth > source_nesting_max) {
    if (std::exchange(expansion_, expansion_max + 1) > expansion_max) return;
    diagnostics_.error("M0219", source.span, "procedure calls are nested too deeply");
    return;
  }
  check_procedure(scope.role, number);
  if (source.values.size() != procedure.parameters.size()) {
    diagnostics_
        .error("M0129", source.name.span,
               "expected " + counted(procedure.parameters.size(), "value") + " for '" +
                   source.name.text + "', found " + std::to_string(source.values.size()))
        .relate(procedure.name.span, "declared here");
    return;
  }
  // Its errors are reported once, where it is declared.
  const bool is_right = procedures_checked_[number] == Checked::Right;
  std::vector<Expr> arguments;
  for (std::size_t i = 0; i < source.values.size(); ++i) {
    const syntax::Parameter& parameter = procedure.parameters[i];
    arguments.push_back(typed(source.values[i], scope, is_right ? type(parameter.type) : Type{},
                              parameter.name.text));
  }
  // A procedure that is checked by itself needs no copies of those that it calls.
  if (!is_right || procedures_depth_ > 0 || !may_expand(1, source.span)) return;
  const std::size_t symbols = symbols_.symbols.size();
  const std::size_t uses = symbols_.uses.size();
  ++scope.calls_depth;
  std::vector<Statement> body = procedure_body(procedure, std::move(arguments), scope);
  --scope.calls_depth;
  symbols_.symbols.resize(symbols);
  symbols_.uses.resize(uses);
  std::size_t size = 0;
  for_each_statement(body, [&](const Statement& statement) {
    ++size;
    for_each_expression(statement, [&](const Expr& /*part*/) { ++size; });
  });
  if (may_expand(size, source.span)) std::move(body.begin(), body.end(), std::back_inserter(out));
}

}  // namespace parley::mommie
