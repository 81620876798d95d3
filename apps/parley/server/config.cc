// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "apps/control/revision/proof_assumptions.h"
#include "apps/control/start/earlier_call_limit.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/explain.h"
#include "apps/host/deployment/json_schema.h"
#include "apps/host/deployment/object_profile.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/startup/own_file.h"
#include "apps/host/startup/revision_reader.h"
#include "apps/parley/server/config_revisions.h"
#include "apps/parley/server/default_deployment.h"
#include "apps/parley/server/edit_check.h"
#include "apps/parley/server/haproxy_file.h"
#include "apps/parley/server/startup_check.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"
#include "core/loader/loader.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct ConfigOptions {
  std::string file;
  std::vector<std::string> directories;
  std::string first;
  std::string second;
  std::vector<std::string> nodes;
  std::string bind = "127.0.0.1:6378";
  std::string port;
  bool exploration = false;
  bool file_only = false;
  bool json = false;
};

/// Reads notes only: no plugin's code runs.
PluginSchemas schemas_for(const ConfigOptions& options) {
  std::vector<std::filesystem::path> directories(options.directories.begin(),
                                                 options.directories.end());
  if (directories.empty()) {
    directories = options.file.empty() ? default_plugin_directories()
                                       : configured_plugin_directories(options.file);
  }
  return schemas_of(scan_plugins(plugin_directories(directories)));
}

DeploymentReading read(const ConfigOptions& options) {
  return read_deployment(std::filesystem::path{options.file}, schemas_for(options),
                         {.exploration = options.exploration});
}

void print_valid(const std::string& file, const Deployment& deployment) {
  fmt::print("{}: deployment '{}' is valid: {}, {}, {}{}\n", file, deployment.name,
             quantity(deployment.principals.size(), "principal"),
             quantity(deployment.objects.size(), "object"),
             quantity(deployment.programs.size(), "program"),
             deployment.dapps.empty() ? "" : ", " + quantity(deployment.dapps.size(), "DApp"));
}

/// With --json the notes go to stderr too, because scripts take any element of the array for a
/// problem of the file.
void note_unchecked(const ProofAssumptions* assumptions) {
  if (assumptions == nullptr) return;
  for (const std::string& paragraph : assumptions->unchecked())
    fmt::print(stderr, "{}\n", paragraph);
}

int check_file(const ConfigOptions& options) {
  DeploymentReading reading = read(options);
  report_violations(reading, true);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json);
  if (!reading.ok()) return exit_code_of(reading);
  note_unchecked(reading.assumptions.get());
  if (!options.json) print_valid(options.file, *reading.deployment);
  return exit_code::ok;
}

/// It is no diagnostic, because scripts expect none for files that were fine in earlier releases.
void note_founding_by_majority(const OpenedDeployment& opened) {
  const Deployment& deployment = opened.deployment;
  const auto can_be_founded_twice = [&](const ObjectEntry& object) {
    return object.hosts().size() > 1 &&
           profile_of(deployment, *opened.catalogue, object).is_durable;
  };
  if (!deployment.allow_founding || deployment.founding != Deployment::FoundingRule::Majority ||
      std::ranges::none_of(deployment.objects, can_be_founded_twice))
    return;
  fmt::print(stderr,
             "note: a majority of nodes that start without their data would found a second, empty "
             "store; set schema = 2, or add founding = \"never\" to [deployment] once the cluster "
             "runs\n");
}

void note_earlier_call_limit(const ConfigOptions& options, const Deployment& deployment) {
  const std::vector<FilePath> directories = node_directories(deployment, options.nodes);
  const std::optional<revision::NodeSettings> record = first_node_settings(directories);
  const bool is_kept = record ? keeps_earlier_call_limit(*record)
                              : std::ranges::any_of(directories, had_earlier_call_limit);
  if (is_kept && !revision::settings_of(revision::tree_of_file(OwnFile{options.file}.text()))
                      .contains(call_limit_setting))
    fmt::print(stderr, "note: {}\n", earlier_call_limit_notice());
}

/// Does what `parley run` does before it opens stores and sockets, and what `parley plan` does
/// without asking a node. Returns the exit code.
int check_as_run(const ConfigOptions& options) {
  const std::vector<std::filesystem::path> directories{options.directories.begin(),
                                                       options.directories.end()};
  revision::DocumentFiles files;
  // A pipe can be read only once.
  if (std::error_code ignored; std::filesystem::is_regular_file(options.file, ignored))
    files.text = OwnFile{options.file}.text();
  const auto opening = open_deployment(options.file, {.directories = directories,
                                                      .exploration = options.exploration,
                                                      .json = options.json,
                                                      .reviews_settings = true,
                                                      .read_source = files.recorder(options.file),
                                                      .enforces_assumptions = true});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const auto& opened = std::get<OpenedDeployment>(opening);
  const Result<std::vector<PrincipalId>> nodes = chosen_nodes(opened.deployment, options.nodes);
  if (!nodes && !options.nodes.empty()) {
    return fail(exit_code::usage, nodes.error().message, options.json);
  }
  Result<std::vector<std::string>> notes = std::vector<std::string>{};
  std::span<const PrincipalId> local_nodes;
  if (!options.exploration) {
    notes = check_edit({options.file, directories, options.nodes, opened, files});
    if (nodes) local_nodes = *nodes;
  } else if (const Status runs = check_startup(opened, {}); !runs) {
    notes = runs.error();
  }
  if (!notes) return fail(exit_code::configuration, notes.error().message, options.json);
  for (const std::string& note : *notes) fmt::print(stderr, "{}\n", note);
  for (const std::string& warning : startup_warnings(opened, local_nodes)) {
    fmt::print(stderr, "warning: {}\n", warning);
  }
  if (!options.json) note_founding_by_majority(opened);
  if (!options.json) note_earlier_call_limit(options, opened.deployment);
  if (!nodes) {
    fmt::print(stderr,
               "not checked: the addresses, keys and data directory of each node; "
               "add --node NAME on its machine\n");
  }
  note_unchecked(opened.assumptions.get());
  if (options.json) {
    fmt::print("{}", opened.warnings_json);
    return exit_code::ok;
  }
  print_valid(options.file, opened.deployment);
  fmt::print("{}", profiles_text(opened.deployment, *opened.catalogue));
  return exit_code::ok;
}

int check(const ConfigOptions& options) {
  return options.file_only ? check_file(options) : check_as_run(options);
}

std::optional<PrincipalId> principal_named(const Deployment& deployment, const std::string& name,
                                           bool json) {
  std::vector<std::string> names;
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    if (deployment.principals[id].name == name) return PrincipalId{id};
    names.push_back(deployment.principals[id].name);
  }
  fail(exit_code::usage, "no principal is named '" + name + "'; known: " + listed(names), json);
  return std::nullopt;
}

int explain(const ConfigOptions& options) {
  const DeploymentReading reading = read(options);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  if (!reading.ok()) return exit_code_of(reading);
  const Deployment& deployment = *reading.deployment;
  const auto first = principal_named(deployment, options.first, options.json);
  const auto second =
      first ? principal_named(deployment, options.second, options.json) : std::nullopt;
  if (!second) return exit_code::usage;
  const ExplainedPair pair = explain_pair(deployment, *first, *second);
  fmt::print(
      "{}", options.json ? explanation_json(deployment, pair) : explanation_text(deployment, pair));
  return exit_code::ok;
}

std::string values_json(const DeploymentReading& reading) {
  JsonWriter json;
  json.begin_array();
  for (const EffectiveValue& value : reading.values) {
    json.begin_object().key("key").text(value.path).key("value").text(value.value);
    json.key("origin").text(value.line == 0 ? "default" : "file");
    if (value.line != 0) json.key("line").number(value.line);
    json.end_object();
  }
  json.end_array();
  return json.take();
}

int show(const ConfigOptions& options) {
  const DeploymentReading reading = read(options);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  if (!reading.ok()) return exit_code_of(reading);
  if (options.json) {
    fmt::print("{}", values_json(reading));
    return exit_code::ok;
  }
  for (const EffectiveValue& value : reading.values) {
    const std::string origin =
        value.line == 0 ? "default" : options.file + ':' + std::to_string(value.line);
    fmt::print("{} = {}  # {}\n", value.path, value.value, origin);
  }
  return exit_code::ok;
}

int print_schema(const ConfigOptions& options) {
  fmt::print("{}", deployment_json_schema(schemas_for(options)));
  return exit_code::ok;
}

int print_haproxy(const ConfigOptions& options) {
  if (const std::string fault = address_fault(options.bind); !fault.empty()) {
    return fail(exit_code::usage, fmt::format("--bind: expected HOST:PORT, found '{}': {}",
                                              printable(options.bind), fault));
  }
  const DeploymentReading reading = read_without_secrets(options.file, options.directories, true);
  say_what_is_wrong(reading.diagnostics, reading.sources, false);
  if (!reading.ok()) return exit_code_of(reading);
  const Result<std::string> text = haproxy_file(*reading.deployment, options.bind, options.port);
  if (!text) return fail(text.error());
  fmt::print("{}", *text);
  return exit_code::ok;
}

CLI::App* add(CLI::App& config, Action& action, const std::string& name, const std::string& help,
              int (*run)(const ConfigOptions&), const std::shared_ptr<ConfigOptions>& options) {
  CLI::App* verb = config.add_subcommand(name, help);
  add_directories(*verb, options->directories);
  verb->callback([&action, run, options] { action = [run, options] { return run(*options); }; });
  return verb;
}

void add_file(CLI::App* verb, const std::shared_ptr<ConfigOptions>& options) {
  verb->add_option("deployment", options->file, "Deployment file")->required();
  verb->add_flag("--json", options->json, "Print JSON");
  verb->add_flag("--exploration", options->exploration,
                 "Accept mechanisms that only simulate and explore may use");
}

}  // namespace

void add_config(CLI::App& app, Action& action) {
  CLI::App* config = app.add_subcommand("config", "Check, explain and fetch deployment files");
  config->require_subcommand(1);
  config->footer("Example:\n  parley config check configs/register.toml");

  const auto options = std::make_shared<ConfigOptions>();
  CLI::App* verb = add(*config, action, "check",
                       "Validate a deployment file and report every error", check, options);
  verb->footer(
      "Example:\n  parley config check configs/register.toml --json\n\n"
      "Exit status: 0 valid, 65 a program's source has errors, 78 the file has errors,\n"
      "`parley run` would refuse it, or the cluster on this machine cannot change to it.");
  add_file(verb, options);
  verb->add_option("-n,--node", options->nodes,
                   "Also check this node's addresses, keys and data directory on this machine")
      ->envname("PARLEY_NODE")
      ->allow_extra_args(false);
  verb->add_flag("--file-only", options->file_only,
                 "Check only the text of the file, and run no plugin's code");

  verb = add(*config, action, "explain",
             "Print the rules that apply between two principals and the lines that set them",
             explain, options);
  verb->footer("Example:\n  parley config explain configs/register.toml r1 r2");
  add_file(verb, options);
  verb->add_option("first", options->first, "First principal")->required();
  verb->add_option("second", options->second, "Second principal")->required();

  verb = add(*config, action, "show", "Print every effective setting and where it comes from", show,
             options);
  verb->footer("Example:\n  parley config show configs/register.toml");
  add_file(verb, options);

  verb = add(*config, action, "schema",
             "Print the JSON Schema of deployment files, including the plugins found", print_schema,
             options);
  verb->footer("Example:\n  parley config schema > deployment.schema.json");
  // JSON is all there is; scripts that pass it everywhere are right here too.
  verb->add_flag("--json", options->json)->group("");

  verb = add(*config, action, "haproxy",
             "Print an HAProxy configuration that gives the Redis ports one address", print_haproxy,
             options);
  verb->footer(
      "Example:\n  parley config haproxy configs/kv.toml > parley.cfg\n\n"
      "Run HAProxy on each machine that has clients. It sends new connections to the leader,\n"
      "and closes those of a node that has failed.");
  verb->add_option("deployment", options->file, "Deployment file")->required();
  verb->add_option("--bind", options->bind,
                   "Address at which HAProxy accepts clients (default: " + options->bind + ")");
  verb->add_option("--port", options->port,
                   "Name of a [[frontend]] of type redis to pass clients to (default: resp)");
  add_config_revisions(*config, action);
}

}  // namespace parley::verbs
