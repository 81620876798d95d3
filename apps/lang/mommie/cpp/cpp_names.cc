// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/cpp/cpp_names.h"

#include <algorithm>
#include <set>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// What emitted code uses without saying where it comes from. A word in this list changes the C++
/// name of whatever a program calls so, which breaks its BODY CPP. Prefer a qualified name.
const CppReserved& reserved() {
  static const CppReserved words = {
      // Types and functions of core/api and core/base
      "Actions", "Audience", "BackendFactory", "BackendSpec", "Binding", "ByteView", "Bytes",
      "CheckedRole", "CompiledRole", "Config", "Duration", "Factory", "HeldRecord", "IndexShape",
      "JoinStep", "Machine", "Map", "Match", "NewStatement", "NoteDeclaration", "Numbers", "Pairs",
      "PatternShape", "PluginDescription", "Pool", "PortId", "PrincipalId", "PrincipalSet",
      "ProgramFactory", "ProgramFunctions", "ProgramSpec", "Range", "Reader", "Record", "RecordKey",
      "Role", "RoleMembers", "RoleShape", "RoleSpec", "Seq", "Set", "SharedBytes", "SharedRecord",
      "StateWriter", "StatementNeed", "StatementType", "TimerId", "TransitionShape", "TriggerKind",
      "Until", "VariableName", "Writer", "as", "decoded", "decoded_values", "in_words", "naturals",
      "only", "parley", "program_codec", "read_fields", "read_value", "std", "text_of", "view_of",
      "with_fields", "with_notes", "write_fields", "write_key", "write_value", "written",
      // Members of every role
      "actions_", "admits", "allows", "among", "appended", "at", "check", "checks_bodies", "choose",
      "clone", "collected", "configured", "crash", "current_key", "decode", "decode_input",
      "decode_record", "enabled", "encode", "encode_volatile", "enough", "external", "filtered",
      "fire", "fitted", "forget", "greatest", "group_key", "holding", "index_key", "found", "key",
      "least", "look_up", "map_of", "me", "minus", "negated", "nth", "output", "plus", "pool_",
      "probe_key", "publish", "quorums", "quotient", "range", "read_variables", "record_in_words",
      "records", "recount", "remainder", "restore", "restore_volatile", "run", "self", "shape",
      "size_of", "sought", "start", "stop", "tail", "take_undefined", "text", "times", "undefined",
      "undefined_", "variables", "waiting_key", "weight_of", "write_variables", "changed_",
      "digest_cache_", "hash_", "principal_named",
      // Parameters and locals
      "add", "agreed", "begun_by", "bytes", "config", "constants", "counted", "description",
      "fields", "issuer", "issuers", "match", "notes", "one", "operand", "out", "port", "prefix",
      "program", "record", "role", "said", "source_text", "spec", "statement_needs",
      "statement_type", "step", "table", "type", "values", "visit", "which"};
  return words;
}

/// Words that only newer constructs need stay free in programs that do not use those.
const CppReserved& reserved(const Program& program) {
  static const CppReserved extended = [] {
    CppReserved words = reserved();
    words.insert(
        {"append_proofs", "decode_timer_key", "proofs_in", "proofs_in_variables", "proves"});
    return words;
  }();
  const auto has_keyed_timer = [](const Role& role) {
    return std::ranges::any_of(role.timer_keys, [](const auto& key) { return key.has_value(); });
  };
  const bool needs_more = !program.proofs.empty() ||
                          std::ranges::any_of(program.records, &Record::relayed) ||
                          std::ranges::any_of(program.roles, has_keyed_timer);
  return needs_more ? extended : reserved();
}

/// Claims the names of records or enumerations. Inside a role, an inherited function hides a type
/// of the same name, even if emitted code calls that function only by its qualified name.
template <class Types>
std::vector<std::string> claim_types(const Types& types, CppScope& scope) {
  static const std::set<std::string> inherited = {
      "assign", "chain_to", "concatenated", "digest_of",    "if_defined", "is_ancestor",
      "length", "resize",   "subsequence",  "take_changed", "use_hash",   "with_entry"};
  std::vector<std::string> names;
  names.reserve(types.size());
  for (const auto& type : types) {
    names.push_back(scope.claim(inherited.contains(type.name) ? type.name + "_type" : type.name));
  }
  return names;
}

/// Whether the text has the name, not as a member, before parentheses or template arguments.
bool calls_name(std::string_view text, std::string_view name) {
  for (std::size_t at = text.find(name); at != text.npos; at = text.find(name, at + 1)) {
    const std::size_t next = text.find_first_not_of(' ', at + name.size());
    const std::size_t before = std::min<std::size_t>(at, 1);
    const bool has_arguments =
        next != text.npos && (text[next] == '(' || text[at + name.size()] == '<');
    if (has_arguments && !text.substr(0, at).ends_with("->") &&
        uses_name(text.substr(at - before, before + name.size()), name))
      return true;
  }
  return false;
}

/// A body that calls the name, or has the type's new name, means the inherited function. A variable
/// may have the name too.
template <class Types>
void alias_types(const Types& types, const std::vector<std::string>& names, const CppScope& scope,
                 std::string_view text, CppText& out) {
  for (std::size_t i = 0; i < types.size(); ++i) {
    const std::string& earlier = types[i].name;
    if (names[i] == earlier + "_type" && uses_name(text, earlier) && !uses_name(text, names[i]) &&
        !scope.has_claimed(earlier) && !calls_name(text, earlier))
      out.line("using " + earlier + " [[maybe_unused]] = " + names[i] + ';');
  }
}

}  // namespace

CppText CppNames::with_earlier_names(const Program& program, std::string_view text,
                                     const CppText& body) const {
  CppText out;
  alias_types(program.enumerations, enumerations, scope, text, out);
  alias_types(program.records, records, scope, text, out);
  // Only a macro is an alias for a field too.
  CppText after;
  for (const char* earlier : {"changed_", "digest_cache_", "hash_", "principal_named"}) {
    const std::string current = CppScope{reserved()}.claim(earlier);
    if (!scope.has_claimed(current) || text.find(earlier) == text.npos ||
        calls_name(text, earlier) || uses_name(text, current))
      continue;
    out.line(std::string{"#define "} + earlier + ' ' + current);
    after.line(std::string{"#undef "} + earlier);
  }
  if (out.empty()) return body;
  out.open("");
  out.append(body);
  out.close();
  out.append(after);
  return out;
}

CppNames::CppNames(const Program& program) : scope(reserved(program)) {
  const auto claim = [](const auto& list, CppScope& from, std::string_view prefix = "") {
    std::vector<std::string> names;
    for (const auto& one : list) names.push_back(from.claim(std::string{prefix} + one.name));
    return names;
  };
  shared = scope.claim(program.name);
  enumerations = claim_types(program.enumerations, scope);
  for (const Enumeration& enumeration : program.enumerations) {
    CppScope inside = CppScope::qualified(scope);
    std::vector<std::string>& names = members.emplace_back();
    for (const std::string& member : enumeration.members) names.push_back(inside.claim(member));
  }
  records = claim_types(program.records, scope);
  for (const Record& record : program.records) {
    CppScope inside{&scope};
    fields.push_back(claim(record.fields, inside));
  }
  for (const Role& role : program.roles) {
    roles.push_back({.type = scope.claim(role.name), .members = scope.claim("plays_" + role.name)});
  }
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    roles[i].notes = claim(program.roles[i].transitions, scope, "note_");
  }
  constants = claim(program.constants, scope);
  definitions = claim(program.definitions, scope);
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    const Role& role = program.roles[i];
    RoleNames& names = roles[i];
    names.scope = CppScope{&scope};
    names.variables = claim(role.variables, names.scope);
    names.definitions = claim(role.definitions, names.scope);
    names.functions = claim(role.functions, names.scope);
    names.outputs = claim(role.outputs, names.scope);
    names.input_types = claim(role.inputs, names.scope, "input_");
    for (const Signature& input : role.inputs) {
      CppScope inside{&scope};
      names.input_fields.push_back(claim(input.parameters, inside));
    }
    for (const std::string& timer : role.timers) names.timers.push_back(names.scope.claim(timer));
    names.transitions = claim(role.transitions, names.scope, "fire_");
    names.specs = claim(role.transitions, names.scope, "spec_");
    names.counts = claim(role.transitions, names.scope, "count_");
    names.forgets = claim(program.records, names.scope, "forget_");
    const auto name_pattern = [&](const std::string& prefix, const Pattern& pattern) {
      return names.scope.claim(prefix + program.records[pattern.record].name);
    };
    for_each_pattern(role, [&](const Pattern& pattern) {
      if (pattern.any_fields.empty()) return;
      names.agreements.emplace(pattern.number, name_pattern("agreed_", pattern));
    });
    for (const Transition& transition : role.transitions) {
      for_each_statement(transition.body, [&](const Statement& statement) {
        if (statement.kind != StatementKind::Publish || statement.patterns.empty()) return;
        const Pattern& until = statement.patterns.front();
        names.untils.emplace(until.number, name_pattern("until_", until));
      });
    }
  }
}

}  // namespace parley::mommie
