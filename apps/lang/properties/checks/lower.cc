// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/lower.h"

#include <algorithm>

#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/properties/checks/cells.h"
#include "apps/lang/properties/checks/prelude.h"
#include "apps/text/suggestion.h"

namespace parley::checks {
namespace {

struct TestSetting {
  std::string_view word;
  std::uint32_t Test::*value;
  std::uint32_t least;
  std::uint32_t most;
};

constexpr TestSetting test_settings[] = {
    {"COMPONENTS", &Test::components, 1, 64}, {"FANOUT", &Test::fanout, 2, 64},
    {"CRASH", &Test::crashes, 0, 100},        {"RESTART", &Test::restarts, 0, 100},
    {"EXCLUDE", &Test::exclusions, 0, 100},   {"JOIN", &Test::joins, 0, 100},
    {"BACKLOG", &Test::backlog, 1, 8},
};

class Lowering {
 public:
  Lowering(const properties::Protocol& protocol, properties::Findings& findings,
           properties::Symbols& symbols)
      : protocol_(protocol), findings_(findings), symbols_(symbols) {}

  Checks run(std::span<const Section* const> sections) {
    for (const Section* section : sections) inherit(*section);
    tree_ = prelude(protocol_, all_.histories, checks_);
    checks_.stalls = protocol_.stalls();
    tree_.types = all_.declared.types;
    std::ranges::copy(all_.declared.records, std::back_inserter(tree_.records));
    std::ranges::copy(all_.declared.definitions, std::back_inserter(tree_.definitions));
    tree_.properties = all_.declared.properties;
    first_clause_ = tree_.definitions.size();
    for (const HistorySource& source : all_.histories) history(source);
    for (const InvariantSource& source : all_.invariants) invariant(source);
    for (const FeedSource& source : all_.feeds) feed(source);
    for (const ReactionSource& source : all_.reactions) reaction(source);
    for (const TestSource& source : all_.tests) test(source);
    if (!analyze()) return std::move(checks_);
    const mommie::Role& events = checks_.program.roles[static_cast<std::size_t>(View::Interface)];
    for (std::size_t i = 0; i < checks_.methods.size(); ++i) {
      const bool is_input = i < checks_.callbacks;
      checks_.methods[i].parameters =
          (is_input ? events.inputs[i] : events.outputs[i - checks_.callbacks]).parameters;
    }
    check_types();
    reject_statements();
    allot_cells(checks_);
    return std::move(checks_);
  }

 private:
  /// A definition whose value must be Bool, or a set like a history.
  struct Expected {
    std::uint32_t definition;
    std::uint32_t history;  ///< nowhere: Bool.
  };

  Diagnostic& error(const SourceSpan& place, std::string message) {
    return findings_.error("P0701", place, std::move(message));
  }

  void report_twice(const Name& name, const Name& first) {
    findings_.error("P0116", name.span, "'" + name.text + "' is already declared")
        .relate(first.span, "here");
  }

  template <class Item>
  void merge(std::vector<Item>& all, const std::vector<Item>& own) {
    for (auto item = own.begin(); item != own.end(); ++item) {
      const auto is_namesake = [&](const Item& other) {
        return other.name.text == item->name.text;
      };
      if (const auto twin = std::find_if(own.begin(), item, is_namesake); twin != item) {
        report_twice(item->name, twin->name);
      } else if (const auto base = std::ranges::find_if(all, is_namesake); base != all.end()) {
        *base = *item;
      } else {
        all.push_back(*item);
      }
    }
  }

  void inherit(const Section& section) {
    merge(all_.declared.types, section.declared.types);
    merge(all_.declared.records, section.declared.records);
    merge(all_.declared.definitions, section.declared.definitions);
    merge(all_.declared.properties, section.declared.properties);
    merge(all_.invariants, section.invariants);
    merge(all_.histories, section.histories);
    merge(all_.feeds, section.feeds);
    merge(all_.reactions, section.reactions);
    merge(all_.tests, section.tests);
  }

  const properties::Method& declared(std::uint32_t method) const {
    return method < checks_.callbacks ? protocol_.callbacks[method]
                                      : protocol_.upcalls[method - checks_.callbacks];
  }

  void use_method(const SourceSpan& place, std::uint32_t method) {
    symbols_.use(place, symbols_.declare({.span = declared(method).span}));
  }

  /// Reports the name and returns nowhere if it is not a method of that direction.
  std::uint32_t method_named(const Name& name, bool is_output) {
    const std::uint32_t method = checks_.method(name.text);
    if (method != nowhere && checks_.methods[method].is_output == is_output) {
      use_method(name.span, method);
      return method;
    }
    std::vector<std::string> names;
    for (const Method& other : checks_.methods) {
      if (other.is_output == is_output) names.push_back(other.name);
    }
    error(name.span, std::string{"expected "} + (is_output ? "an upcall" : "a callback") +
                         " of the protocol, found '" + name.text + "'")
        .suggest(method == nowhere ? did_you_mean(name.text, names)
                                   : "a callback is an INPUT, and an upcall is an OUTPUT");
    return nowhere;
  }

  /// The name is one that no source can write.
  std::uint32_t define(const std::string& name, const Tree& value,
                       std::vector<mommie::syntax::Parameter> parameters = {}) {
    const auto number = static_cast<std::uint32_t>(tree_.definitions.size());
    tree_.definitions.push_back(
        {{name + ' ' + std::to_string(number - first_clause_)}, std::move(parameters), value});
    return number;
  }

  std::optional<Clause> clause(const std::string& name, const ClauseSource& source,
                               const Tree& value) {
    const std::uint32_t method = method_named(source.method, source.is_output);
    if (method == nowhere) return std::nullopt;
    const auto& events = tree_.roles[static_cast<std::size_t>(View::Interface)];
    std::vector<mommie::syntax::Parameter> parameters =
        (source.is_output ? events.outputs[method - checks_.callbacks] : events.inputs[method])
            .parameters;
    if (!source.parameters.empty() && source.parameters.size() != parameters.size()) {
      error(source.method.span, "expected a name for each argument of '" + source.method.text +
                                    "', which has " + std::to_string(parameters.size()) +
                                    ", found " + std::to_string(source.parameters.size()));
      return std::nullopt;
    }
    for (std::size_t i = 0; i < parameters.size(); ++i) {
      parameters[i].name =
          source.parameters.empty() ? Name{"argument " + std::to_string(i)} : source.parameters[i];
    }
    parameters.insert(parameters.begin(), {{.name = {"Principal"}}, source.component});
    return Clause{method, define(name, value, std::move(parameters))};
  }

  std::vector<Clause> clauses(const Name& name, const std::vector<ClauseSource>& sources,
                              std::uint32_t history) {
    std::vector<Clause> list;
    for (const ClauseSource& source : sources) {
      const std::optional<Clause> made = clause(name.text, source, source.value);
      if (!made) continue;
      list.push_back(*made);
      expected_.push_back({made->definition, history});
    }
    return list;
  }

  std::uint32_t condition(const std::string& name, const Tree& value) {
    expected_.push_back({define(name, value), nowhere});
    return expected_.back().definition;
  }

  void history(const HistorySource& source) {
    const auto number = static_cast<std::uint32_t>(checks_.histories.size() -
                                                   all_.histories.size() + checks_.derived.size());
    if (source.type.name.text != "Set") {
      error(source.type.span, "expected a Set as the type of a history");
    }
    checks_.derived.push_back({number, clauses(source.name, source.clauses, number)});
  }

  void invariant(const InvariantSource& source) {
    for (const mommie::syntax::PropertySource& property : tree_.properties) {
      if (property.name.text == source.name.text) report_twice(source.name, property.name);
    }
    symbols_.declare({.name = source.name.text,
                      .description = "INVARIANT " + source.name.text,
                      .span = source.name.span});
    Invariant result{.name = source.name.text,
                     .span = source.name.span,
                     .clauses = clauses(source.name, source.clauses, nowhere),
                     .unless_loss = source.unless_loss};
    if (source.clauses.empty()) result.state = condition(result.name, source.state);
    checks_.invariants.push_back(std::move(result));
  }

  void feed(const FeedSource& source) {
    const std::uint32_t method = method_named(source.name, false);
    if (method == nowhere) return;
    if (!checks_.methods[method].takes_number() || checks_.methods[method].encoded.size() != 1) {
      error(source.name.span, "expected a callback with one int parameter")
          .suggest("remove this line: a callback that no WORKLOAD names gets random arguments");
    }
    const Feed::Reach reach = source.reach == "ALL"    ? Feed::Reach::All
                              : source.reach == "SOME" ? Feed::Reach::Some
                                                       : Feed::Reach::One;
    checks_.feeds.push_back({method, reach, source.after});
  }

  void reaction(const ReactionSource& source) {
    using mommie::syntax::Form;
    const Tree& event = source.clause.value;
    const std::uint32_t input = method_named({event.text, event.name_span}, false);
    if (input == nowhere) return;
    const Method& callback = checks_.methods[input];
    if (event.operands.size() != callback.encoded.size()) {
      error(event.span, "expected a value for each parameter of '" + callback.name +
                            "', which has " + std::to_string(callback.encoded.size()) + ", found " +
                            std::to_string(event.operands.size()));
      return;
    }
    Tree answer{.form = Form::Call,
                .span = event.span,
                .text = answer_record(callback),
                .operands = event.binders.front().value};
    std::ranges::copy(event.operands, std::back_inserter(answer.operands));
    if (source.choice) {
      answer = Tree{.form = Form::MapOf,
                    .span = event.span,
                    .operands = {answer},
                    .binders = {*source.choice}};
    }
    if (const std::optional<Clause> made = clause("workload", source.clause, answer)) {
      checks_.reactions.push_back({*made, input, source.choice.has_value()});
    }
  }

  void test(const TestSource& source) {
    Test result{.name = source.name.text, .span = source.name.span};
    std::map<std::string, SourceSpan> settings;
    for (const TestLineSource& line : source.lines) {
      if (line.word.text == "BOUND") {
        result.bounds.push_back(condition("bound", *line.value));
        continue;
      }
      if (line.word.text == "SKIP") {
        test_skip(line.method, result);
        continue;
      }
      const auto [first, is_new] =
          settings.emplace(line.word.text + line.method.text, line.word.span);
      if (!is_new) {
        error(line.word.span, "the test already has this setting")
            .relate(first->second, "first set here");
      }
      line.word.text == "INPUT" ? test_input(line, result) : test_setting(line, result);
    }
    checks_.tests.push_back(std::move(result));
  }

  void test_skip(const Name& name, Test& test) {
    std::vector<std::string> names = {std::string{admission_property}};
    for (const auto& property : tree_.properties) {
      names.push_back(property.name.text);
      if (property.name.text != name.text) continue;
      symbols_.use(name.span, symbols_.declare({.span = property.name.span}));
    }
    if (std::ranges::find(names, name.text) == names.end()) {
      error(name.span, "expected the name of a PROPERTY, found '" + name.text + "'")
          .suggest(did_you_mean(name.text, names));
    }
    test.skipped.push_back(name.text);
  }

  void test_input(const TestLineSource& line, Test& test) {
    Test::Input input{.method = method_named(line.method, false), .limit = line.number};
    if (input.method == nowhere) return;
    const Method& method = checks_.methods[input.method];
    if (line.value) {
      input.values = define("values", *line.value);
      expected_.push_back({input.values, method.history});
    } else if (method.encoded.size() > (method.takes_number() ? 1U : 0U)) {
      error(line.method.span, "expected the values of '" + method.name + "' in the test")
          .suggest("write INPUT " + method.name + " IN {...}");
    }
    test.inputs.push_back(input);
  }

  void test_setting(const TestLineSource& line, Test& test) {
    const auto* setting = std::ranges::find(test_settings, line.word.text, &TestSetting::word);
    if (setting == std::end(test_settings)) {
      std::vector<std::string> words = {"INPUT", "BOUND", "SKIP"};
      for (const TestSetting& known : test_settings) words.emplace_back(known.word);
      error(line.word.span, "expected " + listed(words, "or") + ", found '" + line.word.text + "'");
      return;
    }
    const std::uint32_t number = line.number.value_or(setting->least);
    if (number < setting->least || number > setting->most) {
      error(line.word.span, "expected " + std::to_string(setting->least) + ".." +
                                std::to_string(setting->most) + " for " + line.word.text +
                                ", found " + std::to_string(number));
    }
    test.*setting->value = number;
  }

  /// Returns whether the program is free of errors.
  bool analyze() {
    for (mommie::syntax::Definition& definition : tree_.definitions) {
      resolve_anywhere(definition.value);
    }
    for (mommie::syntax::PropertySource& property : tree_.properties) {
      for (Tree& part : property.parts) resolve_anywhere(part);
    }
    Diagnostics found;
    mommie::Analysis analysis = mommie::analyze(tree_, found);
    for (Diagnostic& diagnostic : found.sorted()) adopt(std::move(diagnostic));
    adopt(analysis.symbols);
    checks_.program = std::move(analysis.program);
    return !found.has_errors();
  }

  /// Moves the diagnostic to the source if it points into the prelude.
  void adopt(Diagnostic diagnostic) {
    std::erase_if(diagnostic.related, [](const SourceLabel& one) { return !one.span.somewhere(); });
    if (!diagnostic.primary.span.somewhere()) {
      if (diagnostic.severity == Severity::Warning) return;
      const bool has_other = !diagnostic.related.empty();
      diagnostic.primary.span = has_other ? diagnostic.related.front().span : protocol_.span;
      diagnostic.related.clear();
    }
    const SourceSpan place = diagnostic.primary.span;
    Diagnostic& kept = diagnostic.severity == Severity::Warning
                           ? findings_.warning(diagnostic.code, place, {})
                           : findings_.error(diagnostic.code, place, {});
    kept = std::move(diagnostic);
  }

  void adopt(const mommie::SymbolTable& table) {
    using Kind = mommie::Symbol::Kind;
    for (const mommie::SymbolUse& use : table.uses) {
      const mommie::Symbol& symbol = table.symbols[use.symbol];
      if (symbol.span.somewhere()) {
        symbols_.use(use.span, symbols_.declare({.name = symbol.name,
                                                 .description = symbol.description,
                                                 .span = symbol.span}));
        continue;
      }
      const bool may_be_method = symbol.kind == Kind::Input || symbol.kind == Kind::Output ||
                                 symbol.kind == Kind::Variable || symbol.kind == Kind::Record;
      const std::uint32_t method = checks_.method(symbol.name);
      if (may_be_method && method != nowhere && symbol.role != hierarchy_role) {
        use_method(use.span, method);
      } else if (symbol.kind == Kind::Variable) {
        adopt_refusals(symbol.name, use.span);
      }
    }
  }

  /// `Ok_false` begins with the name of the method `Ok`, so renaming the method changes that part.
  void adopt_refusals(const std::string& history, SourceSpan span) {
    for (std::uint32_t method = 0; method < checks_.methods.size(); ++method) {
      const Method& one = checks_.methods[method];
      if (one.refused == nowhere || checks_.histories[one.refused].name != history) continue;
      span.end.column = span.begin.column + static_cast<std::uint32_t>(one.name.size());
      use_method(span, method);
    }
  }

  void check_types() {
    const mommie::Program& program = checks_.program;
    for (const auto& [definition, history] : expected_) {
      const mommie::Type wanted = history == nowhere
                                      ? mommie::Type{.kind = mommie::TypeKind::Bool}
                                      : program.roles.front().variables[history].type;
      const mommie::Expr& value = program.definitions[definition].value;
      if (value.type == wanted) continue;
      error(value.span, "expected " + mommie::type_text(program, wanted) + ", found " +
                            mommie::type_text(program, value.type));
    }
  }

  void reject_statements() {
    const auto look = [&](const mommie::Expr& part) {
      if (part.patterns.empty() && part.op != mommie::Op::Faulty) return;
      error(part.span, "KNOWN, PUBLISHED and FAULTY have no meaning in a .pf source");
    };
    for (const mommie::Definition& definition : checks_.program.definitions) {
      mommie::for_each_expression(definition.value, look);
    }
    for (const mommie::Property& property : checks_.program.properties) {
      for (const mommie::Expr& part : property.parts) mommie::for_each_expression(part, look);
    }
  }

  static constexpr auto hierarchy_role = static_cast<std::uint32_t>(View::Hierarchy);

  const properties::Protocol& protocol_;
  properties::Findings& findings_;
  properties::Symbols& symbols_;
  Section all_{};
  mommie::syntax::Program tree_{};
  std::size_t first_clause_ = 0;  ///< Among the definitions.
  std::vector<Expected> expected_{};
  Checks checks_{};
};

}  // namespace

std::shared_ptr<const Checks> lower(const properties::Protocol& protocol,
                                    std::span<const Section* const> sections,
                                    properties::Findings& findings, properties::Symbols& symbols) {
  return std::make_shared<const Checks>(Lowering{protocol, findings, symbols}.run(sections));
}

}  // namespace parley::checks
