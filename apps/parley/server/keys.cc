// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/host/deployment/read_deployment.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/generate_keys.h"
#include "apps/host/keys/key_bundle.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/keys/list_keys.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/host_file.h"
#include "apps/parley/server/output_screen.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"
#include "apps/text/text_table.h"
#include "core/loader/loader.h"

namespace parley::verbs {
namespace {

struct KeysOptions {
  std::string file;
  std::vector<std::string> directories;
  std::string node;
  bool json = false;
  bool add_ca = false;
  bool drop_old_cas = false;
  std::string out;
};

struct Opened {
  Deployment deployment;
  Catalogue catalogue;
  std::optional<PrincipalId> node;
};

/// Only authenticators are loaded: nothing else knows of keys. Says what is
/// wrong on stderr.
std::optional<Opened> open(const KeysOptions& options, int& status) {
  std::vector<std::filesystem::path> directories(options.directories.begin(),
                                                 options.directories.end());
  if (directories.empty()) directories = configured_plugin_directories(options.file);
  const PluginScan scan = scan_plugins(plugin_directories(directories));
  // Keys may be made for a deployment that is only simulated.
  DeploymentReading reading =
      read_deployment(std::filesystem::path{options.file}, schemas_of(scan), {.exploration = true});
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  status = exit_code::configuration;
  if (!reading.ok()) return std::nullopt;

  std::vector<PluginKey> wanted;
  for (std::string& name : mechanism_names(*reading.deployment)) {
    wanted.emplace_back(PARLEY_KIND_AUTHENTICATOR, std::move(name));
  }
  LoadedPlugins loaded = load_isolated(scan, wanted);
  say_what_is_wrong(loaded, options.json);
  if (!loaded.refusals.empty()) return std::nullopt;
  Opened opened{std::move(*reading.deployment), std::move(loaded.catalogue), std::nullopt};
  if (options.node.empty()) return opened;
  const auto& principals = opened.deployment.principals;
  const auto found = std::find_if(principals.begin(), principals.end(),
                                  [&](const auto& entry) { return entry.name == options.node; });
  if (found == principals.end()) {
    status = fail(exit_code::usage, options.file + ": no principal is named '" + options.node + "'",
                  options.json);
    return std::nullopt;
  }
  opened.node = PrincipalId{static_cast<std::uint32_t>(found - principals.begin())};
  return opened;
}

int generate(const KeysOptions& options) {
  int status = exit_code::ok;
  const std::optional<Opened> opened = open(options, status);
  if (!opened) return status;
  const Result<GeneratedKeys> keys =
      generate_keys(opened->deployment, opened->catalogue, opened->node);
  if (!keys) return fail(keys.error());
  for (const std::filesystem::path& file : keys->made) fmt::print("generated {}\n", file.string());
  fmt::print(stderr, "{} generated, {} already existed\n", quantity(keys->made.size(), "file"),
             quantity(keys->kept, "key"));
  if (opened->node && !keys->made.empty()) {
    fmt::print(stderr,
               "note: keys that are generated separately on each machine do not match. Generate "
               "them on one machine, and copy each node's folder from {}\n",
               keys_directory(opened->deployment).string());
  }
  return exit_code::ok;
}

int renew(const KeysOptions& options) {
  int status = exit_code::ok;
  const std::optional<Opened> opened = open(options, status);
  if (!opened) return status;
  const Renewal renewal = options.add_ca         ? Renewal::AddAuthority
                          : options.drop_old_cas ? Renewal::DropOldAuthorities
                                                 : Renewal::Nodes;
  const auto written = renew_certificates(opened->deployment, opened->node, renewal);
  if (!written) return fail(written.error());
  for (const std::filesystem::path& file : *written) fmt::print("wrote {}\n", file.string());
  fmt::print(stderr,
             "copy each node's folder to its machine; a running node notices the new files\n");
  return exit_code::ok;
}

int bundle(const KeysOptions& options) {
  int status = exit_code::ok;
  const std::optional<Opened> opened = open(options, status);
  if (!opened) return status;
  const std::filesystem::path file{options.file};
  const std::filesystem::path out =
      options.out.empty() ? file.parent_path() / "bundles" : std::filesystem::path{options.out};
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  if (!text) return fail(exit_code::io, options.file + ": " + text.error().message);
  const std::string sign = sign_of_cluster(opened->deployment, *text);
  const Result<std::string> bundled = sign.empty() ? *text : revision::never_founding_copy(*text);
  if (!bundled) return fail(bundled.error());
  for (std::uint32_t id = 0; id < opened->deployment.principals.size(); ++id) {
    const PrincipalId node{id};
    if (opened->node.value_or(node) != node) continue;
    if (const Status usable = check_bundled_keys(opened->deployment, opened->catalogue, node);
        !usable)
      return fail(usable.error());
    const auto written = write_host_bundle(opened->deployment, file, *bundled, node, out);
    if (!written) return fail(written.error());
    fmt::print("wrote {}\n", written->string());
  }
  if (*bundled == *text) return exit_code::ok;
  fmt::print("the bundles have founding = \"never\", because {}\n", sign);
  warn_of_added_founding_key(*text, *bundled);
  return exit_code::ok;
}

std::string keys_json(const std::vector<ListedKey>& keys) {
  JsonWriter json;
  json.begin_array();
  for (const ListedKey& key : keys) {
    json.begin_object().key("node").text(key.node).key("mechanism").text(key.mechanism);
    json.key("holds").text(key.holds).key("file").text(key.file.string());
    json.key("present").boolean(key.problem.empty());
    if (key.problem.empty()) {
      json.key("fingerprint").text(key.fingerprint);
      if (!key.expiry.empty()) json.key("expires").text(key.expiry);
    } else {
      json.key("problem").text(key.problem);
    }
    json.end_object();
  }
  json.end_array();
  return json.take();
}

int show(const KeysOptions& options) {
  int status = exit_code::ok;
  const std::optional<Opened> opened = open(options, status);
  if (!opened) return status;
  const std::vector<ListedKey> keys =
      list_keys(opened->deployment, opened->catalogue, opened->node);
  if (options.json) {
    fmt::print("{}", keys_json(keys));
    return exit_code::ok;
  }
  TextTable table{.columns = {{.width = 10}, {.width = 14}, {.width = 26}, {}}, .gap = 1};
  for (const ListedKey& key : keys) {
    table.rows.push_back({{key.node, key.mechanism, key.holds,
                           (key.problem.empty() ? key.fingerprint : key.problem) +
                               (key.expiry.empty() ? "" : ", expires " + key.expiry)}});
  }
  fmt::print("{}", table_text(table, output_screen()));
  if (keys.empty()) fmt::print("this deployment needs no keys\n");
  return exit_code::ok;
}

void add_options(CLI::App* verb, const std::shared_ptr<KeysOptions>& options) {
  verb->add_option("deployment", options->file, "Deployment file")->required();
  verb->add_option("--node", options->node, "Only the keys of this principal");
  add_directories(*verb, options->directories);
}

}  // namespace

void add_keys(CLI::App& app, Action& action) {
  CLI::App* keys = app.add_subcommand("keys", "Generate and show the keys of a deployment");
  keys->require_subcommand(1);
  keys->footer("Example:\n  parley keys gen configs/register.toml");
  const auto options = std::make_shared<KeysOptions>();

  CLI::App* verb =
      keys->add_subcommand("gen", "Generate missing keys and certificates; none is ever replaced");
  verb->footer("Example:\n  parley keys gen configs/register.toml");
  add_options(verb, options);
  verb->callback([&action, options] { action = [options] { return generate(*options); }; });

  add_keys_rotate(*keys, action);

  verb = keys->add_subcommand("renew", "Replace the certificates of TLS links");
  verb->footer("Example:\n  parley keys renew cluster/parley.toml");
  add_options(verb, options);
  CLI::Option* add_ca = verb->add_flag("--add-ca", options->add_ca,
                                       "Only create a new CA, trusted beside the old ones")
                            ->excludes("--node");
  verb->add_flag("--drop-old-cas", options->drop_old_cas,
                 "Only stop trusting all but the newest CA")
      ->excludes("--node")
      ->excludes(add_ca);
  verb->callback([&action, options] { action = [options] { return renew(*options); }; });

  verb =
      keys->add_subcommand("bundle", "Pack each node's keys and the deployment file into NODE.tar");
  verb->footer(
      "Example:\n  parley keys bundle cluster/parley.toml\n\n"
      "If this machine can tell that the cluster exists, the bundles have founding = \"never\".");
  add_options(verb, options);
  verb->add_option("--out", options->out, "Output directory (default: bundles, beside the file)");
  verb->callback([&action, options] { action = [options] { return bundle(*options); }; });

  verb = keys->add_subcommand("show", "List the existing keys with their fingerprints");
  verb->footer("Example:\n  parley keys show configs/register.toml --json");
  add_options(verb, options);
  verb->add_flag("--json", options->json, "Print JSON");
  verb->callback([&action, options] { action = [options] { return show(*options); }; });
}

}  // namespace parley::verbs
