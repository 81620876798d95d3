// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cstdio>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/host/startup/exit_codes.h"
#include "apps/parley/server/allocator.h"
#include "apps/parley/server/default_deployment.h"
#include "apps/parley/server/file_types.h"
#include "apps/parley/server/path_arguments.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/suggestion.h"
#include "parley_version.h"

namespace {

/// Help that starts with what to type. The footer is that example; what follows
/// its first empty line comes last.
class ExampleFirst final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    const std::string footer = app->get_footer();
    const std::string example = footer.substr(0, footer.find("\n\n"));
    return example + "\n\n" + CLI::Formatter::make_help(app, std::move(name), mode);
  }

  std::string make_subcommand(const CLI::App* verb) const override {
    return fmt::format("  {:<11} {}\n", verb->get_name(), verb->get_description());
  }

  std::string make_footer(const CLI::App* app) const override {
    const std::string footer = app->get_footer();
    const std::size_t gap = footer.find("\n\n");
    return gap == std::string::npos ? "" : footer.substr(gap + 2) + '\n';
  }
};

/// CLI11 says only that a verb is required; a typo deserves better.
bool refused_unknown_verb(const CLI::App& app, const std::string& word) {
  if (word.starts_with('-')) return false;
  std::vector<std::string> names;
  for (const CLI::App* verb : app.get_subcommands(nullptr)) {
    if (verb->check_name(word)) return false;
    if (!verb->get_name().starts_with("__")) names.push_back(verb->get_name());
  }
  const std::string nearest = parley::did_you_mean(word, names);
  fmt::print(stderr, "parley: expected a subcommand, found '{}'; {}\n", word,
             nearest.empty() ? "parley --help lists them" : nearest);
  return true;
}

/// `code`, unless the result that it speaks of did not arrive.
int delivered(int code) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  std::fputs("parley: cannot write to standard output\n", stderr);
  return parley::exit_code::io;
}

int run_action(const parley::verbs::Action& action) {
  try {
    return delivered(action());
  } catch (const std::system_error& error) {  // How fmt says that a stream is broken.
    if (std::ferror(stdout) == 0) {
      std::fputs(("parley: " + std::string{error.what()} + '\n').c_str(), stderr);
    }
    return delivered(parley::exit_code::io);
  }
}

void declare_commands(CLI::App& app, parley::verbs::Action& action) {
  app.name("parley");
  app.description(
      "A durable, linearizable store for Redis clients, on a microkernel for distributed "
      "protocols");
  app.require_subcommand(1);
  app.set_version_flag("--version", "parley " PARLEY_VERSION);
  app.formatter(std::make_shared<ExampleFirst>());
  app.footer(
      "Example:\n  parley start\n  redis-cli SET greeting hello    # in another terminal\n\n"
      "`parley help COMMAND` describes a command. Without a deployment file, commands use\n"
      "./parley.toml or /etc/parley/parley.toml.");
  parley::verbs::add_verbs(app, action);
  parley::verbs::describe_default_deployment(app);
}

bool complete_arguments(std::vector<std::string>& arguments) {
  if (arguments.empty() || arguments.front() == "help") {
    std::erase(arguments, "help");
    arguments.emplace_back("--help");
  }
  CLI::App probe;
  parley::verbs::Action unused;
  declare_commands(probe, unused);
  return !refused_unknown_verb(probe, arguments.front()) &&
         parley::verbs::insert_default_deployment(probe, arguments);
}

}  // namespace

void parley::verbs::add_group(CLI::App& app, Action& action, const char* heading,
                              std::initializer_list<void (*)(CLI::App&, Action&)> verbs) {
  for (const auto add : verbs) add(app, action);
  for (CLI::App* verb : app.get_subcommands(nullptr)) {
    if (verb->get_group() == app.get_group()) verb->group(heading);
  }
}

int main(int argc, char** argv) {
  parley::map_limited_heap();
  std::vector<std::string> arguments{argv + std::min(argc, 1), argv + argc};
  if (!complete_arguments(arguments)) return parley::exit_code::usage;
  CLI::App app;
  parley::verbs::Action action;
  declare_commands(app, action);
  try {
    app.parse(std::vector<std::string>{arguments.rbegin(), arguments.rend()});
  } catch (const CLI::ParseError& error) {
    parley::verbs::warn_of_misread_arguments(app);
    // CLI11 exits with 0 for --help and --version, and with codes of its own otherwise.
    const bool helped = app.exit(error) == 0;
    return helped ? delivered(parley::exit_code::ok) : parley::exit_code::usage;
  }
  parley::verbs::warn_of_misread_arguments(app);
  if (const std::optional<int> code = parley::verbs::refuse_wrong_file_type(app)) return *code;
  return run_action(action);
}
