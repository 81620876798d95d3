// SPDX-License-Identifier: Apache-2.0
//
// TEST blocks.
#include <algorithm>

#include "apps/lang/ado/front/source_analyzer.h"

namespace parley::ado::front {
namespace {

constexpr std::size_t test_clients_max = 64;
constexpr std::int64_t list_length_max = 64;
constexpr std::int64_t faults_max = 1'000;

const mommie::Test::Given* given_value(const mommie::Test& test, std::uint32_t constant) {
  const auto found = std::ranges::find(test.constants, constant, &mommie::Test::Given::constant);
  return found == test.constants.end() ? nullptr : &*found;
}

}  // namespace

std::uint32_t SourceAnalyzer::tested_dapp(const ObjectName& subject) {
  const auto found = dapps_.find(subject.name.text);
  if (found != dapps_.end() && subject.arguments.empty()) {
    use(subject.name.span, found->second.symbol);
    return found->second.index;
  }
  if (found == dapps_.end() && !objects_.contains(subject.name.text)) {
    diagnostics_
        .error("A0010", subject.name.span,
               "expected the name of a DApp or an ADO, found '" + subject.name.text + "'")
        .suggest(nearest(subject.name.text, dapps_))
        .suggest(nearest(subject.name.text, objects_));
    return nowhere;
  }
  const std::uint32_t object = object_named(subject);
  return object == nowhere ? nowhere : wrapper_of(object);
}

void SourceAnalyzer::define_test(const TestSource& source) {
  declare(Symbol::Kind::Test, source.name,
          "TEST " + source.name.text + " OF " + spelled(source.subject.span));
  Test test{
      .name = source.name.text, .span = source.name.span, .dapp = tested_dapp(source.subject)};
  if (test.dapp == nowhere) return;
  const std::vector<Part>& parts = module_.dapps[test.dapp].parts;
  for (const Part& part : parts) test.list_lengths.push_back(part.is_list ? 0 : 1);
  program_.tests.push_back({.name = test.name, .span = test.span});
  Scope scope{.frame = &program_.tests.back().frame};
  std::map<std::string, SourceSpan> said;
  // Constants come first, because the other lines may use their values.
  const auto is_constant = [&](const syntax::TestLine& line) {
    return line.word == "=" && constants_.contains(line.name.text) &&
           !std::ranges::contains(parts, line.name.text, &Part::name);
  };
  for (const syntax::TestLine& line : source.lines) {
    if (is_constant(line)) test_value(line, program_.tests.back(), scope);
  }
  for (const syntax::TestLine& line : source.lines) {
    const auto [before, is_first] = said.emplace(line.word + line.name.text, line.span);
    if (!is_first) {
      diagnostics_.error("M0174", line.span, "the test already has this setting")
          .relate(before->second, "first set here");
    } else if (line.word == ":") {
      test_client(line, test, scope);
    } else if (line.word == "EXPECT") {
      test_expectation(line, test);
    } else if (!is_constant(line)) {
      test_setting(line, test, scope);
    }
  }
  report_missing_settings(test);
  module_.tests.push_back(std::move(test));
}

void SourceAnalyzer::report_missing_settings(const Test& test) {
  for (std::uint32_t i = 0; i < program_.constants.size() && helps(); ++i) {
    const Constant& constant = program_.constants[i];
    if (constant.value || given_value(program_.tests.back(), i) != nullptr) continue;
    diagnostics_
        .error("M0170", test.span, "expected a value for '" + constant.name + "' in the test")
        .relate(constant.span, "declared here");
  }
  const auto open = std::ranges::find(test.list_lengths, 0U);
  if (open != test.list_lengths.end()) {
    const auto position = static_cast<std::size_t>(open - test.list_lengths.begin());
    const std::string& name = module_.dapps[test.dapp].parts[position].name;
    diagnostics_.error("A0050", test.span, "expected the length of the list '" + name + "'")
        .suggest("add the line " + name + " = 2;");
  } else if (test.clients.empty()) {
    diagnostics_.error("A0050", test.span, "expected at least one client in the test")
        .suggest("a client is a name and its calls: a: set(\"k\", \"x\"), get(\"k\");");
  }
}

void SourceAnalyzer::test_client(const syntax::TestLine& line, Test& test, Scope& scope) {
  if (!is_within_limit(test.clients.size() + 1, test_clients_max, line.name.span, "clients"))
    return;
  const DApp& subject = module_.dapps[test.dapp];
  const auto name_of = [](const Procedure& one) -> const std::string& {
    return one.signature.name;
  };
  Test::Client client{.name = line.name.text};
  for (const Tree& call : line.values) {
    const auto found = std::ranges::find(subject.procedures, call.text, name_of);
    if (call.form != syntax::Form::Call || found == subject.procedures.end()) {
      const auto names = [&] {
        std::vector<std::string> list;
        std::ranges::transform(subject.procedures, std::back_inserter(list), name_of);
        return list;
      };
      diagnostics_
          .error("A0050", call.span,
                 std::string{"expected a call of a "} +
                     (subject.is_generated ? "method" : "procedure") + " of '" + subject.name + "'")
          .suggest(call.form == syntax::Form::Call ? nearest(call.text, names)
                                                   : "a call is written name(arguments)");
      continue;
    }
    use(call.name_span, test_names_.at(found->signature.span));
    client.calls.push_back(
        {.span = call.span,
         .procedure = static_cast<std::uint32_t>(found - subject.procedures.begin())});
    call_arguments(call, 0, found->signature, client.calls.back().arguments, scope);
  }
  test.clients.push_back(std::move(client));
}

void SourceAnalyzer::test_expectation(const syntax::TestLine& line, Test& test) {
  const DApp& subject = module_.dapps[test.dapp];
  const std::string& name = line.name.text;
  test.expected.push_back(name);
  const auto found = std::ranges::find(subject.properties, name, &Property::name);
  if (found != subject.properties.end()) return use(line.name.span, test_names_.at(found->span));
  if (name == "ENDS" || (name == "REFINES" && subject.refines_span.somewhere())) return;
  diagnostics_
      .error("A0050", line.name.span, "'" + subject.name + "' has no property '" + name + "'")
      .suggest(nearest(name, [&] { return names_of(subject.properties); }));
}

void SourceAnalyzer::test_setting(const syntax::TestLine& line, Test& test, Scope& scope) {
  const Tree& value = line.values.front();
  if (line.word != "=") {
    (line.word == "FAIL" ? test.failures : test.crashes) = test_number(value, 0, faults_max, scope);
    return;
  }
  const std::vector<Part>& parts = module_.dapps[test.dapp].parts;
  const auto part = std::ranges::find(parts, line.name.text, &Part::name);
  if (part == parts.end() || !part->is_list) {
    diagnostics_
        .error("A0050", line.name.span,
               "expected a constant or a list part before '=', found '" + line.name.text + "'")
        .suggest(nearest(line.name.text, constants_));
    return;
  }
  use(line.name.span, test_names_.at(part->span));
  test.list_lengths[static_cast<std::size_t>(part - parts.begin())] =
      test_number(value, 1, list_length_max, scope);
}

std::uint32_t SourceAnalyzer::test_number(const Tree& tree, std::int64_t low, std::int64_t high,
                                          Scope& scope) {
  const Expr written = expression(tree, scope, integer());
  const Expr* value = &written;
  if (written.op == Op::Constant) {
    const std::optional<Expr>& otherwise = program_.constants[written.index].value;
    if (otherwise) value = &*otherwise;
    if (const auto* given = given_value(program_.tests.back(), written.index))
      value = &given->value;
  }
  const std::int64_t number = value->value.number();
  const bool is_number = value->op == Op::Literal && value->type.kind == TypeKind::Int;
  if (is_number && number >= low && number <= high) return static_cast<std::uint32_t>(number);
  if (written.type.kind != TypeKind::Unknown) {
    diagnostics_.error("A0050", tree.span,
                       "expected a number in " + std::to_string(low) + ".." + std::to_string(high) +
                           ", or a constant that is such a number");
  }
  return static_cast<std::uint32_t>(low);
}

}  // namespace parley::ado::front
