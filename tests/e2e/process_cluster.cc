// SPDX-License-Identifier: Apache-2.0
#include "tests/e2e/process_cluster.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <regex>
#include <utility>

#include "tests/support/directories.h"

namespace parley::e2e {

ProcessCluster::ProcessCluster(std::string file_name) : file_name_(std::move(file_name)) {
  std::string pattern = std::filesystem::temp_directory_path() / "parley_e2e.XXXXXX";
  EXPECT_NE(::mkdtemp(pattern.data()), nullptr) << "cannot create " << pattern;
  directory_ = pattern;
}

ProcessCluster::~ProcessCluster() {
  nodes_.clear();
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{directory_, ignored}) {
    if (!testing::Test::HasFailure() || entry.path().extension() != ".log") continue;
    std::cerr << entry.path().filename().string() << ":\n" << log_of(entry.path().stem()) << '\n';
  }
  std::filesystem::remove_all(directory_, ignored);
}

std::string ProcessCluster::principal_line(const std::string& node, bool has_redis_port) {
  const auto address_in = [&](std::map<std::string, std::string>& addresses) {
    if (!addresses.contains(node)) addresses[node] = free_address();
    return '"' + addresses.at(node) + '"';
  };
  return node + " = { address = " + address_in(links_) + ", metrics = " + address_in(metrics_) +
         (has_redis_port ? ", resp = " + address_in(resp_) : "") + " }\n";
}

std::string ProcessCluster::store_text(const StoreDeployment& store) {
  std::string text = "schema = 1\n[deployment]\nname = \"kv\"\ndata_dir = \"var\"\n[plugins]\n";
  text += "directories = [\"" + build_root() + "/plugins\"]\n[principals]\n";
  std::string members;
  for (const std::string& node : store.members) {
    text += principal_line(node, store.gateway.empty());
    members += (members.empty() ? "\"" : ", \"") + node + '"';
  }
  if (!store.gateway.empty()) text += principal_line(store.gateway, true);
  text += "[[authentication]]\nfrom = \"*\"\nmechanisms = [\"hmac_sha256\"]\n";
  text += "[[object]]\nname = \"kv\"\ntype = \"kv\"\n";
  if (!store.gateway.empty()) text += "clients = \"" + store.gateway + "\"\n";
  text += "members = [" + members + "]\nbackend = " + store.backend + "\nstore = \"journal\"\n";
  return text + "[resp]\nobject = \"kv\"\n" + store.tail;
}

std::string ProcessCluster::with_reserved_ports(std::string text) {
  const std::regex address{R"(127\.0\.0\.1:[0-9]+)"};
  std::string result;
  for (std::smatch found; std::regex_search(text, found, address); text = found.suffix().str()) {
    result += found.prefix().str() + free_address();
  }
  result += text;
  const std::regex line{R"re((\w+) += .*metrics = "([0-9.:]+)"(, resp = "([0-9.:]+)")?)re"};
  for (std::sregex_iterator found{result.begin(), result.end(), line}, end; found != end; ++found) {
    metrics_[found->str(1)] = found->str(2);
    resp_[found->str(1)] = found->str(4);
  }
  return result;
}

void ProcessCluster::generate_keys() const {
  const Finished keys = run_parley("keys gen " + file());
  ASSERT_EQ(keys.status, 0) << keys.output;
}

void ProcessCluster::start(const std::string& node, const std::vector<std::string>& environment) {
  start_from(file(), node, environment);
}

void ProcessCluster::start_from(const std::string& deployment, const std::string& node,
                                const std::vector<std::string>& environment,
                                const std::string& program) {
  nodes_.erase(node);  // An earlier process must release its ports and files first.
  const std::vector<std::string> arguments{"run", deployment, "--node", node};
  nodes_.try_emplace(node, arguments, directory_ / (node + ".log"), environment, program);
}

bool ProcessCluster::is_ready(const std::string& node) const {
  return eventually([&] { return http(metrics_.at(node), "GET", "/readyz").status == 200; });
}

int ProcessCluster::status_of(const std::string& node) {
  const int status = nodes_.at(node).wait();
  nodes_.erase(node);
  return status;
}

void ProcessCluster::kill_hard(const std::string& node) {
  nodes_.at(node).signal(SIGKILL);
  EXPECT_EQ(status_of(node), 128 + SIGKILL) << node << " had already ended";
}

void ProcessCluster::stop(const std::string& node) {
  nodes_.at(node).signal(SIGTERM);
  EXPECT_EQ(status_of(node), 0) << node;
}

void ProcessCluster::stop_all() {
  for (auto& [name, node] : nodes_) node.signal(SIGTERM);
  for (auto& [name, node] : nodes_) EXPECT_EQ(node.wait(), 0) << name;
  nodes_.clear();
}

std::string ProcessCluster::log_of(const std::string& node) const {
  std::ifstream in{directory_ / (node + ".log")};
  return {std::istreambuf_iterator<char>{in}, {}};
}

}  // namespace parley::e2e
