// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/misreadings.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/text/encoding.h"
#include "core/text/text.h"

namespace parley {
namespace {

struct BlankCharacter {
  std::string_view bytes;
  const char* name;
};

constexpr std::array<BlankCharacter, 12> blank_characters{{
    {" ", "a space"},
    {"\t", "a tab"},
    {"\u00A0", "a no-break space"},
    {"\u2002", "a typographic space"},
    {"\u2003", "a typographic space"},
    {"\u2009", "a typographic space"},
    {"\u200B", "a zero-width space"},
    {"\u200E", "a text direction mark"},
    {"\u202F", "a narrow no-break space"},
    {"\u2060", "a zero-width character"},
    {"\u3000", "an ideographic space"},
    {"\uFEFF", "a byte order mark"},
}};

/// Describes a blank character at either end of the text. It is empty if there is none.
std::string outer_blank_of(std::string_view text) {
  for (const BlankCharacter& blank : blank_characters) {
    if (text.starts_with(blank.bytes)) return std::string{"begins with "} + blank.name;
    if (text.ends_with(blank.bytes)) return std::string{"ends with "} + blank.name;
  }
  return {};
}

/// The longest start of the text that could be the name of an environment variable.
std::string_view leading_variable_name(std::string_view text) {
  const auto end = std::ranges::find_if_not(
      text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
  const std::string_view name{text.begin(), end};
  return name.find_first_of("0123456789") == 0 ? std::string_view{} : name;
}

std::optional<Misreading> unexpanded_variable_in(std::string_view path, PathOrigin origin) {
  const bool is_in_file = origin == PathOrigin::DeploymentFile;
  for (std::size_t at = 0; at < path.size(); ++at) {
    const std::string_view rest = path.substr(at + 1);
    if (path[at] == '$' && rest.starts_with('('))
      return Misreading{"the command in '$(...)' is not run", "write its result in its place"};
    // In a deployment file, a `${` that is left after the expansion was escaped on purpose.
    const bool has_brace = !is_in_file && rest.starts_with('{');
    const std::string name{leading_variable_name(rest.substr(has_brace ? 1 : 0))};
    const bool is_of_windows = path[at] == '%' && rest.starts_with(name + '%') && name.size() > 2;
    if (name.empty() || (path[at] != '$' && !is_of_windows)) continue;
    return Misreading{"the variable " + name + " is not expanded",
                      is_in_file
                          ? "write ${" + name + '}'
                          : "let a shell expand it, as in \"$" + name + "\", or write its value"};
  }
  return std::nullopt;
}

bool looks_like_comment(std::string_view line, bool has_further_lines) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  // A generated password may begin with any of these, but has no space after it.
  return std::ranges::any_of(std::array{"#", "//", ";"}, [&](const std::string& mark) {
    return line.starts_with(has_further_lines ? mark : mark + ' ');
  });
}

/// Whether the line begins as in redis.conf, in a file of environment variables or in YAML.
bool looks_like_setting(std::string_view line) {
  if (line.starts_with("export ")) line.remove_prefix(line.find(' ') + 1);
  std::string name{leading_variable_name(line)};
  const std::string_view rest = line.substr(name.size());
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (name == "requirepass") return rest.starts_with(' ');
  return (name.ends_with("password") || name.ends_with("_auth")) &&
         (rest.starts_with('=') || rest.starts_with(" =") || rest.starts_with(": "));
}

/// What is probably not meant to be a part of the password. It is empty if there is nothing.
std::string unintended_part_of(std::string_view password) {
  if (std::string blank = outer_blank_of(password); !blank.empty()) return blank;
  if (password.contains('\r')) return "contains a carriage return";
  if (password.contains(" #") || password.contains("\t#")) return "seems to end with a comment";
  if (looks_like_setting(password)) return "begins with the name of a setting";
  if (password.size() > 2 && password.find_first_of("\"'") == 0 && password.ends_with(password[0]))
    return "is in quotes";
  return {};
}

}  // namespace

std::string_view url_scheme_of(std::string_view text) {
  const std::size_t end = text.find(":/");
  if (end == std::string_view::npos) return {};
  const std::string_view scheme = text.substr(0, end);
  const bool is_scheme = std::ranges::all_of(scheme, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '+' || c == '-' || c == '.' || c == '@';
  });
  return is_scheme ? scheme : std::string_view{};
}

std::optional<Misreading> misreading_of_path(std::string_view path, PathOrigin origin) {
  if (const std::string scheme{url_scheme_of(path)}; !scheme.empty()) {
    return Misreading{
        "expected a local path, found a remote address or a URL, which is taken as a local "
        "directory named '" +
            scheme + ":'",
        "write the path of a local or mounted directory"};
  }
  std::optional<Misreading> found = unexpanded_variable_in(path, origin);
  if (!found && path.starts_with('~')) {
    found = {origin == PathOrigin::CommandLine ? "the shell has not expanded '~'"
                                               : "'~' does not lead to a known home directory here",
             "write the full path"};
  }
  if (const std::string blank = outer_blank_of(path); !found && !blank.empty())
    found = {"the path " + blank, "remove that character"};
  if (found) found->cause += ", so '" + printable(path) + "' is taken literally";
  return found;
}

std::vector<Misreading> misreadings_of_password(std::string_view content) {
  if (!encoding_fault(content).empty())
    return {{"the file is in UTF-16 or UTF-32", "save the file as UTF-8"}};
  const std::string_view password = password_line_of(content);
  const bool has_further_lines =
      content.find_first_not_of(" \t\r\n", content.find('\n')) != std::string_view::npos;
  if (looks_like_comment(password, has_further_lines)) {
    return {{"the first line looks like a comment, but it is the password",
             "leave only the password in the file"}};
  }
  std::vector<Misreading> found;
  if (has_further_lines) {
    found.push_back({"the file has further lines, but only the first is the password",
                     "leave only the password in the file"});
  }
  if (const std::string part = unintended_part_of(password); !part.empty()) {
    found.push_back({"the first line " + part + ", and clients must send the whole line",
                     "leave only the password in the file"});
  } else if (!is_printable(password)) {
    found.push_back(
        {"the password has control characters or bytes that are not UTF-8, and "
         "clients must send exactly these bytes",
         "save the password as UTF-8 text"});
  }
  return found;
}

std::vector<Misreading> misreadings_of_password_file(const std::string& file) {
  constexpr std::size_t reviewed_size_max = 4096;
  if (check_secret_file(file)) return {};
  const Result<std::string> content = read_text_file(file, reviewed_size_max);
  return content ? misreadings_of_password(*content) : std::vector<Misreading>{};
}

}  // namespace parley
