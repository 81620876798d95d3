// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <filesystem>
#include <memory>

#include "apps/host/keys/generate_keys.h"
#include "apps/host/keys/key_bundle.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/host_setup_steps.h"
#include "apps/parley/server/starter_deployment.h"
#include "apps/parley/verbs/verb.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct InitOptions {
  std::string directory;
  StarterOptions starter;
  std::vector<std::string> directories;
};

/// Returns the paths that init creates in `directory`, or an error if one of them is taken.
Result<std::vector<std::filesystem::path>> unused_paths(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> paths;
  for (const std::string_view name : {starter_file, starter_password_file, starter_key_directory,
                                      bundle_directory, starter_plugin_directory}) {
    const std::filesystem::path path = directory / name;
    std::error_code error;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, error))) {
      paths.push_back(path);
      continue;
    }
    // A package may have created these folders.
    const bool usable = name == starter_plugin_directory ||
                        (name == starter_key_directory && std::filesystem::is_empty(path, error));
    if (usable && std::filesystem::is_directory(path, error)) continue;
    return Error{ErrorCode::Configuration,
                 path.string() + " already exists, and init overwrites nothing; choose another " +
                     "directory, or run `parley keys bundle` to write the bundles of a deployment"};
  }
  return paths;
}

Status write_starter_files(const InitOptions& options, const StarterDeployment& plan) {
  const std::filesystem::path directory{options.directory};
  const std::filesystem::path plugins = directory / starter_plugin_directory;
  if (Status made = make_directory_durably(plugins); !made) return made;
  if (!plan.local && !options.starter.serves_etcd()) {
    if (Status written = write_new_password(directory / starter_password_file); !written)
      return written;
  }
  return replace_file(directory / starter_file, view_of(plan.toml));
}

int write_starter(const InitOptions& options, const StarterDeployment& plan) {
  const std::filesystem::path directory{options.directory};
  if (Status written = write_starter_files(options, plan); !written) return fail(written.error());
  const std::filesystem::path file = directory / starter_file;
  const auto opening = open_deployment(
      file, {.directories = {options.directories.begin(), options.directories.end()}});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const OpenedDeployment& opened = std::get<OpenedDeployment>(opening);
  const auto keys = generate_keys(opened.deployment, *opened.catalogue, std::nullopt);
  if (!keys) return fail(keys.error());
  for (std::uint32_t id = 0; id < plan.nodes.size(); ++id) {
    const auto bundle =
        write_key_bundle(opened.deployment, file, PrincipalId{id}, directory / bundle_directory);
    if (!bundle) return fail(bundle.error());
  }
  return exit_code::ok;
}

std::string first_write_command(const InitOptions& options, const StarterDeployment& plan) {
  if (!options.starter.serves_etcd()) {
    const auto password = std::filesystem::path{options.directory} / starter_password_file;
    return redis_cli_command(plan.nodes.front(), plan.local ? "" : password) +
           " SET greeting hello";
  }
  std::vector<std::string> addresses;
  addresses.reserve(plan.nodes.size());
  for (const StarterNode& node : plan.nodes)
    addresses.push_back(fmt::format("{}:{}", node.host, node.etcd_port));
  return etcdctl_command(addresses, {}) + " put greeting hello";
}

/// Under schema 1, the output begins as in earlier releases, because scripts may read it.
void print_host_steps(const InitOptions& options, const StarterDeployment& plan) {
  const std::filesystem::path directory{options.directory};
  const std::string over_ssh = fmt::format(
      "delivers the files, starts the nodes\nand founds the store:\n\n  parley apply {} --ssh "
      "--found\n",
      shell_word((directory / starter_file).string()));
  const bool begins_with_ssh = options.starter.file_schema() > 1;
  fmt::print("\nInstall the parley package on each host. ");
  if (begins_with_ssh) fmt::print("This then {}\n", over_ssh);
  fmt::print("{}, unpack and start:\n", begins_with_ssh ? "Or do that by hand. Copy" : "Then copy");
  print_start_steps(directory, plan.nodes, starter_file);
  if (!begins_with_ssh) fmt::print("\nInstead of those steps, this one command {}", over_ssh);
}

void print_next_steps(const InitOptions& options, const StarterDeployment& plan) {
  const std::filesystem::path directory{options.directory};
  const std::string file = (directory / starter_file).string();
  fmt::print("Wrote {}, the keys, and one bundle per node in {}.\n", file,
             (directory / bundle_directory).string());
  if (plan.local) {
    fmt::print("The store has no password, because it listens only on loopback addresses.\n");
    fmt::print("\nStart all nodes in one process:\n\n  parley run {}\n", shell_word(file));
  } else {
    if (options.starter.serves_etcd()) {
      fmt::print(
          "\nThe etcd port has no password, so whoever reaches it can read and change all keys.\n"
          "To demand client certificates, set the three TLS keys at the end of the file, as\n"
          "docs/guide/etcd.md describes. Then write the bundles again:\n\n"
          "  parley keys bundle {}\n",
          shell_word(file));
    }
    print_host_steps(options, plan);
  }
  const StarterNode& first = plan.nodes.front();
  const bool needs_founding = !plan.local && options.starter.file_schema() == 2;
  if (needs_founding) {
    fmt::print("\nOnce all nodes run, found the store on one host:\n\n  {}\n",
               command_at(first, "sudo parley apply --found"));
  }
  fmt::print("\n{} try the store:\n\n  {}\n", needs_founding ? "Then" : "Once all nodes run,",
             first_write_command(options, plan));
  fmt::print("\nThe dashboard will be at http://{}:{}/dashboard\n", first.host, first.metrics_port);
  if (plan.nodes.size() > 1) {
    fmt::print(
        "\nKeep {} private and back it up. It has the keys of all nodes, and you operate the "
        "cluster from it.\n",
        directory.string());
  }
  if (plan.nodes.size() < 3) {
    fmt::print(stderr, "warning: with fewer than three nodes, the store stops if one fails\n");
  }
  recommend_schema(options.starter);
}

int initialize(const InitOptions& options) {
  if (options.directory.empty()) return fail(exit_code::usage, "directory: expected a path");
  const Result<StarterDeployment> plan = plan_starter_deployment(options.starter);
  if (!plan) return fail(exit_code::usage, plan.error().message);
  const auto created = unused_paths(options.directory);
  if (!created) return fail(created.error());
  const int status = write_starter(options, *plan);
  if (status == exit_code::ok) {
    print_next_steps(options, *plan);
    return status;
  }
  // A second attempt must not be refused because of what this one has left.
  for (const std::filesystem::path& path : *created) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  return status;
}

}  // namespace

void add_init(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("init", "Write a deployment of the key-value store for the given hosts");
  verb->footer(
      "Example:\n  parley init cluster --schema 2 --hosts a.example,b.example,c.example\n\n"
      "Nodes that share a host get consecutive ports. No existing file is overwritten.");
  const auto options = std::make_shared<InitOptions>();
  StarterOptions& starter = options->starter;
  verb->add_option("dir", options->directory, "Directory for the deployment and its keys")
      ->required();
  verb->add_option("--hosts", starter.hosts,
                   "Host names or addresses, separated by commas; NAME=HOST also names the node")
      ->required()
      ->delimiter(',')
      ->allow_extra_args(false);
  verb->add_option("--name", starter.name, "Name of the deployment")->capture_default_str();
  verb->add_option("--data-dir", starter.data_dir,
                   "Data directory (default: /var/lib/parley, or DIR/data on loopback)");
  const auto add_port = [&](const char* name, unsigned& port, const char* help) {
    verb->add_option(name, port, help)->check(CLI::Range(1, 65'535))->capture_default_str();
  };
  add_port("--port", starter.port, "Port for links between nodes");
  add_port("--metrics-port", starter.metrics_port, "HTTP port");
  verb->add_option("--client-port,--redis-port", starter.client_port,
                   "Port for clients (default: 6379, or 2379 for etcd)")
      ->check(CLI::Range(1, 65'535));
  verb->add_option("--api", starter.api, starter_api_help)
      ->check(CLI::IsMember({"redis", starter_etcd}));
  verb->add_option("--schema", starter.schema, starter_schema_help)->check(CLI::Range(1, 2));
  verb->add_option("--mode", starter.mode, starter_mode_help)
      ->check(CLI::IsMember({"standalone", "cluster"}));
  verb->add_flag("--no-tls", starter.no_tls, "Do not encrypt the traffic between nodes");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return initialize(*options); }; });
}

}  // namespace parley::verbs
