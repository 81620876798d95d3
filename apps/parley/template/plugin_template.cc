// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/template/plugin_template.h"

#include <fmt/core.h>

#include <fstream>
#include <iterator>

#include "apps/parley/failure.h"
#include "core/kernel/catalogue.h"
#include "core/text/text.h"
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

/// The embedded files of one kind: those in its own folder and those for all.
bool belongs_to(const EmbeddedFile& file, std::string_view kind) {
  const std::string_view path = file.path;
  return path.find('/') == std::string_view::npos || path.substr(0, path.find('/')) == kind;
}

/// "object/name.cc.in" becomes "counter.cc".
std::string output_name(const EmbeddedFile& file, const PluginTemplate& request) {
  std::string name = fs::path(file.path).filename().replace_extension().string();
  return name.starts_with("name.") ? request.name + name.substr(4) : name;
}

bool write_file(const fs::path& path, const std::string& text) {
  std::ofstream out{path, std::ios::binary};
  out << text;
  out.close();
  return out.good();
}

}  // namespace

std::vector<std::string> template_kinds() {
  std::vector<std::string> kinds;
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_COMPONENT; ++kind) {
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
  if (request.name == "plugin") {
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
  fs::create_directories(request.directory, error);
  if (error) return fail(exit_code::io, request.directory.string() + ": " + error.message());
  for (const EmbeddedFile& file : embedded_templates) {
    if (!belongs_to(file, request.kind)) continue;
    const fs::path path = request.directory / output_name(file, request);
    if (!write_file(path, filled(file.text, request))) {
      return fail(exit_code::io, path.string() + ": could not be written");
    }
    fmt::print("{}\n", path.string());
  }
  return exit_code::ok;
}

}  // namespace parley
