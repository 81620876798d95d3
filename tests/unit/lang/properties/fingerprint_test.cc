// SPDX-License-Identifier: Apache-2.0
//
// Components run together only if their protocols have one fingerprint. So whatever makes a
// difference to anybody must be in it.
#include "apps/lang/properties/fingerprint.h"

#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

const std::string fingerprinted =
    "#pragma pl ext\n"
    "protocol P {\n"
    "  interface { callback In(int m); Out(int m); }\n"
    "  properties { intset S, Late; int N = 0, M; }\n"
    "  bindings { on In(m): S += m; on update M(assign k): Out(k); }\n"
    "  rules {\n"
    "    S := [mono, all, strict] children(∩).S;\n"
    "    global.N max= card(S);\n"
    "    N max= parent.N;\n"
    "    local.M := N;\n"
    "    local.Late := [delay(4rounds)] S;\n"
    "  }\n"
    "  conditions { parent.N ≤ N; }\n"
    "}\n";

std::uint64_t print_with(std::string_view right, std::string_view other) {
  std::string text = fingerprinted;
  const std::size_t at = text.find(right);
  EXPECT_NE(at, std::string::npos) << right;
  return fingerprint_of(compiled(text.replace(at, right.size(), other)));
}

TEST(PropertiesFingerprintTest, WhateverAProtocolSaysMakesItAnotherOne) {
  const std::uint64_t own = fingerprint_of(compiled(fingerprinted));
  for (const auto& [right, other] : std::initializer_list<std::pair<const char*, const char*>>{
           {"N = 0", "N = 1"},
           {"int N", "[durable] int N"},
           {"S += m", "S += m + 1"},
           {"assign k", "assign j, k"},
           {"all, strict", "strict"},
           {"mono, all", "all"},
           {"local.M", "M"},
           {"local.M", "[strict] local.M"},
           {"4rounds", "5rounds"},
           {"parent.N ≤ N;", ""},
           {"parent.N ≤ N;", "parent.N == N;"}}) {
    EXPECT_NE(print_with(right, other), own) << right << " → " << other;
  }
}

TEST(PropertiesFingerprintTest, HowItIsWrittenDoesNot) {
  const std::uint64_t own = fingerprint_of(compiled(fingerprinted));
  EXPECT_EQ(print_with("In(m): S += m", "In(one):\n  S += one"), own);
  EXPECT_EQ(print_with("card(S);", "card(S);  (R1) // A comment."), own);
}

}  // namespace
}  // namespace parley::properties
