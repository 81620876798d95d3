// SPDX-License-Identifier: Apache-2.0
//
// configs/kv.toml as on separate hosts. Node rN has the address 127.0.0.N, and a folder with its
// own file, keys and data. The cluster's own file and keys are the operator's, which no node reads.
#pragma once

#include "tests/e2e/objects/shipped_cluster.h"

namespace parley::e2e {

class HostedCluster : public ShippedCluster {
 public:
  explicit HostedCluster(const Edits& edits = {}) : ShippedCluster{"kv.toml", edits} {
    spread_addresses();
    copy_to({"r1", "r2", "r3"});
  }

  std::filesystem::path host_of(const std::string& node) const { return folder() / node; }
  std::string file_at(const std::string& node) const { return host_of(node) / "parley.toml"; }

  /// Gives the node new ports in the operator's file, or adds it there.
  void place_on_own_address(const std::string& node) {
    place(node);
    spread_addresses();
  }
  /// Copies the operator's file, and each node's own keys, to the hosts.
  void copy_to(const std::vector<std::string>& nodes) const {
    using std::filesystem::copy_options;
    for (const std::string& node : nodes) {
      const std::filesystem::path keys = std::filesystem::path{"data/keys"} / node;
      std::filesystem::create_directories(host_of(node) / keys.parent_path());
      std::filesystem::permissions(host_of(node) / keys.parent_path(),
                                   std::filesystem::perms::owner_all);
      std::filesystem::copy(folder() / keys, host_of(node) / keys,
                            copy_options::recursive | copy_options::skip_existing);
      std::filesystem::copy(file(), file_at(node), copy_options::overwrite_existing);
    }
  }

  void start(const std::string& node, const std::string& program = "parley") {
    start_from(file_at(node), node, {}, program);
  }
  void start_ready(const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) start(node);
    for (const std::string& node : nodes) ASSERT_TRUE(is_ready(node)) << node;
  }
  /// Runs `parley VERB FILE ARGUMENTS` on the node's host.
  Finished run_at(const std::string& node, const std::string& verb,
                  const std::string& arguments = "") const {
    return run_parley(verb + ' ' + file_at(node) + ' ' + arguments);
  }
  bool members_at_become(const std::string& node, const std::vector<std::string>& wanted) const {
    return eventually([&] {
      const auto body = nlohmann::json::parse(run_at(node, "objects members", "kv --json").output,
                                              nullptr, false);
      return body.is_object() && body["members"] == wanted;
    });
  }

 private:
  void spread_addresses() {
    for (auto& [node, metrics] : metrics_) {
      const std::string host = "127.0.0." + node.substr(1) + ':';
      for (std::string* address : {&metrics, &resp_.at(node)})
        *address = host + address->substr(address->find(':') + 1);
      std::string script = "/^" + node;
      script.append(" = /s/127.0.0.1:/").append(host).append("/g");
      ASSERT_EQ(run_shell("sed -i \"" + script + "\" " + file()).status, 0);
    }
  }
};

}  // namespace parley::e2e
