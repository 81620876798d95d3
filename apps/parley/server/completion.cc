// SPDX-License-Identifier: Apache-2.0
//
// Shell completion: the scripts ask the command itself (`parley __complete`), so
// they never go stale.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "apps/host/startup/exit_codes.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

constexpr std::string_view bash_script = R"sh(_parley() {
  local IFS=$'\n'
  local words
  words=$(parley __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _parley parley
)sh";

constexpr std::string_view zsh_script = R"sh(#compdef parley
_parley() {
  local -a candidates
  candidates=("${(@f)$(parley __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  compadd -- $candidates
  _files
}
if [[ $funcstack[1] == _parley ]]; then
  _parley "$@"  # zsh has loaded this file from $fpath for the first completion.
else
  compdef _parley parley
fi
)sh";

constexpr std::string_view fish_script =
    R"sh(complete -c parley \
  -a '(parley __complete (commandline -opc)[2..] (commandline -ct) 2>/dev/null)'
)sh";

/// The values of an option that takes one of a few: its help shows them as {a,b}.
std::vector<std::string> values_of(const CLI::Option& option) {
  const std::string help = option.get_type_name();
  const std::size_t open = help.find('{');
  const std::size_t close = help.find('}', open);
  if (open == std::string::npos || close == std::string::npos) return {};
  return CLI::detail::split(help.substr(open + 1, close - open - 1), ',');
}

void add_names(const CLI::App& verb, std::vector<std::string>& list) {
  for (const CLI::App* below : verb.get_subcommands(nullptr)) {
    if (!below->get_name().starts_with("__")) list.push_back(below->get_name());
  }
  for (const CLI::Option* option : verb.get_options()) {
    for (const std::string& name : option->get_lnames()) list.push_back("--" + name);
  }
}

/// What may follow `words`, the last of which is being typed: verbs, options and their values.
std::vector<std::string> candidates(const CLI::App& root, const std::vector<std::string>& words) {
  const CLI::App* at = &root;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    for (const CLI::App* verb : at->get_subcommands(nullptr)) {
      if (verb->check_name(words[i])) {
        at = verb;
        break;
      }
    }
  }
  const std::string before = words.size() < 2 ? "" : words[words.size() - 2];
  const CLI::Option* option = before.starts_with('-') ? at->get_option_no_throw(before) : nullptr;
  std::vector<std::string> list;
  if (option != nullptr) list = values_of(*option);
  if (list.empty()) add_names(*at, list);
  const std::string prefix = words.empty() ? "" : words.back();
  // Behind a comma another value of the same option begins.
  const std::string before_comma = prefix.substr(0, prefix.rfind(',') + 1);
  for (std::string& word : list) word.insert(0, before_comma);
  std::erase_if(list, [&](const std::string& word) { return !word.starts_with(prefix); });
  return list;
}

int print_script(const std::string& shell) {
  if (shell == "bash") fmt::print("{}", bash_script);
  if (shell == "zsh") fmt::print("{}", zsh_script);
  if (shell == "fish") fmt::print("{}", fish_script);
  return exit_code::ok;
}

}  // namespace

void add_completion(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("completion", "Print the completion script of a shell");
  verb->footer("Example:\n  parley completion bash > /etc/bash_completion.d/parley");
  auto shell = std::make_shared<std::string>();
  verb->add_option("shell", *shell, "bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  verb->callback([&action, shell] { action = [shell] { return print_script(*shell); }; });

  CLI::App* complete = app.add_subcommand("__complete", "")->group("");
  complete->prefix_command();
  complete->callback([&app, &action, complete] {
    action = [&app, words = complete->remaining()] {
      for (const std::string& word : candidates(app, words)) fmt::print("{}\n", word);
      return exit_code::ok;
    };
  });
}

}  // namespace parley::verbs
