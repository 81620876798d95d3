// SPDX-License-Identifier: Apache-2.0
//
// A program's text and the constants that the deployment gives it, whatever runs the program:
// it is compiled here, its constants are read by their types, and must be what it ASSUMEs.
#include <algorithm>
#include <deque>
#include <set>

#include "apps/host/deployment/text_file.h"
#include "apps/lang/language.h"
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/mommie/words.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

using mommie::Constant;
using mommie::Type;
using mommie::TypeKind;
using mommie::Value;

bool is_group(const Type& type) {
  return type.kind == TypeKind::Principal ||
         (type.kind == TypeKind::Set && type.arguments.front().kind == TypeKind::Principal);
}

/// Whether a key of a plugin may have the type, too.
bool is_plain(const Type& type) {
  return is_group(type) || type.kind == TypeKind::Bool || type.kind == TypeKind::Int ||
         type.kind == TypeKind::Bytes;
}

parley_field_type field_type(const Type& type) {
  if (is_group(type)) return PARLEY_FIELD_GROUP;
  if (type.kind == TypeKind::Bool) return PARLEY_FIELD_BOOL;
  return type.kind == TypeKind::Int ? PARLEY_FIELD_INT : PARLEY_FIELD_STRING;
}

parley_field plain_field(const Type& type, const char* name) {
  parley_field field{.name = name,
                     .type = field_type(type),
                     .required = 0,
                     .default_value = "",
                     .min = 0,
                     .max = 0,
                     .help = ""};
  if (type.kind == TypeKind::Int) {
    field.min = type.low;
    field.max = type.high;
  }
  return field;
}

class ConstantsReader {
 public:
  ConstantsReader(Reading& reading, const mommie::Program& program, const GivenConstants& given)
      : reading_(reading), program_(program), given_(given), values_(program.constants.size()) {
    for (const mommie::Role& role : program.roles) {
      const bool is_backend = given.members != nullptr && role.implements_object;
      if (is_backend && role.members.op == mommie::Op::Constant) members_ = role.members.index;
      const bool is_client = given.clients != nullptr && role.calls_object;
      if (is_client && role.members.op == mommie::Op::Constant) clients_ = role.members.index;
    }
    for (const PrincipalEntry& principal : reading.deployment.principals) {
      principals_.push_back(principal.name);
    }
  }

  /// nullopt: some constant is missing or wrong, which is said.
  std::optional<Config> read(const std::string& file) {
    std::vector<parley_field> fields;
    for (std::uint32_t i = 0; i < program_.constants.size(); ++i) {
      if (i == members_ || i == clients_) continue;
      const Constant& constant = program_.constants[i];
      parley_field field = plain_field(constant.type, constant.name.c_str());
      field.required = constant.value || !is_used(i) ? 0U : 1U;
      field.help = helps_
                       .emplace_back(mommie::type_text(program_, constant.type) + ", declared in " +
                                     mommie::file_of(program_, constant.span, file) + ':' +
                                     std::to_string(constant.span.begin.line))
                       .c_str();
      fields.push_back(field);
    }
    TableReader table{reading_, given_.table, given_.path, given_.title, given_.table.span, fields};
    std::map<std::string, ConfigValue, std::less<>> config;
    for (std::uint32_t i = 0; i < values_.size(); ++i) {
      const Constant& constant = program_.constants[i];
      std::optional<Value> value = i == members_   ? Value::principals(*given_.members)
                                   : i == clients_ ? Value::principals(*given_.clients)
                                                   : read_constant(table, constant, is_used(i));
      if (!value) continue;
      values_[i] = *std::move(value);
      config.emplace(constant.name, mommie::config_value(program_, constant.type, values_[i]));
    }
    table.finish();
    if (config.size() != values_.size()) return std::nullopt;
    return Config{std::move(config)};
  }

  bool has_clients() const { return clients_ != mommie::nowhere; }
  const mommie::Constants& values() const { return values_; }
  mommie::Vocabulary vocabulary() const { return {program_, principals_}; }

 private:
  bool is_used(std::uint32_t constant) const {
    return given_.used == nullptr || given_.used->contains(constant);
  }

  std::optional<Value> read_constant(TableReader& table, const Constant& constant, bool required) {
    const TomlEntry* entry = table.entry(constant.name);
    if (entry == nullptr && !required) return mommie::default_value(program_, constant, values_);
    if (entry == nullptr) return default_of(table, constant);
    table.record(constant.name, entry);
    return value_of(constant.type, entry->value, constant.name);
  }

  /// Plain values, sets, sequences and maps as TOML writes them. What it has no form for stands
  /// in quotes as the program would write it. The type bounds the recursion.
  std::optional<Value> value_of(const Type& type, const TomlValue& given, const std::string& name) {
    if (is_plain(type)) return plain_value(type, given, name);
    const bool is_list = type.kind == TypeKind::Set || type.kind == TypeKind::Seq;
    if (is_list && given.kind == TomlValue::Kind::Array) return list(type, given, name);
    if (type.kind == TypeKind::Map && given.kind == TomlValue::Kind::Table) {
      return map(type, given, name);
    }
    if (given.kind == TomlValue::Kind::String) return in_words(type, given, name);
    report_type(reading_, name,
                is_list                      ? "an array"
                : type.kind == TypeKind::Map ? "a table"
                                             : "a value in quotes, as the program would write it",
                given);
    return std::nullopt;
  }

  std::optional<Value> plain_value(const Type& type, const TomlValue& given,
                                   const std::string& name) {
    const std::optional<ConfigValue> found =
        decode_field(reading_, plain_field(type, name.c_str()), given);
    if (!found) return std::nullopt;
    if (const auto* group = std::get_if<PrincipalSet>(&*found)) {
      if (type.kind == TypeKind::Set) return Value::principals(*group);
      if (group->size() == 1) return Value::principal(group->members().front());
      if (!group->empty()) report(given.span, name, "expected one principal");
      return std::nullopt;
    }
    if (const auto* truth = std::get_if<bool>(&*found)) return Value::boolean(*truth);
    if (const auto* number = std::get_if<std::int64_t>(&*found)) return Value{*number};
    return Value::text(std::get<std::string>(*found));
  }

  std::optional<Value> list(const Type& type, const TomlValue& given, const std::string& name) {
    Value::List members;
    for (const TomlValue& item : given.items) {
      std::optional<Value> member = value_of(type.arguments.front(), item, name);
      if (!member) return std::nullopt;
      members.push_back(*std::move(member));
    }
    return type.kind == TypeKind::Set ? Value::set(std::move(members)) : Value{std::move(members)};
  }

  std::optional<Value> map(const Type& type, const TomlValue& given, const std::string& name) {
    Value::List pairs;
    for (const TomlEntry& entry : given.entries) {
      const TomlValue key{
          .kind = TomlValue::Kind::String, .span = entry.key_span, .text = entry.key};
      const Type& of = type.arguments[0];
      const bool is_number = of.kind == TypeKind::Int || of.kind == TypeKind::Bool;
      std::optional<Value> first = is_number ? in_words(of, key, name) : value_of(of, key, name);
      std::optional<Value> second = value_of(type.arguments[1], entry.value, name);
      if (!first || !second) return std::nullopt;
      pairs.emplace_back(Value::List{*std::move(first), *std::move(second)});
    }
    const Value map = Value::set(std::move(pairs));
    const auto twice = std::adjacent_find(
        map.list().begin(), map.list().end(),
        [](const Value& a, const Value& b) { return a.list().front() == b.list().front(); });
    if (twice == map.list().end()) return map;
    report(
        given.span, name,
        "two keys are " + mommie::words_of(vocabulary(), type.arguments[0], twice->list().front()));
    return std::nullopt;
  }

  std::optional<Value> in_words(const Type& type, const TomlValue& given, const std::string& name) {
    Diagnostics faults;
    auto value = mommie::read_value(vocabulary(), type, {name, given.text}, faults);
    if (!value) report(given.span, name, faults.sorted().front().message);
    return value;
  }

  /// It may be made of constants above it.
  std::optional<Value> default_of(const TableReader& table, const Constant& constant) {
    if (!constant.value) return std::nullopt;  // Reported by TableReader::finish.
    mommie::Evaluator evaluator{program_, values_, nullptr, sha256};
    Value value = evaluator.fitted(constant.type, evaluator.evaluate_alone(*constant.value));
    reading_.values.push_back({.path = table.path() + '.' + constant.name,
                               .value = mommie::words_of(vocabulary(), constant.type, value)});
    return value;
  }

  void report(SourceSpan place, const std::string& name, const std::string& message) {
    reading_.diagnostics.error(codes::bad_constant, place, name + ": " + message);
  }

  Reading& reading_;
  const mommie::Program& program_;
  const GivenConstants& given_;
  mommie::Constants values_;
  std::vector<std::string> principals_;
  std::deque<std::string> helps_;            ///< That fields point to.
  std::uint32_t members_ = mommie::nowhere;  ///< The constant that a backend has from its object.
  std::uint32_t clients_ = mommie::nowhere;  ///< Likewise.
};

/// Adds the values of the constants that the expression reads, also through definitions.
void note_constants(const mommie::Program& program, const mommie::Expr& expression,
                    const ConstantsReader& constants, Diagnostic& diagnostic) {
  std::set<std::pair<mommie::Op, std::uint32_t>> seen;
  for (std::deque unread{&expression}; !unread.empty(); unread.pop_front()) {
    mommie::for_each_expression(*unread.front(), [&](const mommie::Expr& part) {
      if (!seen.emplace(part.op, part.index).second) return;
      if (part.op == mommie::Op::Definition)
        unread.push_back(&program.definitions[part.index].value);
      if (part.op != mommie::Op::Constant) return;
      const Constant& constant = program.constants[part.index];
      diagnostic.note(
          constant.name + " = " +
          mommie::words_of(constants.vocabulary(), constant.type, constants.values()[part.index]));
    });
  }
}

bool check_assumptions(Reading& reading, const ReadProgram& read,
                       const ConstantsReader& constants) {
  const mommie::Program& program = read.text->program();
  const auto place_of = [&](const mommie::Expr& assumption) {
    SourceSpan there = assumption.span;
    there.source += read.source;
    return there;
  };
  mommie::Evaluator evaluator{program, constants.values(), nullptr, sha256};
  bool hold = true;
  for (const mommie::Expr& assumption : program.assumptions) {
    if (evaluator.evaluate_alone(assumption).truth()) continue;
    hold = false;
    Diagnostic& error =
        reading.diagnostics.error(codes::assumption_fails, read.place,
                                  read.user + " has constants that violate one of its assumptions");
    error.relate(place_of(assumption), "this does not hold");
    note_constants(program, assumption, constants, error);
  }
  if (!hold) return false;
  for (const mommie::Expr& assumption : program.fault_assumptions) {
    Diagnostic& warning = reading.diagnostics.warning(
        codes::assumption_fails, place_of(assumption),
        "a proof of " + read.user + " applies only while this holds, which no node can check");
    note_constants(program, assumption, constants, warning);
  }
  return true;
}

}  // namespace

void adopt_errors(const Diagnostics& faults, std::uint32_t source, Diagnostics& diagnostics) {
  for (Diagnostic& fault : faults.sorted()) {
    if (fault.severity != Severity::Error) continue;
    fault.primary.span.source += source;
    for (SourceLabel& label : fault.related) label.span.source += source;
    diagnostics.add(std::move(fault));
  }
}

std::optional<mommie::Constants> read_constants(Reading& reading, const mommie::Program& program,
                                                const std::string& file,
                                                const GivenConstants& given) {
  ConstantsReader constants{reading, program, given};
  if (!constants.read(file)) return std::nullopt;
  return constants.values();
}

bool read_program(Reading& reading, const SourceText& source, const GivenConstants& given,
                  ReadProgram& read) {
  if (language_of(source) == Language::Ado) {
    reading.diagnostics
        .error(codes::bad_plugin_use, read.place, read.user + " cannot be an .ado source")
        .suggest("an ADO is the `type` of an [[object]], and a DApp has a [[dapp]] table");
    return false;
  }
  Diagnostics faults;
  // A plugin carries the files that its program imports.
  const SourceText whole =
      read.is_plugin ? source : mommie::with_imports(source, source_reader(reading), faults);
  read.source = static_cast<std::uint32_t>(reading.program_sources.size() + 1);
  for (SourceText& file : split_files(whole)) reading.program_sources.push_back(std::move(file));
  mommie::CompiledSource compiled = mommie::compile(whole, faults);
  if (!compiled.ok) {
    adopt_errors(faults, read.source, reading.diagnostics);
    reading.source_is_bad = true;
    return false;
  }
  if (given.members == nullptr && mommie::programs_in(whole, faults).size() > 1) {
    reading.diagnostics.error(codes::bad_plugin_use, read.place,
                              read.user + ": only the backend of an [[object]] can use SUCCEEDS");
    return false;
  }
  read.text = std::make_shared<const mommie::InterpretedProgram>(
      whole, std::move(compiled.analysis.program));
  ConstantsReader constants{reading, read.text->program(), given};
  std::optional<Config> config = constants.read(source.name);
  if (!config) return false;
  read.constants = *std::move(config);
  // The object's own rules explain these two mistakes better than an ASSUME does.
  if (given.clients != nullptr && constants.has_clients() &&
      (given.clients->empty() || !(*given.clients & *given.members).empty())) {
    return true;
  }
  // Conclusions from groups that lack somebody would mislead.
  return !reading.unknown_names.empty() || check_assumptions(reading, read, constants);
}

}  // namespace parley
