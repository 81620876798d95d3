// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/default_deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "apps/host/deployment/read_deployment.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/server/starter_deployment.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

constexpr const char* installed_deployment = "/etc/parley/parley.toml";

/// A file that cannot be read counts, so that a command never goes to another cluster instead.
bool may_exist(const char* path) {
  std::error_code ignored;
  return std::filesystem::symlink_status(path, ignored).type() !=
         std::filesystem::file_type::not_found;
}

/// Tells a deployment file, even a misspelt one, from the arguments that can follow it: a name, a
/// call, or a binary file such as a trace.
bool names_a_deployment(const std::string& word) {
  if (word.empty() || word.ends_with(".toml")) return true;
  std::error_code ignored;
  if (std::filesystem::is_regular_file(word, ignored)) {
    const Result<std::string> head = read_text_file(word, 4096);
    return !head || std::ranges::none_of(*head, [](unsigned char byte) { return byte < '\t'; });
  }
  return std::filesystem::is_other(word, ignored) ||
         (word.find_first_of("./") != std::string::npos && !word.contains('('));
}

bool omits_deployment(const CLI::App& parsed, const CLI::Option& file) {
  const auto is_given = [](const CLI::Option* option) { return !option->empty(); };
  if (is_given(parsed.get_help_ptr()) || std::ranges::any_of(file.get_excludes(), is_given)) {
    return false;
  }
  const auto is_positional = [](const CLI::Option* option) { return option->get_positional(); };
  return file.empty() || (parsed.get_options(is_positional).size() > 1 &&
                          !names_a_deployment(file.results().front()));
}

/// `backup list` and `verify` can do with the files of --from. `restore` needs an object.
bool needs_no_deployment(const CLI::App& parsed) {
  const CLI::Option* const from = parsed.get_option_no_throw("--from");
  const CLI::Option* const object = parsed.get_option_no_throw("object");
  return from != nullptr && !from->empty() && object != nullptr && !object->get_required();
}

/// A trial parse fills in the options even if it fails, which the real one then reports.
bool parses(CLI::App& app, const std::vector<std::string>& arguments) {
  try {
    app.parse(std::vector<std::string>{arguments.rbegin(), arguments.rend()});
    return true;
  } catch (const CLI::ParseError&) {
    return false;
  }
}

}  // namespace

void describe_default_deployment(CLI::App& command) {
  for (CLI::App* below : command.get_subcommands(nullptr)) describe_default_deployment(*below);
  CLI::Option* const file = command.get_option_no_throw("deployment");
  if (file == nullptr) return;
  file->required(false)->description(fmt::format(
      "{}; by default ./{} or {}", file->get_description(), starter_file, installed_deployment));
}

bool insert_default_deployment(CLI::App& probe, std::vector<std::string>& arguments) {
  const bool is_valid = parses(probe, arguments);
  const CLI::App* command = &probe;
  auto place = arguments.begin();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    place = std::find(place, arguments.end(), command->get_name());
    if (place == arguments.end()) return true;
    ++place;
  }
  const CLI::Option* const file = command->get_option_no_throw("deployment");
  if (file == nullptr || !omits_deployment(*command, *file)) return true;
  if (may_exist(starter_file)) {
    arguments.insert(place, starter_file);
  } else if (may_exist(installed_deployment)) {
    fmt::print(stderr, "Using {}\n", installed_deployment);
    arguments.insert(place, installed_deployment);
  } else if (needs_no_deployment(*command)) {
    arguments.insert(place, "");
  } else if (is_valid ? file->empty() : !file->empty()) {
    fail(exit_code::usage,
         fmt::format("expected a deployment file, found neither ./{} nor {}; name one, or create "
                     "one with `parley start`",
                     starter_file, installed_deployment),
         std::ranges::contains(arguments, "--json"));
    return false;
  }
  return true;
}

std::vector<std::filesystem::path> default_plugin_directories() {
  return configured_plugin_directories(may_exist(starter_file) ? starter_file
                                                               : installed_deployment);
}

}  // namespace parley::verbs
