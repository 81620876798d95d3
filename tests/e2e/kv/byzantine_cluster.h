// SPDX-License-Identifier: Apache-2.0
//
// Four replicas of the key-value store under a Byzantine backend and one gateway with a Redis
// port, each a process on loopback.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <map>

#include "tests/e2e/process_cluster.h"
#include "tests/support/directories.h"

namespace parley::e2e {

class ByzantineCluster : public ProcessCluster {
 public:
  inline static const std::vector<std::string> names{"r1", "r2", "r3", "r4", "g1"};

  /// `backend`: the keys of the object's `backend` table.
  explicit ByzantineCluster(const std::string& backend) : ProcessCluster("kv.toml") {
    write_deployment("kv.toml", backend);
    generate_keys();
  }

  std::string path(const std::string& name) const { return (directory_ / name).string(); }

  /// Writes the same deployment with this backend, and returns its path.
  std::string write_deployment(const std::string& name, const std::string& backend,
                               const std::string& signatures = "\"ed25519\"") {
    std::ofstream{path(name)} << store_text(
        {.backend = "{ " + backend + " }",
         .members = {"r1", "r2", "r3", "r4"},
         .gateway = "g1",
         .tail = "[[non_repudiation]]\nfrom = \"*\"\nmechanisms = [" + signatures + "]\n"});
    return path(name);
  }

  void start(const std::string& node, const std::string& file = "kv.toml",
             const std::vector<std::string>& environment = {}) {
    start_from(path(file), node, environment);
  }
  void start_all() {
    for (const std::string& node : names) start(node);
  }

  bool is_ready_now(const std::string& node) const {
    return http(metrics_.at(node), "GET", "/readyz").status == 200;
  }
  std::string readiness(const std::string& node) const {
    return http(metrics_.at(node), "GET", "/readyz").body;
  }
  /// The value of a metric of the object; 0 if the node does not report it.
  double metric(const std::string& node, const std::string& name) const {
    const std::string text = http(metrics_.at(node), "GET", "/metrics").body;
    const std::string start = '\n' + name + "{instance=\"kv\"} ";
    const std::size_t at = text.find(start);
    return at == std::string::npos ? 0 : std::stod(text.substr(at + start.size()));
  }

  std::string port() const { return resp_.at("g1").substr(resp_.at("g1").rfind(':') + 1); }
  /// What redis-cli prints for a command to the gateway.
  std::string cli(const std::string& arguments) const {
    return run_shell("redis-cli -p " + port() + " " + arguments).output;
  }
  /// The first answer that is not an error. The command must be safe to repeat.
  std::string answer(const std::string& arguments) const {
    std::string output;
    eventually([&] {
      output = cli(arguments);
      return !output.starts_with("CLUSTERDOWN") && !output.starts_with("UNKNOWN") &&
             !output.starts_with("Could not connect");
    });
    return output;
  }
};

}  // namespace parley::e2e
