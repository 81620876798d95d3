// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/tla/tla_words.h"

#include <algorithm>

#include "core/text/text.h"

namespace parley::tla {
namespace {

/// Keywords, and what the modules that we extend define.
constexpr std::string_view reserved[] = {
    "ASSUME", "ASSUMPTION", "AXIOM", "BOOLEAN", "CASE", "CHOOSE", "CONSTANT", "CONSTANTS", "DOMAIN",
    "ELSE", "ENABLED", "EXCEPT", "EXTENDS", "FALSE", "IF", "IN", "INSTANCE", "LAMBDA", "LET",
    "LOCAL", "MODULE", "OTHER", "RECURSIVE", "STRING", "SUBSET", "THEN", "THEOREM", "TRUE",
    "UNCHANGED", "UNION", "VARIABLE", "VARIABLES", "WITH", "LEMMA", "PROPOSITION", "COROLLARY",
    "PROOF", "PROVE", "QED", "BY", "OBVIOUS", "OMITTED", "DEF", "DEFS", "DEFINE", "HAVE", "HIDE",
    "NEW", "ONLY", "PICK", "STATE", "ACTION", "TEMPORAL", "SUFFICES", "TAKE", "USE", "WITNESS",
    // Integers, Sequences, FiniteSets, TLC
    "Nat", "Int", "Seq", "Len", "Append", "Head", "Tail", "SubSeq", "SelectSeq", "Cardinality",
    "IsFiniteSet", "Print", "PrintT", "Assert", "JavaTime", "Permutations", "SortSeq",
    "RandomElement", "Any", "ToString",
    // Configurations
    "ACTION_CONSTRAINT", "ACTION_CONSTRAINTS", "ALIAS", "CHECK_DEADLOCK", "CONSTRAINT",
    "CONSTRAINTS", "INIT", "INVARIANT", "INVARIANTS", "NEXT", "POSTCONDITION", "POSTCONDITIONS",
    "PROPERTIES", "PROPERTY", "SPECIFICATION", "SYMMETRY", "TYPE", "TYPE_CONSTRAINT", "VIEW"};

/// The standard modules, and the Java classes that TLC loads for a module of the same name. In
/// lower case, because some file systems ignore case.
constexpr std::string_view standard_modules[] = {
    "anyset",     "bags",          "builtinmodulehelper",
    "finitesets", "integers",      "json",
    "naturals",   "randomization", "reals",
    "realtime",   "sequences",     "strings",
    "tlaps",      "toolbox",       "transitiveclosure"};

template <std::size_t size>
bool is_listed(const std::string_view (&words)[size], std::string_view name) {
  return std::find(std::begin(words), std::end(words), name) != std::end(words);
}

std::string_view without_last_underscores(std::string_view name) {
  return name.substr(0, name.find_last_not_of('_') + 1);
}

}  // namespace

std::string tla_field(std::string_view name) {
  const std::string_view stem = without_last_underscores(name);
  // WF_ and SF_ begin fairness conditions, a name needs a letter, and TLC's own names begin with
  // an underscore and a capital. No name in a source begins with a digit.
  const bool is_fairness =
      stem == "WF" || stem == "SF" || name.starts_with("WF_") || name.starts_with("SF_");
  const std::size_t letter = name.find_first_not_of("_0123456789");
  const bool is_unfit = letter == std::string_view::npos || (letter == 1 && name[1] <= 'Z');
  if (is_fairness || is_unfit) return "0x" + std::string{name};
  const bool is_reserved = is_listed(reserved, stem) || name.starts_with("TLC");
  return std::string{name} + (is_reserved ? "_" : "");
}

std::string tla_module(std::string_view name) {
  std::string lower{without_last_underscores(name)};
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return tla_field(name) + (is_listed(standard_modules, lower) || lower == "tlc" ? "_" : "");
}

std::string tla_comment(std::string_view text) {
  std::string result;
  for (const char c : printable(text)) {
    // Some tools see the ends of a block comment even inside a one-line comment.
    const char before = result.empty() ? ' ' : result.back();
    if ((before == '(' && c == '*') || (before == '*' && c == ')')) result += ' ';
    result += c;
  }
  return result;
}

std::string tla_string(std::string_view bytes) {
  std::string result = "\"";
  for (const char c : bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\\') {
      result += "\\\\\\\\";
    } else if (c == '"') {
      result += "\\\"";
    } else if (byte >= 0x20 && byte < 0x7F) {
      result += c;
    } else {
      result += std::string{"\\\\x"} + digits[byte >> 4] + digits[byte & 15];
    }
  }
  return result + '"';
}

}  // namespace parley::tla
