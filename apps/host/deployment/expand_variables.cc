// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/expand_variables.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

namespace parley {
namespace {

bool is_variable_name(std::string_view name) {
  const auto is_start = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  };
  return !name.empty() && is_start(name.front()) &&
         std::ranges::all_of(name, [&](char c) { return is_start(c) || (c >= '0' && c <= '9'); });
}

std::string environment_value(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

/// `reference` is the text between the braces.
Result<std::string> referenced_value(std::string_view reference) {
  const std::size_t separator = reference.find(":-");
  const std::string name{reference.substr(0, separator)};
  if (!is_variable_name(name) || reference.contains("${")) {
    return Error{ErrorCode::Configuration, "expected ${NAME} or ${NAME:-default}, found '${" +
                                               std::string{reference.substr(0, 80)} + "}'"};
  }
  if (std::string value = environment_value(name); !value.empty()) return value;
  if (separator != std::string_view::npos) return std::string{reference.substr(separator + 2)};
  return Error{ErrorCode::Configuration, "the environment variable " + name + " is unset or empty"};
}

/// An empty `user` is the current one. Returns an empty string if there is no such user.
std::string home_directory(const std::string& user) {
  if (std::string home = environment_value("HOME"); user.empty() && !home.empty()) return home;
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 16'384> buffer{};
  if (user.empty()) {
    ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  } else {
    ::getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  }
  return found == nullptr ? "" : found->pw_dir;
}

}  // namespace

Result<std::string> expand_variables(std::string_view text) {
  std::string expanded;
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${")) {
    expanded += text.substr(0, at);
    const bool escaped = at > 0 && text[at - 1] == '$';
    text.remove_prefix(at + 2);
    if (escaped) {
      expanded += '{';
      continue;
    }
    const std::size_t end = text.find('}');
    if (end == std::string_view::npos) {
      return Error{ErrorCode::Configuration, "'${' has no closing '}'"};
    }
    const Result<std::string> value = referenced_value(text.substr(0, end));
    if (!value) return value.error();
    expanded += *value;
    text.remove_prefix(end + 1);
  }
  return expanded + std::string{text};
}

Result<std::string> expand_path(std::string_view text) {
  if (!text.starts_with('~')) return expand_variables(text);
  const std::size_t end = std::min(text.find('/'), text.size());
  const std::string user{text.substr(1, end - 1)};
  const std::string home = home_directory(user);
  if (home.empty() && user.empty()) {
    return Error{ErrorCode::Configuration, "'~' needs a home directory, but HOME is unset"};
  }
  // As in a shell, the name of an unknown user stays as it is.
  if (home.empty()) return expand_variables(text);
  const Result<std::string> rest = expand_variables(text.substr(end));
  if (!rest) return rest.error();
  return home + *rest;
}

}  // namespace parley
