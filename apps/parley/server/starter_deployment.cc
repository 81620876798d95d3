// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/starter_deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "apps/host/deployment/address.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr unsigned starter_port_max = 65'535;
constexpr const char* starter_group = "replicas";

constexpr const char* starter_text =
    R"(# A replicated key-value store for {api} clients.
# Every node uses this file, with its own directories. Relative paths start at the file's folder.
# Check a change with `parley config check`, and list all settings with `parley config show`.
schema = {schema}

[deployment]
name = "{name}"
data_dir = {data_dir}
{founding}
# `address` is where the other nodes reach a node, and `listen` is what the node binds if that
# differs. `metrics` is the HTTP port for monitoring, and {client_key} is the {api} port.
# `parley grow` adds nodes here and to `{group}`, and `parley apply` adds them to the cluster.
[principals]
{principals}
[groups]
{group} = [{members}]

# Each node has its keys in {keys}/NODE.
[keys]
directory = "{keys}"

# Plugin files in this folder add to the built-in ones.
[plugins]
directories = ["{plugins}"]
{call_limit}
# {link_comment}
[[link]]
between = "* <-> *"
kind = "{link_kind}"

# Every message carries a MAC, with a separate secret for each pair of nodes. Nodes send with
# the first mechanism and accept both. Swap the two if the processors have no AES instructions.
[[authentication]]
between = "* <-> *"
mechanisms = ["ghash_aes", "hmac_sha256"]
{signatures}
# The backend is the consensus protocol. `parley plugins list` shows the choices.
[[object]]
{object}members = "{group}"
{clients}backend = {{ {backend} }}
store = {{ use = "journal" }}
{port})";

constexpr const char* starter_redis_object = R"(name = "kv"
type = "kv"
)";
constexpr const char* starter_redis_port = R"(
[resp]
object = "kv"
{clients_see}{password}# Client traffic is not encrypted unless you set these:
# tls_certificate_file = "redis-certificate.pem"
# tls_key_file = "redis-key.pem"
)";

constexpr const char* starter_etcd_object = R"(name = "meta"
# Old versions of keys take memory until they are compacted, which Kubernetes does by itself.
# For other clients, such as Patroni, set `keep_history` to a duration such as "1h".
type = { use = "mvcc", keep_history = "0s" }
)";
constexpr const char* starter_etcd_port =
    R"(# Unless you set a quota, the members derive one from their memory.
# memory_quota = "2GiB"

[[frontend]]
type = "etcd"
object = "meta"
# Whoever reaches the port can read and change all keys, unless you set these three:
# tls_certificate_file = "etcd-certificate.pem"
# tls_key_file = "etcd-key.pem"
# tls_client_ca_file = "etcd-clients-ca.pem"
)";

/// Schema 2 has these values as its defaults, or better ones.
constexpr const char* starter_founding =
    R"(# Nodes without data create a new store only if "all" of them answer, or "never" once it exists.
founding = "all"
)";
constexpr const char* starter_call_limit =
    R"(# A call of your own object that takes this long counts as a crash.
call_limit = "20s"
)";
constexpr const char* starter_outage =
    R"(# Redis clients look for another node only if the connection closes.
on_outage = "close"
compatibility = "valkey-9"
)";

constexpr const char* starter_mode =
    R"(# Choose "standalone" unless a client must use the Redis Cluster protocol. With "cluster", tools
# that detect a cluster by themselves limit their keys and databases. Sentinel works with both.
mode = "{}"
)";

constexpr const char* starter_signatures = R"(
# Messages that replicas pass on as proofs need signatures.
[[non_repudiation]]
between = "* <-> *"
mechanism = "ed25519"
)";

Error bad_option(const char* option, const std::string& expected, const std::string& found) {
  return {ErrorCode::Configuration,
          fmt::format("{}: expected {}, found '{}'", option, expected, printable(found))};
}

Status check_starter_name(const char* option, const std::string& name) {
  if (valid_name(name)) return {};
  return bad_option(option, "a name of at most 63 letters, digits, '_' and '-'", name);
}

std::string without_blanks(const std::string& text) {
  const std::size_t first = text.find_first_not_of(" \t");
  if (first == std::string::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") + 1 - first);
}

/// Nodes that share a machine get consecutive ports.
Status assign_ports(StarterDeployment& plan, const StarterOptions& options) {
  std::map<std::string, unsigned> nodes_on;
  std::map<std::string, std::set<unsigned>> ports_on;
  for (StarterNode& node : plan.nodes) {
    const std::string machine = plan.local ? "" : node.host;
    const unsigned offset = nodes_on[machine]++;
    node.port = options.port + offset;
    node.metrics_port = options.metrics_port + offset;
    node.client_port(options) = options.first_client_port() + offset;
    for (const unsigned port : {node.port, node.metrics_port, node.client_port(options)}) {
      if (port <= starter_port_max && ports_on[machine].insert(port).second) continue;
      return Error{ErrorCode::Configuration,
                   fmt::format("port {} on {} is {}; change --port, --metrics-port or {}", port,
                               node.host, port > starter_port_max ? "out of range" : "needed twice",
                               options.serves_etcd() ? "--client-port" : "--redis-port")};
    }
  }
  return {};
}

std::string bound_host(const StarterNode& node, bool local) {
  if (local) return node.host;
  return node.host.starts_with('[') ? "[::]" : "0.0.0.0";
}

std::string redis_table(const StarterDeployment& plan, const StarterOptions& options) {
  const bool is_first_schema = options.file_schema() == 1;
  const std::string mode = options.mode.empty() && is_first_schema ? "cluster" : options.mode;
  const std::string clients_see = (is_first_schema ? starter_outage : "") +
                                  (mode.empty() ? "" : fmt::format(starter_mode, mode));
  const std::string password =
      plan.local ? "" : fmt::format("auth_file = \"{}\"\n", starter_password_file);
  return fmt::format(starter_redis_port, fmt::arg("clients_see", clients_see),
                     fmt::arg("password", password));
}

}  // namespace

Result<StarterNode> parse_starter_host(const std::string& word, std::size_t number) {
  StarterNode node{.name = "r" + std::to_string(number), .host = without_blanks(word)};
  if (const std::size_t equals = word.find('='); equals != std::string::npos) {
    node.name = without_blanks(word.substr(0, equals));
    node.host = without_blanks(word.substr(equals + 1));
  }
  if (Status named = check_starter_name("--hosts", node.name); !named) return named.error();
  const auto colons = std::count(node.host.begin(), node.host.end(), ':');
  if (colons == 1 || node.host.contains("]:")) {
    return bad_option("--hosts", "a host without a port (set it with --port)", word);
  }
  if (colons > 1 && !node.host.starts_with('[')) node.host = '[' + node.host + ']';
  if (node.host.starts_with('-') || !address_fault(node.host + ":1").empty()) {
    return bad_option("--hosts", "a host name or an IP address", word);
  }
  if (has_wildcard_host(node.host + ":1")) {
    return bad_option("--hosts", "an address at which the other nodes can reach this one", word);
  }
  return node;
}

std::vector<std::pair<std::string, std::string>> starter_addresses(const StarterNode& node,
                                                                   bool local) {
  const std::string bound = bound_host(node, local);
  std::vector<std::pair<std::string, std::string>> addresses;
  const auto add = [&](const char* key, const std::string& host, unsigned port) {
    if (port != 0) addresses.emplace_back(key, fmt::format("{}:{}", host, port));
  };
  add("address", node.host, node.port);
  if (!local) add("listen", bound, node.port);
  add("metrics", bound, node.metrics_port);
  add("resp", bound, node.redis_port);
  return addresses;
}

std::string starter_principal(const StarterNode& node, bool local) {
  std::string keys;
  std::string link;
  for (const auto& [key, address] : starter_addresses(node, local)) {
    if (key == "listen" && node.etcd_port != 0) {
      link = fmt::format(R"({} = "{}", )", link_port_name, address);
    } else {
      keys += fmt::format(R"({}{} = "{}")", keys.empty() ? "" : ", ", key, address);
    }
  }
  if (node.etcd_port != 0) {
    keys += fmt::format(R"(, listen = {{ {}{} = "{}:{}" }})", link, starter_etcd,
                        bound_host(node, local), node.etcd_port);
  }
  return "{ " + keys + " }";
}

std::string starter_toml(const StarterDeployment& plan, const StarterOptions& options) {
  std::string principals;
  std::string members;
  std::string clients;
  for (const StarterNode& node : plan.nodes) {
    principals += node.name + " = " + starter_principal(node, plan.local) + '\n';
    if (node.is_gateway) {
      clients = "clients = " + json_quoted(node.name) + '\n';
      continue;
    }
    members += (members.empty() ? "\"" : ", \"") + node.name + '"';
  }
  const std::string default_data_dir = plan.local ? "data" : starter_data_directory;
  // A JSON string is also a TOML string.
  const std::string data_dir =
      json_quoted(options.data_dir.empty() ? default_data_dir : options.data_dir);
  const bool is_first_schema = options.file_schema() == 1;
  const auto unless_default = [&](const char* lines) { return is_first_schema ? lines : ""; };
  const bool is_etcd = options.serves_etcd();
  return fmt::format(
      starter_text, fmt::arg("schema", options.file_schema()),
      fmt::arg("api", is_etcd ? starter_etcd : "Redis"),
      fmt::arg("client_key", is_etcd ? "`listen.etcd`" : "`resp`"),
      fmt::arg("object", is_etcd ? starter_etcd_object : starter_redis_object),
      fmt::arg("founding", unless_default(starter_founding)),
      fmt::arg("call_limit", unless_default(starter_call_limit)), fmt::arg("name", options.name),
      fmt::arg("data_dir", data_dir), fmt::arg("principals", principals),
      fmt::arg("group", starter_group), fmt::arg("members", members),
      fmt::arg("keys", options.key_directory), fmt::arg("plugins", options.plugin_directory),
      fmt::arg("clients", clients),
      fmt::arg("signatures", clients.empty() ? "" : starter_signatures),
      fmt::arg("backend", (options.backend.ends_with(".mommie") ? "source = " : "use = ") +
                              json_quoted(options.backend)),
      fmt::arg("link_comment", options.no_tls ? starter_tcp_comment : starter_tls_comment),
      fmt::arg("link_kind", options.no_tls ? "tcp" : "tls"),
      fmt::arg("port", is_etcd ? starter_etcd_port : redis_table(plan, options)));
}

Status check_api_options(const StarterOptions& options) {
  if (!options.serves_etcd() || options.mode.empty()) return {};
  return Error{ErrorCode::Configuration,
               "--mode concerns Redis clients, so omit it with --api etcd"};
}

std::string etcdctl_command(const std::vector<std::string>& addresses, const PortTlsFiles& tls) {
  std::string endpoints;
  for (const std::string& address : addresses) {
    endpoints += fmt::format("{}{}{}", endpoints.empty() ? "" : ",",
                             tls.certificate.empty() ? "" : "https://", address);
  }
  return "etcdctl --endpoints " + shell_word(endpoints) +
         (tls.certificate.empty() ? "" : " --cacert CA_FILE") +
         (tls.client_ca.empty() ? "" : " --cert CERTIFICATE_FILE --key KEY_FILE");
}

void recommend_schema(const StarterOptions& options) {
  if (options.schema || options.file_schema() == 2) return;
  fmt::print(stderr,
             "note: this file has the defaults of schema 1; `--schema 2` gives a new store safer "
             "ones\n");
}

Result<StarterDeployment> plan_starter_deployment(const StarterOptions& options) {
  if (Status named = check_starter_name("--name", options.name); !named) return named.error();
  if (Status fits = check_api_options(options); !fits) return fits.error();
  if (!is_printable(options.data_dir)) return bad_option("--data-dir", "a path", options.data_dir);
  if (options.hosts.empty()) return bad_option("--hosts", "at least one host", "");
  StarterDeployment plan;
  std::set<std::string> names{starter_group};
  for (const std::string& word : options.hosts) {
    Result<StarterNode> node = parse_starter_host(word, plan.nodes.size() + 1);
    if (!node) return node.error();
    if (!names.insert(node->name).second) {
      return bad_option("--hosts", "a name that no other node or group has", node->name);
    }
    const bool loopback = has_loopback_host(node->host + ":1");
    if (plan.nodes.empty()) plan.local = loopback;
    if (loopback != plan.local) {
      return Error{ErrorCode::Configuration,
                   "--hosts: other machines cannot reach the loopback address " +
                       (loopback ? node->host : plan.nodes.front().host) +
                       "; give that machine's name or address on the network"};
    }
    plan.nodes.push_back(std::move(*node));
  }
  if (Status assigned = assign_ports(plan, options); !assigned) return assigned.error();
  plan.toml = starter_toml(plan, options);
  return plan;
}

}  // namespace parley
