// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/template/plugin_template.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "apps/host/os/durable_file.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "core/kernel/catalogue.h"
#include "core/text/text.h"
#include "parley_c_header.h"
#include "parley_templates.h"
#include "parley_version.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

std::string pascal_case(std::string_view name) {
  std::string words;
  bool start = true;
  for (const char letter : name) {
    const bool lower = letter >= 'a' && letter <= 'z';
    if (letter != '_') words += start && lower ? static_cast<char>(letter - 'a' + 'A') : letter;
    start = letter == '_';
  }
  return words;
}

std::string replaced(std::string text, std::string_view mark, std::string_view value) {
  for (std::size_t at = text.find(mark); at != std::string::npos;
       at = text.find(mark, at + value.size())) {
    text.replace(at, mark.size(), value);
  }
  return text;
}

/// The templates of one kind are those in its own folder and those one level up. The templates for
/// C are arranged in the same way under c/.
bool belongs_to(const EmbeddedFile& file, const PluginTemplate& request) {
  const std::string folder = fs::path(file.path).parent_path();
  if (request.language == "c") return folder == "c" || folder == "c/" + request.kind;
  return folder.empty() || folder == request.kind;
}

bool has_c_template(const std::string& kind) {
  return std::ranges::any_of(embedded_templates, [&](const EmbeddedFile& file) {
    return fs::path(file.path).parent_path() == "c/" + kind;
  });
}

/// "object/name.cc.in" becomes "counter.cc".
std::string output_name(const EmbeddedFile& file, const PluginTemplate& request) {
  std::string name = fs::path(file.path).filename().replace_extension().string();
  return name.starts_with("name") ? request.name + name.substr(4) : name;
}

/// The name and content of each file. A C plugin gets its own copy of the header, so that it builds
/// where Parley is not installed.
std::vector<std::pair<std::string, std::string>> files_of(const PluginTemplate& request) {
  std::vector<std::pair<std::string, std::string>> files;
  for (const EmbeddedFile& file : embedded_templates) {
    if (!belongs_to(file, request)) continue;
    files.emplace_back(output_name(file, request), filled(file.text, request));
  }
  if (request.language == "c")
    files.emplace_back(embedded_c_header[0].path, embedded_c_header[0].text);
  return files;
}

}  // namespace

std::vector<std::string> template_kinds() {
  std::vector<std::string> kinds;
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_FRONTEND; ++kind) {
    kinds.emplace_back(kind_name(static_cast<parley_kind>(kind)));
  }
  return kinds;
}

std::string filled(std::string_view text, const PluginTemplate& request) {
  std::string result = replaced(std::string(text), "@name@", request.name);
  // With the kind, or a store named `log` would be at odds with what C++ and Parley call so.
  result = replaced(std::move(result), "@Name@", pascal_case(request.name + '_' + request.kind));
  result = replaced(std::move(result), "@kind@", request.kind);
  return replaced(std::move(result), "@version@", PARLEY_VERSION);
}

int write_plugin_template(const PluginTemplate& request) {
  if (!is_snake_case(request.name)) {
    return fail(exit_code::usage, "name: expected a snake_case word, found '" + request.name +
                                      "'; for example 'first_vote'");
  }
  const bool in_c = request.language == "c";
  if (in_c && !has_c_template(request.kind)) {
    return fail(exit_code::usage,
                "--kind: expected authenticator, disseminator, topology, backend or object with "
                "--language c, found '" +
                    request.kind + "'; write the other kinds in C++");
  }
  if (!in_c && request.name == "plugin") {
    return fail(exit_code::usage,
                "name: 'plugin' is reserved, because plugin.cc holds the plugin's description; "
                "choose another name, for example 'first_vote'");
  }
  std::error_code error;
  if (fs::exists(request.directory, error) && !fs::is_empty(request.directory, error)) {
    return fail(exit_code::usage, request.directory.string() +
                                      ": expected a new or empty directory, found files; name "
                                      "another with --directory");
  }
  if (Status made = make_directory_durably(request.directory); !made) return fail(made.error());
  for (const auto& [name, text] : files_of(request)) {
    const fs::path path = request.directory / name;
    if (Status written = write_output_file(path, text); !written) return fail(written.error());
    fmt::print("{}\n", path.string());
  }
  return exit_code::ok;
}

}  // namespace parley
