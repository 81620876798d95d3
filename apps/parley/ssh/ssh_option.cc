// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/ssh_option.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "apps/parley/ssh/host_agent.h"
#include "apps/parley/ssh/remote_change.h"

namespace parley::ssh {
namespace {

Words values_of_option(const CLI::App& verb, const char* name) {
  const CLI::Option* const option = verb.get_option_no_throw(name);
  return option == nullptr ? Words{} : option->results();
}

std::string value_of_option(const CLI::App& verb, const char* name) {
  const Words values = values_of_option(verb, name);
  return values.empty() ? "" : values.back();
}

bool has_flag(const CLI::App& verb, const char* name) {
  const CLI::Option* const flag = verb.get_option_no_throw(name);
  return flag != nullptr && !flag->empty() && flag->as<bool>();
}

RemoteCommand command_of(const CLI::App& verb) {
  RemoteCommand command{.deployment = value_of_option(verb, "deployment"),
                        .node = value_of_option(verb, "--node"),
                        .json = has_flag(verb, "--json")};
  for (const CLI::App* part = &verb; part->get_parent() != nullptr; part = part->get_parent())
    command.verb.insert(command.verb.begin(), part->get_name());
  for (const CLI::Option* const option : verb.get_options()) {
    const std::string name = option->get_name();
    if (option->get_positional() || name == "--ssh") continue;
    for (const std::string& value : option->results()) {
      // After a bare "=", the option would take the next word as its value.
      const Words words =
          value.empty() ? Words{name, value} : Words{fmt::format("{}={}", name, value)};
      command.options.insert(command.options.end(), words.begin(), words.end());
    }
  }
  return command;
}

int status_over_ssh(const CLI::App& verb) {
  return run_on_any_host(command_of(verb));
}

int change_over_ssh(const CLI::App& verb) {
  // These two do not use the file's content, so the hosts need nothing of it.
  if (has_flag(verb, "--cancel") || !values_of_option(verb, "--revision").empty())
    return run_on_any_host(command_of(verb));
  return change_cluster({.command = command_of(verb),
                         .applies = verb.get_name() == "apply",
                         .founds = has_flag(verb, "--found"),
                         .without = values_of_option(verb, "--without")});
}

int export_over_ssh(const CLI::App& verb) {
  RemoteCommand command = command_of(verb);
  const std::string file = value_of_option(verb, "file");
  // The host does not see the name.
  if (file.ends_with(".rdb") && values_of_option(verb, "--format").empty())
    command.options.emplace_back("--format=rdb");
  return export_from_any_host(std::move(command), value_of_option(verb, "object"), file);
}

void add_host_verb(CLI::App& app, verbs::Action& action) {
  CLI::App* const verb = app.add_subcommand("__host", "")->group("");
  verb->add_option("action")->required();
  verb->add_option("place")->required();
  verb->callback([&action, verb] {
    action = [verb] {
      return serve_request(value_of_option(*verb, "action"), value_of_option(*verb, "place"));
    };
  });
}

struct SshVerb {
  CLI::App* verb;
  int (*run)(const CLI::App&);
  const char* help;
};

}  // namespace

void add_ssh_option(CLI::App& app, verbs::Action& action) {
  const std::vector<SshVerb> verbs{
      {app.get_subcommand("plan"), change_over_ssh,
       "Ask the file's hosts over SSH, and list the files that each lacks. If a running node "
       "lacks a key or a plugin, the plan has no steps, and the exit status is 3"},
      {app.get_subcommand("apply"), change_over_ssh,
       "Deliver this folder's files to the hosts over SSH, start new nodes, and apply there"},
      {app.get_subcommand("status"), status_over_ssh, "Ask one of the file's hosts over SSH"},
      {app.get_subcommand("objects")->get_subcommand("export"), export_over_ssh,
       "Read the state on one of the deployment's hosts over SSH, and write the file here"}};
  for (const SshVerb& each : verbs)
    each.verb->add_flag("--ssh")->description(each.help)->excludes("--directory");
  add_host_verb(app, action);
  // This callback runs after that of the verb, and so replaces its action.
  app.callback([&action, verbs] {
    for (const SshVerb& each : verbs) {
      if (has_flag(*each.verb, "--ssh")) action = [each] { return each.run(*each.verb); };
    }
  });
}

}  // namespace parley::ssh
