// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/cpp/cpp_scope.h"

#include <algorithm>

namespace parley {
namespace {

/// Keywords, and common macros that C++ bodies may want to use.
const CppReserved& cpp_words() {
  static const CppReserved words = {
      "alignas", "alignof", "and", "and_eq", "asm", "auto", "bitand", "bitor", "bool", "break",
      "case", "catch", "char", "char16_t", "char32_t", "char8_t", "class", "co_await", "co_return",
      "co_yield", "compl", "concept", "contract_assert", "const", "const_cast", "consteval",
      "constexpr", "constinit", "continue", "decltype", "default", "delete", "do", "double",
      "dynamic_cast", "else", "enum", "explicit", "export", "extern", "false", "final", "float",
      "for", "friend", "goto", "if", "import", "inline", "int", "long", "module", "mutable",
      "namespace", "new", "noexcept", "not", "not_eq", "nullptr", "operator", "or", "or_eq",
      "override", "private", "protected", "public", "register", "reinterpret_cast", "requires",
      "return", "short", "signed", "sizeof", "static", "static_assert", "static_cast", "struct",
      "switch", "template", "this", "thread_local", "throw", "true", "try", "typedef", "typeid",
      "typename", "typeof", "typeof_unqual", "union", "unsigned", "using", "virtual", "void",
      "volatile", "wchar_t", "while", "xor", "xor_eq",
      // Macros
      "alloca", "assert", "errno", "linux", "major", "minor", "offsetof", "sched_priority",
      "stderr", "stdin", "stdout", "strdupa", "strndupa", "unix"};
  return words;
}

bool is_in_capitals(std::string_view name) {
  const auto small = [](char c) { return c >= 'a' && c <= 'z'; };
  return name.size() > 1 && std::none_of(name.begin(), name.end(), small);
}

}  // namespace

std::string CppScope::spelled(std::string_view wanted) const {
  std::string name{wanted};
  if (is_in_capitals(name)) {
    for (char& c : name) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  }
  if (name.front() == '_') name.insert(name.begin(), 'x');  // Theirs are the compiler's.
  const bool is_reserved = reserved_ != nullptr && reserved_->contains(name);
  if (is_reserved || cpp_words().contains(name)) name += '_';
  // `kind` must not become the member `kind_`. Generated code never mentions `undefined_`, which
  // C++ bodies know as the name of a variable called `undefined`.
  if (is_reserved && reserved_->contains(name) && name != "undefined_") name += '1';
  return name;
}

std::string CppScope::claim(std::string_view wanted) {
  const std::string name = spelled(wanted);
  const char* between = name.ends_with('_') ? "" : "_";  // Two of them are the compiler's.
  std::string unique = name;
  for (int again = 2; has(unique); ++again) unique = name + between + std::to_string(again);
  taken_.insert(unique);
  claimed_->insert(unique);
  return unique;
}

CppScope CppScope::qualified(const CppScope& outer) {
  CppScope scope{&outer};
  scope.outer_ = nullptr;
  return scope;
}

CppText CppScope::without_macros(const CppText& code) const {
  CppText before;
  CppText after;
  before.line("// Names from the source must not be expanded as macros of some header.");
  for (const std::string& name : *claimed_) {
    if (name == "defined") continue;  // It is never a macro, and directives must not name it.
    before.line("#pragma push_macro(" + cpp_literal(name) + ')');
    before.line("#undef " + name);
    after.line("#pragma pop_macro(" + cpp_literal(name) + ')');
  }
  before.blank();
  before.append(code);
  before.blank();
  before.append(after);
  return before;
}

}  // namespace parley
