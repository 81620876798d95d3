// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/grown_deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "apps/host/deployment/address.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/revision/founding_key.h"
#include "apps/service/resp_settings.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

/// 0 if the text does not begin with a number.
unsigned leading_number(std::string_view text) {
  unsigned number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

unsigned port_number_of(const std::string& address) {
  return address.empty() ? 0 : leading_number(port_suffix(address).substr(1));
}

StarterNode starter_node_of(const PrincipalEntry& principal) {
  return {principal.name, std::string{host_of(principal.address)},
          port_number_of(principal.listen.empty() ? principal.address : principal.listen),
          port_number_of(principal.metrics), port_number_of(principal.resp)};
}

bool is_only_local(const StarterNode& node) {
  return has_loopback_host(node.host + ":1") || has_wildcard_host(node.host + ":1");
}

Error hosts_error(const std::string& problem) {
  return {ErrorCode::Configuration, "--hosts: " + problem};
}

class GrowthPlanner {
 public:
  GrowthPlanner(const std::string& text, const Deployment& deployment, const ObjectEntry& object)
      : deployment_(deployment),
        model_id_(object.membership.order.front()),
        model_(starter_node_of(deployment.principals[model_id_.value])),
        editor_(text) {
    plan_.object = object.name;
    for (const PrincipalEntry& principal : deployment.principals) {
      if (!principal.removed) plan_.earlier.push_back(starter_node_of(principal));
      if (principal.name.starts_with('r'))
        last_number_ = std::max(last_number_, leading_number(principal.name.substr(1)));
    }
    for (const auto& [port, addresses] : frontends_of(deployment).listen) {
      for (const auto& [node, address] : addresses) {
        if (!is_unix_address(address))
          frontend_ports_.emplace(deployment.principals[node.value].name, port_number_of(address));
      }
    }
    plan_.local = std::ranges::all_of(plan_.earlier, is_only_local);
  }

  Result<GrownDeployment> run(const std::vector<std::string>& hosts) {
    for (const std::string& word : hosts) {
      Result<StarterNode> node = parse_starter_host(word, last_number_ + 1);
      if (!node) return node.error();
      const bool is_named = word.contains('=');
      const bool is_this_machine = &word == &hosts.front() && plan_.local && !is_only_local(*node);
      const Status taken = is_this_machine ? leave_loopback(*node, is_named) : add(*node, is_named);
      if (!taken) return taken.error();
    }
    if (plan_.added.empty() && !plan_.leaves_loopback) {
      return hosts_error("each of these hosts already has a node in the file; to add another " +
                         fmt::format("there, write r{}=HOST", last_number_ + 1));
    }
    Result<std::string> text = editor_.result();
    if (text) text = revision::never_founding(*text);
    if (!text) return text.error();
    plan_.toml = *std::move(text);
    if (const std::size_t at = plan_.toml.find(starter_tcp_comment);
        encrypts_ && at != std::string::npos)
      plan_.toml.replace(at, starter_tcp_comment.size(), starter_tls_comment);
    return plan_;
  }

 private:
  Status leave_loopback(const StarterNode& machine, bool is_named) {
    if (is_named && !std::ranges::contains(plan_.earlier, machine.name, &StarterNode::name)) {
      return hosts_error("the first host is this machine, so expected the name " +
                         plan_.earlier.front().name + ", found '" + machine.name + "'");
    }
    plan_.local = false;
    plan_.leaves_loopback = true;
    for (StarterNode& node : plan_.earlier) {
      node.host = machine.host;
      for (const auto& [key, address] : starter_addresses(node, false)) {
        TomlEditor::Path path{"principals", node.name, key};
        const TomlValue* const written = editor_.find(path);
        // The other ports in that table may have no password, so they stay where they are.
        if (written != nullptr && written->kind == TomlValue::Kind::Table)
          path.emplace_back(link_port_name);
        editor_.set(path, json_quoted(address));
      }
    }
    encrypt_links();
    const auto has_clients = [](const StarterNode& node) { return node.redis_port != 0; };
    plan_.adds_password =
        resp_of(deployment_).auth_file.empty() && std::ranges::any_of(plan_.earlier, has_clients);
    if (plan_.adds_password) editor_.set({"resp", "auth_file"}, json_quoted(starter_password_file));
    return {};
  }

  /// Datagram links stay, because the user has chosen them.
  void encrypt_links() {
    if (editor_.find({"link"}) == nullptr)
      return editor_.append_table("[[link]]", "between = \"* <-> *\"\nkind = \"tls\"");
    for (std::size_t i = 0; editor_.find({"link", std::to_string(i)}) != nullptr; ++i) {
      const TomlEditor::Path path{"link", std::to_string(i), "kind"};
      const TomlValue* const kind = editor_.find(path);
      if (kind != nullptr && kind->text != "tcp") continue;
      editor_.set(path, "\"tls\"");
      encrypts_ = true;
    }
  }

  Status add(StarterNode node, bool is_named) {
    if (is_only_local(node) != plan_.local) {
      return hosts_error(plan_.local
                             ? "expected this machine's name or address on the network "
                               "first, found a loopback address"
                             : "other machines cannot reach the loopback address " + node.host);
    }
    const auto exists = [&](const StarterNode& other) {
      return other.host == node.host && (!is_named || other.name == node.name);
    };
    if (std::ranges::any_of(plan_.earlier, exists)) return {};
    if (editor_.find({"principals", node.name}) != nullptr ||
        editor_.find({"groups", node.name}) != nullptr)
      return hosts_error("expected a name that no other node or group has, found '" + node.name +
                         "'");
    if (node.name.starts_with('r'))
      last_number_ = std::max(last_number_, leading_number(node.name.substr(1)));
    std::set<unsigned> used = ports_used_beside(node);
    const bool shares_machine = !used.empty();
    assign_free_ports(node, used);
    write_node(node);
    write_frontend_addresses(node, used, shares_machine);
    plan_.added.push_back(std::move(node));
    return {};
  }

  std::set<unsigned> ports_used_beside(const StarterNode& node) const {
    std::set<unsigned> used;
    for (const std::vector<StarterNode>* nodes : {&plan_.earlier, &plan_.added}) {
      for (const StarterNode& other : *nodes) {
        if (!plan_.local && other.host != node.host) continue;
        used.insert({other.port, other.metrics_port, other.redis_port});
        const auto [first, end] = frontend_ports_.equal_range(other.name);
        for (auto each = first; each != end; ++each) used.insert(each->second);
      }
    }
    return used;
  }

  /// The ports of the model, or the next ones that no node of the same machine has.
  void assign_free_ports(StarterNode& node, std::set<unsigned>& used) const {
    for (const auto port :
         {&StarterNode::port, &StarterNode::metrics_port, &StarterNode::redis_port}) {
      node.*port = model_.*port;
      while (node.*port != 0 && !used.insert(node.*port).second) ++(node.*port);
    }
  }

  void write_node(const StarterNode& node) {
    editor_.set({"principals", node.name}, starter_principal(node, plan_.local));
    for (std::size_t i = 0; editor_.find({"object", std::to_string(i)}) != nullptr; ++i) {
      const TomlValue* const name = editor_.find({"object", std::to_string(i), "name"});
      if (name == nullptr || name->text != plan_.object) continue;
      TomlEditor::Path list{"object", std::to_string(i), "members"};
      const TomlValue* const members = editor_.find(list);
      if (members == nullptr || members->text == "*") return;
      if (editor_.find({"groups", members->text}) != nullptr) list = {"groups", members->text};
      if (editor_.find(list)->text != "*") editor_.append(list, json_quoted(node.name));
    }
  }

  /// The node gets the further client ports of the model, on the same kind of interface. Only the
  /// operator knows its address behind NAT, so `announce` is not continued.
  void write_frontend_addresses(const StarterNode& node, std::set<unsigned>& used,
                                bool shares_machine) {
    const TomlEditor::Path path{"principals", node.name, "listen"};
    std::string entries;
    for (const NodePort& port : ports_of_node(deployment_, model_id_)) {
      if (port.entry == nullptr) continue;
      std::string address = port.address;
      // The written form may have a relative path or a variable.
      if (const TomlValue* written = editor_.find({"principals", model_.name, "listen", port.name}))
        address = written->text;
      if (is_unix_address(port.address)) {
        if (shares_machine) address += '.' + node.name;
      } else {
        unsigned number = port_number_of(port.address);
        while (!used.insert(number).second) ++number;
        frontend_ports_.emplace(node.name, number);
        const bool keeps_host = has_wildcard_host(port.address) || has_loopback_host(port.address);
        address = fmt::format("{}:{}", keeps_host ? host_of(port.address) : node.host, number);
      }
      entries +=
          fmt::format("{}{} = {}", entries.empty() ? "" : ", ", port.name, json_quoted(address));
    }
    if (entries.empty()) return;
    if (const std::optional<std::string> link = editor_.written_value(path))
      entries = fmt::format("{} = {}, {}", link_port_name, *link, entries);
    editor_.set(path, "{ " + entries + " }");
  }

  const Deployment& deployment_;
  PrincipalId model_id_;
  StarterNode model_;
  std::multimap<std::string, unsigned> frontend_ports_;  ///< By the name of the node.
  TomlEditor editor_;
  GrownDeployment plan_;
  unsigned last_number_ = 0;  ///< The highest N of a node that is named rN.
  bool encrypts_ = false;
};

}  // namespace

Result<GrownDeployment> plan_grown_deployment(const std::string& text, const Deployment& deployment,
                                              const std::vector<std::string>& hosts) {
  if (deployment.objects.empty())
    return Error{ErrorCode::Configuration, "expected a deployment with an [[object]], found none"};
  auto served =
      std::ranges::find(deployment.objects, resp_of(deployment).object, &ObjectEntry::name);
  if (served == deployment.objects.end()) {
    served = std::ranges::find_if(deployment.objects, [&](const ObjectEntry& each) {
      return is_served_store(deployment, each.name);
    });
  }
  const ObjectEntry& object =
      served == deployment.objects.end() ? deployment.objects.front() : *served;
  return GrowthPlanner{text, deployment, object}.run(hosts);
}

}  // namespace parley
