// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/tla_words.h"

#include <algorithm>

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
    "IsFiniteSet", "Print", "PrintT", "Assert", "JavaTime", "TLCGet", "TLCSet", "TLCGetOrDefault",
    "TLCGetAndSet", "TLCEval", "TLCFP", "TLCModel", "Permutations", "SortSeq", "RandomElement",
    "Any", "ToString", "TLCDefer", "TLCNoOp"};

bool has_letter(std::string_view name) {
  return std::any_of(name.begin(), name.end(),
                     [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); });
}

}  // namespace

std::string tla_field(std::string_view name) {
  std::string result{name};
  // WF_ and SF_ begin fairness conditions, and a name needs a letter.
  if (!has_letter(name) || name.starts_with("WF_") || name.starts_with("SF_")) {
    result = "x" + result;
  }
  return std::find(std::begin(reserved), std::end(reserved), result) != std::end(reserved)
             ? result + '_'
             : result;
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
