// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "apps/host/admin/admin_socket.h"
#include "apps/host/deployment/address.h"
#include "apps/host/http/http_client.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/startup/revision_reader.h"
#include "apps/parley/server/local_store.h"
#include "apps/parley/server/node_processes.h"
#include "apps/parley/server/starter_deployment.h"
#include "apps/parley/verbs/verb.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct StartOptions {
  std::string folder;
  LocalStoreOptions store;
};

/// Starts each node of a store once, including those that `parley apply` adds later.
class StoreSupervisor {
 public:
  explicit StoreSupervisor(const std::filesystem::path& file)
      : file_(file),
        file_argument_(file == starter_file ? "" : ' ' + shell_word(file.string())),
        processes_(std::filesystem::absolute(file)) {}

  int run() {
    Status begun = read_file();
    if (begun) begun = start_new_nodes();
    if (!begun) return fail(begun.error());
    if (const std::optional<int> status = wait_until_ready()) return *status;
    print_welcome();
    is_announced_ = true;
    std::string problem;
    while (processes_.wait(250ms)) {
      while (const auto ended = processes_.next_exit()) {
        report(*ended);
        if (processes_.running().empty()) return ended->status;
      }
      const Status started = start_new_nodes();
      if (!started && problem != started.error().message) fail(started.error());
      problem = started ? "" : started.error().message;
    }
    return exit_code::ok;
  }

 private:
  Status read_file() {
    DeploymentReading reading = read_without_secrets(file_, {});
    if (!reading.ok()) return Error{ErrorCode::Configuration, reading.report()};
    deployment_ = std::move(*reading.deployment);
    return {};
  }

  const PrincipalEntry* entry_of(const std::string& node) const {
    const auto found = std::ranges::find(deployment_.principals, node, &PrincipalEntry::name);
    return found == deployment_.principals.end() ? nullptr : &*found;
  }

  PrincipalId id_of(const PrincipalEntry& entry) const {
    return PrincipalId{static_cast<std::uint32_t>(&entry - deployment_.principals.data())};
  }

  /// By number, because the name of a removed node can be used again.
  Result<std::map<std::size_t, std::string>> current_nodes() const {
    // A node that has lost its revision fetches it, or reports why it cannot.
    std::vector<FilePath> directories = node_directories(deployment_, {});
    std::erase_if(directories, [](const FilePath& each) { return !latest_revision({each}); });
    const auto stored = latest_revision(directories);
    if (!stored) return stored.error();
    std::map<std::size_t, std::string> nodes;
    if (!stored->is_first()) {
      stored->present().for_each(
          [&](PrincipalId node) { nodes[node.value] = stored->nodes[node.value].name; });
      return nodes;
    }
    for (const PrincipalEntry& each : deployment_.principals)
      nodes.emplace(nodes.size(), each.name);
    return nodes;
  }

  Status start_new_nodes() {
    const auto nodes = current_nodes();
    if (!nodes) return nodes.error();
    for (const auto& [number, name] : *nodes) {
      if (started_.contains(number)) continue;
      if (Status read = is_announced_ ? read_file() : Status{}; !read) return read;
      const PrincipalEntry* const entry = entry_of(name);
      if (entry == nullptr && is_announced_) {
        return Error{ErrorCode::Configuration,
                     fmt::format("cannot start {} until {} lists it", name, file_.string())};
      }
      // An outdated file has only loopback addresses, and lacks the nodes on other machines.
      if (entry == nullptr ? !has_data_here(deployment_, name) : !runs_here(deployment_, name)) {
        started_.insert(number);
        continue;
      }
      const Result<pid_t> child = processes_.start(name);
      if (!child) return child.error();
      started_.insert(number);
      if (is_announced_) fmt::print(stderr, "Started {} as process {}.\n", name, *child);
    }
    return {};
  }

  /// Empty if all nodes are ready. Unlike a port, a node's socket cannot belong to another store.
  std::string reason_to_wait() const {
    for (const auto& [child, node] : processes_.running()) {
      const PrincipalEntry* const entry = entry_of(node);
      if (entry == nullptr) continue;
      const Result<int> socket =
          connect_admin_socket(admin_socket_path(deployment_, id_of(*entry)));
      if (!socket) return node + ": it is starting";
      const auto answer = ask_http_over(*socket, node, {.method = "GET", .path = "/readyz"}, 1s);
      if (!answer) return answer.error().message;
      if (answer->status == 200) continue;
      return node + ": " + answer->body.substr(0, answer->body.find_last_not_of('\n') + 1);
    }
    return {};
  }

  /// Returns the exit status if the store ends before that.
  std::optional<int> wait_until_ready() {
    constexpr unsigned rounds_per_message = 200;
    for (unsigned round = 1; processes_.wait(50ms); ++round) {
      while (const auto ended = processes_.next_exit()) {
        // A node that an unfinished change removes exits without an error.
        if (ended->status == exit_code::ok && !processes_.running().empty()) continue;
        return fail(ended->status, ended->node + " exited before the store was ready");
      }
      const std::string reason = reason_to_wait();
      if (reason.empty()) return std::nullopt;
      if (round % rounds_per_message == 0) fmt::print(stderr, "Waiting for {}\n", reason);
    }
    return exit_code::ok;
  }

  /// The node's first port that the frontend etcd serves.
  std::optional<NodePort> etcd_port_of(const PrincipalEntry& entry) const {
    for (NodePort& port : ports_of_node(deployment_, id_of(entry))) {
      if (port.type != PortType::Plugin || port.entry->plugin.name != starter_etcd ||
          is_unix_address(port.address))
        continue;
      port.address = reachable_address(entry, port.address);
      return port;
    }
    return std::nullopt;
  }

  void print_welcome() const {
    std::vector<std::string> etcd;
    PortTlsFiles etcd_tls;
    std::string redis;
    std::string http;
    std::string nodes;
    for (const auto& [child, node] : processes_.running()) {
      const PrincipalEntry* const entry = entry_of(node);
      const std::string port =
          entry == nullptr || entry->resp.empty() ? "" : reachable_address(*entry, entry->resp);
      nodes += fmt::format("  {:<10} process {}{}", node, child,
                           port.empty() ? "" : ", redis://" + port);
      if (const auto own = entry == nullptr ? std::nullopt : etcd_port_of(*entry)) {
        etcd.push_back(own->address);
        etcd_tls = own->tls;
        nodes += ", etcd at " + own->address;
      }
      nodes += '\n';
      if (entry == nullptr || !redis.empty()) continue;
      redis = port;
      if (redis.empty() && etcd.size() > 1) continue;
      http = entry->metrics.empty() ? "" : reachable_address(*entry, entry->metrics);
    }
    fmt::print("\nParley is ready, with {}.\n\n", quantity(processes_.running().size(), "node"));
    if (const std::size_t colon = redis.rfind(':'); colon != std::string::npos) {
      const std::string host = redis.substr(0, colon);
      const std::string& password = resp_of(deployment_).auth_file;
      fmt::print("  Connect    {}redis-cli{} -p {}\n",
                 password.empty() ? "" : "REDISCLI_AUTH=$(cat " + shell_word(password) + ") ",
                 host == "127.0.0.1" ? "" : " -h " + host, redis.substr(colon + 1));
    }
    if (!etcd.empty()) fmt::print("  Connect    {}\n", etcdctl_command(etcd, etcd_tls));
    if (!http.empty()) fmt::print("  Dashboard  http://{}/\n", http);
    fmt::print(
        "  Health     parley status{0}\n  Data       {1}\n{2}\n"
        "To add machines, run `parley grow{0} --hosts THIS_HOST,HOST,HOST`.\n"
        "To change the backend or a setting, edit {3} and run `parley apply{0}`.\n"
        "Ctrl-C stops the store and keeps its data.\n\n",
        file_argument_, deployment_.data_dir, nodes, file_.string());
    static_cast<void>(std::fflush(stdout));
  }

  void report(const NodeProcesses::Exit& ended) const {
    const auto nodes = current_nodes();
    const auto is_it = [&](const auto& node) { return node.second == ended.node; };
    if (nodes && std::ranges::none_of(*nodes, is_it)) {
      fmt::print(stderr, "{} has left the cluster.\n", ended.node);
      return;
    }
    fmt::print(stderr, "{0} exited with status {1}. `parley run{2} --node {0}` starts it again.\n",
               ended.node, ended.status, file_argument_);
  }

  std::filesystem::path file_;
  std::string file_argument_;  ///< For the commands that it suggests.
  Deployment deployment_;
  NodeProcesses processes_;
  std::set<std::size_t> started_;
  bool is_announced_ = false;
};

int start_store(const StartOptions& options) {
  const std::filesystem::path folder = options.folder;
  const std::filesystem::path file = folder.extension() == ".toml" ? folder : folder / starter_file;
  if (std::error_code ignored; file == folder && !std::filesystem::exists(file, ignored)) {
    return fail(exit_code::configuration, file.string() + ": no such file");
  }
  StoreSupervisor supervisor{file};
  const Status prepared = prepare_local_store(file, options.store);
  return prepared ? supervisor.run() : fail(prepared.error());
}

}  // namespace

void add_start(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("start", "Run a durable store for Redis or etcd clients on this machine");
  verb->footer(
      "Examples:\n  parley start --schema 2\n  parley start --schema 2 --nodes 3 --backend "
      "chain\n  parley start --api etcd --nodes 3\n\n"
      "The first start writes parley.toml, parley-data and parley-plugins, and later ones\n"
      "continue with them. Each node is a process. Nodes that `parley apply` adds start too.\n"
      "`parley grow` takes the store to more machines, and `parley init` begins with several.");
  const auto options = std::make_shared<StartOptions>();
  verb->add_option("folder", options->folder,
                   "Folder of the store (default: the current one), or an existing .toml file");
  verb->add_option("--api", options->store.api, starter_api_help)
      ->check(CLI::IsMember({"redis", starter_etcd}));
  verb->add_option("--nodes", options->store.replicas,
                   "Number of replicas (default: 1, or 4 with a Byzantine backend)")
      ->check(CLI::Range(1, 16));
  verb->add_option("--backend", options->store.backend,
                   "Consensus plugin, or a .mommie file (default: multi_paxos)");
  verb->add_option("-p,--port,--redis-port", options->store.client_port,
                   "First client port, or 0 for any free ports (default: 6379, or 2379 for etcd)")
      ->check(CLI::Range(0, 65'535));
  verb->add_option("--schema", options->store.schema, starter_schema_help)->check(CLI::Range(1, 2));
  verb->add_option("--mode", options->store.mode, starter_mode_help)
      ->check(CLI::IsMember({"standalone", "cluster"}));
  verb->callback([&action, options] { action = [options] { return start_store(*options); }; });
}

}  // namespace parley::verbs
