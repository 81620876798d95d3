// SPDX-License-Identifier: Apache-2.0
//
// The order of analysis, and what all of its parts share.
#include "apps/lang/ado/compile.h"

#include <algorithm>
#include <cctype>

#include "apps/lang/ado/front/source_analyzer.h"
#include "core/text/text.h"

namespace parley::ado::front {
namespace {

constexpr std::size_t generated_max = 200'000;
/// Generated names contain those of the source, so long names would multiply its size.
constexpr std::size_t name_size_max = 128;

/// The file's name without folder and extension, as an identifier.
std::string program_name(const std::string& file) {
  std::string name = file.substr(file.find_last_of('/') + 1);
  name = name.substr(0, name.rfind('.'));
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return name.empty() || std::isalpha(static_cast<unsigned char>(name[0])) == 0 ? "ado" + name
                                                                                : name;
}

/// Passes on each diagnostic once, although every instance of a generic ADO may have found it.
void report_once(const Diagnostics& found, Diagnostics& diagnostics) {
  std::set<std::pair<SourceSpan, std::string>> seen;
  for (Diagnostic& one : found.sorted()) {
    const bool is_repeated = !seen.emplace(one.primary.span, one.code).second;
    // One test may lack several constants.
    if (is_repeated && one.code != "M0170") continue;
    if (one.code == "M0101" && !one.related.empty() && !one.related.front().span.somewhere()) {
      one.code = "M0114";
      one.message = one.message.substr(0, one.message.find(' ')) + " is a built-in name";
      one.related.clear();
      one.suggest("choose another name");
    }
    diagnostics.add(std::move(one));
  }
}

}  // namespace

void SourceAnalyzer::analyze_source(const std::vector<std::string>& instances, Lemmas* lemmas) {
  is_for_proof_ = lemmas != nullptr;
  program_.name = program_name(text_.name);
  declare_built_in_types();
  declare_types();
  declare_records();
  declare_constants();
  declare_definitions();
  for (std::uint32_t i = 0; i < source_.definitions.size(); ++i) {
    program_.definitions[i] = definition(source_.definitions[i], nowhere, i);
  }
  declare_objects_and_dapps();
  for (const ObjectSource& source : tree_.objects) {
    if (!source.type_parameters.empty()) {
      check_generic(source);
    } else {
      instances_.emplace(source.name.text, size_of(module_.objects));
      define_object(source, {}, source.name.text);
    }
  }
  for (const DAppSource& source : tree_.dapps) define_dapp(source);
  std::map<std::string, SourceSpan> tests;
  for (const TestSource& source : tree_.tests) {
    claim(tests, source.name);
    define_test(source);
  }
  for (const std::string& name : instances) compiled_.instances.push_back(requested_instance(name));
  if (lemmas != nullptr) {
    for (std::uint32_t object = 0; object < facts_.size(); ++object) {
      if (!facts_[object].invariants.empty()) wrapper_of(object);
    }
    *lemmas = lemmas_;
  }
  std::ranges::move(generated_definitions_, std::back_inserter(program_.definitions));
  if (!diagnostics_.has_errors()) find_untyped();
  for (const ObjectType& object : module_.objects) {
    program_.records[object.state_record].name = generated_name(object.name + "State");
  }
  publish_symbols();
  module_.program = std::move(program_);
}

void SourceAnalyzer::declare_built_in_types() {
  const Enumeration status{"Status",
                           {"Ok", "NotApplied", "Unknown", "Preempted", "NoQuorum", "Stale"}};
  const std::uint32_t symbol = declare(Symbol::Kind::Type, {}, {});
  module_.status_enumeration = size_of(program_.enumerations);
  program_.enumerations.push_back(status);
  types_["Status"] = {{.kind = TypeKind::Enum, .index = module_.status_enumeration}, symbol};
  types_["Client"] = {bytes_type(), symbol};
  for (std::uint32_t i = 0; i < status.members.size(); ++i) {
    enum_members_[status.members[i]] = {module_.status_enumeration, i, symbol};
    global_names_[status.members[i]] = {};
  }
  for (const char* name : {"Status", "Client"}) global_names_[name] = {};
}

void SourceAnalyzer::declare_objects_and_dapps() {
  const auto add = [&](const auto& list, std::map<std::string, Named>& table) {
    for (std::uint32_t i = 0; i < list.size(); ++i) {
      std::string head = spelled(list[i].span);
      head.resize(head.find_last_not_of(" {", head.find('{')) + 1);
      const std::uint32_t symbol = declare(Symbol::Kind::Role, list[i].name, std::move(head));
      if (claim(global_names_, list[i].name)) table.emplace(list[i].name.text, Named{i, symbol});
      compiled_.declarations.push_back(list[i].span);
    }
  };
  add(tree_.objects, objects_);
  add(tree_.dapps, dapps_);
  std::ranges::sort(compiled_.declarations);
}

/// The name is no part of the source, so its errors have no place.
std::uint32_t SourceAnalyzer::requested_instance(const std::string& written) {
  Diagnostics others = std::exchange(diagnostics_, {});
  const std::size_t uses = symbols_.uses.size();
  ObjectName name = parse_object_name(tokenize({"", written}, diagnostics_), diagnostics_);
  const std::optional<std::vector<Type>> arguments = type_arguments(name);
  symbols_.uses.resize(uses);
  const Diagnostics found = std::exchange(diagnostics_, std::move(others));
  name.span = {};
  if (arguments && !found.has_errors()) return instance(name, *arguments);
  Diagnostic& error = diagnostics_.error("A0010", {}, "cannot use '" + printable(written) + "'");
  if (found.size() > 0) {
    const Diagnostic cause = found.sorted().front();
    error.message += ": " + cause.message;
    error.help = cause.help;
  }
  return nowhere;
}

/// A body may have been analyzed several times. Its first symbols stand for the later ones.
void SourceAnalyzer::publish_symbols() {
  SymbolTable& table = compiled_.symbols;
  std::map<SourceSpan, std::uint32_t> declared;
  std::vector<std::uint32_t> renumbered;
  const std::vector<SourceSpan>& outer = compiled_.declarations;
  for (Symbol& symbol : symbols_.symbols) {
    if (!symbol.span.somewhere() || symbol.name.empty()) {
      renumbered.push_back(nowhere);
      continue;
    }
    const auto [found, is_new] = declared.emplace(symbol.span, size_of(table.symbols));
    renumbered.push_back(found->second);
    if (!is_new) continue;
    const auto after = std::ranges::upper_bound(outer, symbol.span);
    const bool is_inside = symbol.kind != Symbol::Kind::Role && after != outer.begin() &&
                           symbol.span.begin < (after - 1)->end;
    symbol.role = is_inside ? static_cast<std::uint32_t>(after - 1 - outer.begin()) : nowhere;
    table.symbols.push_back(std::move(symbol));
  }
  std::set<SourceSpan> used;
  for (const SymbolUse& one : symbols_.uses) {
    const std::uint32_t symbol = renumbered[one.symbol];
    if (symbol != nowhere && used.insert(one.span).second) table.uses.push_back({one.span, symbol});
  }
}

std::string SourceAnalyzer::spelled(const SourceSpan& span) const {
  const std::vector<Token>& tokens = compiled_.tokens.tokens;
  auto token = std::ranges::lower_bound(tokens, span.begin, {},
                                        [](const Token& one) { return one.span.begin; });
  std::string text;
  for (; token != tokens.end() && token->span.begin < span.end; ++token) {
    if (!text.empty() && (token - 1)->end != token->begin) text += ' ';
    text.append(text_.text, token->begin, token->end - token->begin);
  }
  return text;
}

std::string SourceAnalyzer::generated_name(const std::string& wanted) {
  std::string base;
  for (const char c : wanted.substr(0, name_size_max)) {
    const bool is_kept = std::isalnum(static_cast<unsigned char>(c)) != 0;
    if (is_kept || !base.ends_with('_')) base += is_kept ? c : '_';
  }
  if (base.size() > 1 && base.ends_with('_')) base.pop_back();
  std::string name = base;
  for (std::size_t i = global_names_.size(); !global_names_.try_emplace(name).second; ++i) {
    name = base + '_' + std::to_string(i);
  }
  return name;
}

bool SourceAnalyzer::may_generate(std::size_t size, const SourceSpan& span) {
  generated_ += size;
  if (generated_ <= generated_max) return true;
  if (diagnostics_.has_errors()) return false;
  diagnostics_
      .error("A0002", span,
             "the source expands to more than " + std::to_string(generated_max) + " expressions")
      .suggest("use smaller records, or fewer instances of generic ADOs");
  return false;
}

bool SourceAnalyzer::is_within_limit(std::size_t count, std::size_t limit, const SourceSpan& span,
                                     std::string_view what) {
  if (count <= limit) return true;
  diagnostics_.error("A0002", span,
                     "expected at most " + std::to_string(limit) + ' ' + std::string{what});
  return false;
}

std::uint32_t SourceAnalyzer::add_role(std::string name, const SourceSpan& span) {
  program_.roles.push_back(
      {.name = std::move(name), .span = span, .members = term(Op::Set, set_of(principal()), span)});
  role_names_.emplace_back();
  return size_of(program_.roles) - 1;
}

std::uint32_t SourceAnalyzer::add_definition(Definition definition) {
  definition.name = generated_name(definition.name);
  generated_definitions_.push_back(std::move(definition));
  return size_of(program_.definitions) + size_of(generated_definitions_) - 1;
}

}  // namespace parley::ado::front

namespace parley::ado {

const std::vector<std::string>& keywords() {
  static const std::vector<std::string> list = {"ADO",    "CALLER", "DApp",    "EXPECT", "FAIL",
                                                "IDLE",   "LEAST",  "REFINES", "break",  "continue",
                                                "else",   "for",    "if",      "method", "proc",
                                                "refuse", "return", "shared",  "this",   "while"};
  return list;
}

mommie::TokenList tokenize(const SourceText& source, Diagnostics& diagnostics) {
  mommie::TokenList list = mommie::tokenize_ado(source, keywords(), diagnostics);
  for (Token& token : list.tokens) {
    if (token.kind != TokenKind::Name || token.text.size() <= front::name_size_max) continue;
    diagnostics.error(
        "A0002", token.span,
        "expected a name of at most " + std::to_string(front::name_size_max) + " characters");
    token.text.resize(front::name_size_max);
  }
  return list;
}

namespace {

CompiledSource compile_source(const SourceText& source, Diagnostics& diagnostics,
                              const std::vector<std::string>& instances, Lemmas* lemmas) {
  Diagnostics of_syntax;
  CompiledSource result{.tokens = tokenize(source, of_syntax)};
  const front::SourceTree tree = front::parse_source(result.tokens, of_syntax);
  // A tree with holes is analyzed for its symbols. Its other errors may follow from the holes.
  Diagnostics found = of_syntax;
  front::SourceAnalyzer{source, tree, result, found}.analyze_source(instances, lemmas);
  front::report_once(of_syntax.has_errors() ? of_syntax : found, diagnostics);
  result.ok = !found.has_errors();
  return result;
}

}  // namespace

CompiledSource compile(const SourceText& source, Diagnostics& diagnostics,
                       const std::vector<std::string>& instances) {
  return compile_source(source, diagnostics, instances, nullptr);
}

CompiledSource compile_for_proof(const SourceText& source, Diagnostics& diagnostics,
                                 Lemmas& lemmas) {
  return compile_source(source, diagnostics, {}, &lemmas);
}

}  // namespace parley::ado
