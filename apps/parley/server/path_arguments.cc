// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/path_arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "apps/host/deployment/misreadings.h"

namespace parley::verbs {
namespace {

/// An option is a path if this is its name, or the last word of its name.
constexpr std::array<std::string_view, 24> path_option_words = {
    "backend", "ca",      "costs",  "deployment", "dir",  "directory", "emit-test", "file",
    "files",   "folder",  "from",   "html",       "keys", "network",   "out",       "output",
    "program", "queries", "replay", "report",     "svg",  "trace",     "traces",    "z3"};

bool is_path_option(const CLI::Option& option) {
  const std::string name = '-' + option.get_name();
  return std::ranges::any_of(path_option_words, [&](std::string_view word) {
    return name.ends_with('-' + std::string{word});
  });
}

bool takes_url(const CLI::Option& option, std::string_view scheme) {
  return option.get_description().contains(std::string{scheme} + "://");
}

std::vector<Misreading> misreadings_of_argument(const CLI::Option& option, std::string_view value) {
  const std::string_view scheme = url_scheme_of(value);
  if (!scheme.empty() && takes_url(option, scheme)) return {};
  // This value is written into a deployment file, and each node expands `~` and `${NAME}` there.
  const bool is_for_file = option.get_name() == "--data-dir";
  if (is_for_file && value.starts_with('~')) value.remove_prefix(1);
  const PathOrigin origin = is_for_file ? PathOrigin::DeploymentFile : PathOrigin::CommandLine;
  if (const std::optional<Misreading> misread = misreading_of_path(value, origin))
    return {*misread};
  if (!option.get_name().ends_with("password-file")) return {};
  return misreadings_of_password_file(std::string{value});
}

}  // namespace

void warn_of_misread_arguments(const CLI::App& parsed) {
  for (const CLI::Option* const option : parsed.get_options()) {
    if (!is_path_option(*option)) continue;
    for (const std::string& value : option->results()) {
      for (const Misreading& misread : misreadings_of_argument(*option, value)) {
        fmt::print(stderr, "parley: warning: {}: {}; {}\n", option->get_name(), misread.cause,
                   misread.remedy);
      }
    }
  }
  for (const CLI::App* const verb : parsed.get_subcommands()) {
    // Parley itself runs the hidden commands, with arguments that it has already checked.
    if (!verb->get_name().starts_with("__")) warn_of_misread_arguments(*verb);
  }
}

}  // namespace parley::verbs
