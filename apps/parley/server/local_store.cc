// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/local_store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "apps/control/start/first_contact.h"
#include "apps/host/admin/admin_socket.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/schema_defaults.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/generate_keys.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/os/socket.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/storage/local_files.h"
#include "apps/parley/server/starter_deployment.h"
#include "apps/service/resp_settings.h"
#include "apps/text/json_writer.h"
#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr const char* local_host = "127.0.0.1";
constexpr const char* local_data_directory = "parley-data";
constexpr const char* local_plugin_directory = "parley-plugins";
constexpr unsigned byzantine_replicas_min = 4;

/// Keeps the ports that it has found open, so that it finds none of them twice.
class PortFinder {
 public:
  PortFinder() = default;
  PortFinder(const PortFinder&) = delete;
  PortFinder& operator=(const PortFinder&) = delete;
  ~PortFinder() {
    for (const int listener : listeners_) ::close(listener);
  }

  /// Sets `port` to the first free one of the `count` ports from `first` on.
  Status find(unsigned first, unsigned count, unsigned& port) {
    for (unsigned next = first;; ++next) {
      const auto address = resolve_address(fmt::format("{}:{}", local_host, next), true);
      if (!address) return address.error();
      const Result<int> listener = listen_tcp(*address);
      if (!listener && next + 1 < first + count) continue;
      if (!listener) {
        return Error{ErrorCode::Io, listener.error().message + "; choose another port with --port"};
      }
      listeners_.push_back(*listener);
      port = local_address(*listener).port();
      return {};
    }
  }

 private:
  std::vector<int> listeners_;
};

/// Only the first client port must be the wanted one, because clients would reach another server.
Result<StarterDeployment> plan_local_nodes(const StarterOptions& options, unsigned replicas,
                                           bool has_gateway) {
  constexpr unsigned tried_ports = 200;
  StarterDeployment plan;
  plan.local = true;
  for (unsigned i = 1; i <= replicas; ++i)
    plan.nodes.push_back({fmt::format("r{}", i), local_host});
  if (has_gateway) plan.nodes.push_back({.name = "g1", .host = local_host, .is_gateway = true});
  PortFinder ports;
  Status found;
  unsigned count = 1;
  for (StarterNode& node : plan.nodes) {
    if (!found || node.is_gateway != has_gateway) continue;
    found = ports.find(options.first_client_port(), std::exchange(count, tried_ports),
                       node.client_port(options));
  }
  for (StarterNode& node : plan.nodes) {
    if (found) found = ports.find(options.port, tried_ports, node.port);
    if (found) found = ports.find(options.metrics_port, tried_ports, node.metrics_port);
  }
  if (!found) return found.error();
  plan.toml = starter_toml(plan, options);
  return plan;
}

/// A source gets its absolute path, because the deployment file may be in another folder.
std::string backend_as_written(const std::string& backend) {
  if (!backend.ends_with(".mommie")) return backend;
  return std::filesystem::absolute(backend).lexically_normal().string();
}

Result<bool> needs_gateway(const PluginScan& scan, const std::string& backend) {
  if (const PluginFile* const plugin = scan.find(PARLEY_KIND_BACKEND, backend)) {
    return (plugin->facts->guarantees & PARLEY_GUARANTEE_BYZANTINE) != 0;
  }
  std::vector<std::string> names;
  for (const PluginFile& plugin : scan.files) {
    if (!plugin.facts || plugin.facts->kind != PARLEY_KIND_BACKEND) continue;
    names.push_back(plugin.facts->name);
  }
  if (names.empty() || std::ranges::contains(names, backend)) {
    return Error{ErrorCode::Configuration, scan.why_not(PARLEY_KIND_BACKEND, backend)};
  }
  return Error{ErrorCode::Configuration,
               fmt::format("--backend: expected a .mommie file, {}, found '{}'", listed(names),
                           printable(backend))};
}

Result<OpenedDeployment> open_local_store(const std::filesystem::path& file,
                                          const std::string* text) {
  std::string problems;
  OpenOptions options{.problems = &problems, .text = text};
  if (text != nullptr) options.directories = {file.parent_path() / local_plugin_directory};
  auto opening = open_deployment(file, options);
  if (auto* const opened = std::get_if<OpenedDeployment>(&opening)) return std::move(*opened);
  return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
}

StarterOptions starter_options_of(const LocalStoreOptions& wanted) {
  StarterOptions options;
  if (!wanted.api.empty()) options.api = wanted.api;
  options.data_dir = local_data_directory;
  options.key_directory = options.data_dir + "/keys";
  options.plugin_directory = local_plugin_directory;
  options.no_tls = true;
  options.client_port = wanted.client_port;
  if (options.first_client_port() == 0) options.port = options.metrics_port = 0;
  if (!wanted.backend.empty()) options.backend = backend_as_written(wanted.backend);
  options.schema = wanted.schema;
  options.mode = wanted.mode;
  return options;
}

Result<std::string> valid_local_toml(const std::filesystem::path& file,
                                     const LocalStoreOptions& wanted, bool has_gateway) {
  const StarterOptions options = starter_options_of(wanted);
  if (Status fits = check_api_options(options); !fits) return fits.error();
  const unsigned replicas = wanted.replicas.value_or(has_gateway ? byzantine_replicas_min : 1);
  if (has_gateway && replicas < byzantine_replicas_min) {
    return Error{ErrorCode::Configuration,
                 fmt::format("--nodes: expected at least {} with a Byzantine backend, found {}",
                             byzantine_replicas_min, replicas)};
  }
  const Result<StarterDeployment> plan = plan_local_nodes(options, replicas, has_gateway);
  if (!plan) return plan.error();
  const Result<OpenedDeployment> opened = open_local_store(file, &plan->toml);
  if (!opened) return opened.error();
  if (const auto tables = opened->tables(); !tables) return tables.error();
  return plan->toml;
}

Result<std::string> local_toml(const std::filesystem::path& file, const LocalStoreOptions& wanted) {
  if (wanted.backend.empty()) return valid_local_toml(file, wanted, false);
  if (wanted.backend.ends_with(".mommie")) {
    // A source reveals its fault model only in a valid deployment.
    Result<std::string> plain = valid_local_toml(file, wanted, false);
    if (plain) return plain;
    const Result<std::string> with_gateway = valid_local_toml(file, wanted, true);
    return with_gateway ? with_gateway : plain;
  }
  const std::vector<std::filesystem::path> own{file.parent_path() / local_plugin_directory};
  const Result<bool> gateway = needs_gateway(scan_plugins(plugin_directories(own)), wanted.backend);
  if (!gateway) return gateway.error();
  return valid_local_toml(file, wanted, *gateway);
}

Status create_local_store(const std::filesystem::path& file, const LocalStoreOptions& wanted) {
  std::error_code ignored;
  const std::filesystem::path data = file.parent_path() / local_data_directory;
  if (std::filesystem::exists(data, ignored) && !std::filesystem::is_empty(data, ignored)) {
    return Error{ErrorCode::Configuration,
                 fmt::format("{} holds a store, but {} is missing; restore the file, or start in "
                             "another folder",
                             data.string(), file.string())};
  }
  const auto plugins = std::filesystem::absolute(file).parent_path() / local_plugin_directory;
  const bool had_plugins = std::filesystem::exists(plugins, ignored);
  if (Status made = make_directory_durably(plugins); !made) return made;
  const Result<std::string> toml = local_toml(file, wanted);
  if (toml) return replace_file(std::filesystem::absolute(file), view_of(*toml));
  if (!had_plugins) std::filesystem::remove(plugins, ignored);
  return toml.error();
}

/// The first option with which the file disagrees, or null.
const char* differing_option(const std::filesystem::path& file, const Deployment& deployment,
                             const LocalStoreOptions& wanted) {
  const auto has_replicas = [&](const ObjectEntry& object) {
    return object.membership.members.size() == wanted.replicas;
  };
  if (wanted.replicas && std::ranges::none_of(deployment.objects, has_replicas)) return "--nodes";
  bool has_api = wanted.api.empty();
  bool has_port = wanted.client_port.value_or(0) == 0;
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    for (const NodePort& port : ports_of_node(deployment, node)) {
      const bool is_redis = port.type == PortType::Redis;
      has_api = has_api || wanted.api == (is_redis ? "redis" : port.entry->plugin.name);
      has_port = has_port || port.address.ends_with(fmt::format(":{}", *wanted.client_port));
    }
  }
  if (!has_api) return "--api";
  if (!has_port) return "--port";
  if (!wanted.mode.empty() && resp_of(deployment).is_standalone != (wanted.mode == "standalone"))
    return "--mode";
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  if (wanted.schema && text && schema_of(revision::tree_of_file(*text)) != wanted.schema)
    return "--schema";
  if (wanted.backend.ends_with(".mommie")) {
    const std::string path = json_quoted(backend_as_written(wanted.backend));
    return text && text->contains(path) ? nullptr : "--backend";
  }
  const bool has_backend =
      !deployment.objects.empty() && deployment.objects.front().backend.name == wanted.backend;
  return wanted.backend.empty() || has_backend ? nullptr : "--backend";
}

bool has_any_data_here(const Deployment& deployment) {
  return std::ranges::any_of(deployment.principals, [&](const PrincipalEntry& node) {
    return has_data_here(deployment, node.name);
  });
}

/// The nodes would found an empty store, and its clients would not notice.
Status check_no_unlisted_data(const std::filesystem::path& file, const Deployment& deployment) {
  if (has_any_data_here(deployment)) return {};
  std::error_code error;
  std::filesystem::directory_iterator entry{deployment.data_dir, error};
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
    const std::string name = entry->path().filename();
    // A name with a dot is no node's, so an operator has renamed that directory.
    if (!valid_name(name) || !has_data_here(deployment, name)) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("{0} holds the data of node {1}, which {2} does not list, so this "
                             "would found a second, empty store. List {1} in the file again, or "
                             "create another store with `parley start FOLDER`",
                             entry->path().string(), name, file.string())};
  }
  return {};
}

/// The nodes would wait for ever, because no other machine can have the data.
Status check_may_found(const std::filesystem::path& file, const OpenedDeployment& opened) {
  const Deployment& deployment = opened.deployment;
  if (deployment.founding != Deployment::FoundingRule::Never || opened.is_founded_by_start ||
      has_any_data_here(deployment))
    return {};
  return Error{ErrorCode::Configuration,
               fmt::format("{} has founding = \"never\", and no node has data in {}. Put the data "
                           "back, or set founding = \"all\" to create a new, empty store",
                           file.string(), deployment.data_dir)};
}

Status check_local_and_stopped(const Deployment& deployment) {
  if (!chosen_nodes(deployment, {}) && !has_any_data_here(deployment)) {
    return Error{ErrorCode::Configuration,
                 "expected a deployment on loopback addresses; start each node of this one on its "
                 "host, with `parley run --node NAME`"};
  }
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    const Result<int> socket = connect_admin_socket(admin_socket_path(deployment, node));
    if (!socket) continue;
    ::close(*socket);
    return Error{ErrorCode::Io, deployment.principals[node.value].name +
                                    " of this store is already running; see `parley status`"};
  }
  return {};
}

}  // namespace

bool has_data_here(const Deployment& deployment, const std::string& node) {
  return is_claimed(local_file(deployment.data_dir) / node);
}

bool runs_here(const Deployment& deployment, const std::string& node) {
  if (has_data_here(deployment, node) || chosen_nodes(deployment, {})) return true;
  const auto entry = std::ranges::find(deployment.principals, node, &PrincipalEntry::name);
  return entry != deployment.principals.end() && has_loopback_host(entry->address);
}

Status prepare_local_store(const std::filesystem::path& file, const LocalStoreOptions& options) {
  std::error_code ignored;
  if (!std::filesystem::exists(std::filesystem::symlink_status(file, ignored))) {
    if (Status created = create_local_store(file, options); !created) return created;
    recommend_schema(starter_options_of(options));
  }
  const Result<OpenedDeployment> opened = open_local_store(file, nullptr);
  if (!opened) return opened.error();
  if (const char* const option = differing_option(file, opened->deployment, options)) {
    return Error{ErrorCode::Configuration,
                 fmt::format("{0} exists and differs from {1}; start without {1} and change the "
                             "store by editing the file (see `parley help apply`), or create "
                             "another store with `parley start FOLDER`",
                             file.string(), option)};
  }
  if (Status alone = check_no_unlisted_data(file, opened->deployment); !alone) return alone;
  if (Status stopped = check_local_and_stopped(opened->deployment); !stopped) return stopped;
  if (Status founds = check_may_found(file, *opened); !founds) return founds;
  // Keys for other machines must reach them too, which `parley grow` arranges.
  if (!chosen_nodes(opened->deployment, {})) return {};
  const auto keys = generate_keys(opened->deployment, *opened->catalogue, std::nullopt);
  return keys ? order_local_founding(*opened) : keys.error();
}

}  // namespace parley
