// SPDX-License-Identifier: Apache-2.0
//
// The cluster harness of the end-to-end tests: a deployment in a temporary folder, and its nodes
// as processes on reserved loopback ports.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "tests/e2e/process.h"

namespace parley::e2e {

/// A deployment of the key-value store.
struct StoreDeployment {
  std::string backend = "\"multi_paxos\"";  ///< A TOML value.
  std::vector<std::string> members{"r1", "r2", "r3"};
  std::string gateway{};  ///< If set, this additional node has the only Redis port.
  std::string tail{};     ///< More keys of [resp], and more tables.
};

class ProcessCluster {
 public:
  explicit ProcessCluster(std::string file_name = "deployment.toml");
  /// Kills the nodes, prints their logs if the test has failed, and removes the folder.
  virtual ~ProcessCluster();
  ProcessCluster(const ProcessCluster&) = delete;
  ProcessCluster& operator=(const ProcessCluster&) = delete;

  const std::filesystem::path& folder() const { return directory_; }
  std::string file() const { return directory_ / file_name_; }

  /// Returns the text of a deployment file. A node keeps its ports from call to call.
  std::string store_text(const StoreDeployment& store);
  /// Replaces the loopback ports of a deployment file with reserved ones, and records them.
  std::string with_reserved_ports(std::string text);
  void generate_keys() const;

  void start(const std::string& node, const std::vector<std::string>& environment = {});
  void start_from(const std::string& deployment, const std::string& node,
                  const std::vector<std::string>& environment = {},
                  const std::string& program = "parley");
  /// Waits until the node reports that it is ready.
  bool is_ready(const std::string& node) const;
  /// Waits until the node exits, and returns its exit status.
  int status_of(const std::string& node);
  void kill_hard(const std::string& node);
  /// These two send SIGTERM and expect the exit status 0.
  void stop(const std::string& node);
  void stop_all();
  std::string log_of(const std::string& node) const;

 protected:
  std::filesystem::path directory_;
  std::map<std::string, std::string> links_;
  std::map<std::string, std::string> metrics_;
  std::map<std::string, std::string> resp_;
  std::map<std::string, Process> nodes_;

 private:
  std::string principal_line(const std::string& node, bool has_redis_port);

  std::string file_name_;
};

}  // namespace parley::e2e
