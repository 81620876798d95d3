// SPDX-License-Identifier: Apache-2.0
//
// An archive of tests/fixtures/format_N, unpacked into a temporary folder and given free ports.
// All nodes of its deployment run in one process.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <map>
#include <optional>
#include <regex>

#include "tests/e2e/process_cluster.h"
#include "tests/support/directories.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e {

inline std::string text_of_file(const std::filesystem::path& path) {
  std::ifstream in{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

class RecordedCluster : public ProcessCluster {
 public:
  explicit RecordedCluster(const std::string& name, int format = 1)
      : RecordedCluster(name, "format_" + std::to_string(format)) {}
  RecordedCluster(const std::string& name, const std::string& fixtures) {
    const Finished unpacked =
        run_shell("tar --no-same-owner -xJf " + source_root() + "/tests/fixtures/" + fixtures +
                  "/" + name + ".tar.xz -C " + directory_.string());
    EXPECT_EQ(unpacked.status, 0) << unpacked.output;
    const std::string text = with_reserved_ports(text_of_file(file()));
    std::ofstream{file()} << text
                          << "[plugins]\ndirectories = [\"" + build_root() + "/plugins\", \".\"]\n";
  }

  /// The HTTP address of each node.
  const std::map<std::string, std::string>& metrics() const { return metrics_; }

  /// Whether all nodes become ready.
  bool start() {
    process_.emplace(std::vector<std::string>{"run", file()}, directory_ / "all.log");
    return eventually([&] {
      return std::all_of(metrics_.begin(), metrics_.end(), [](const auto& node) {
        return http(node.second, "GET", "/readyz").status == 200;
      });
    });
  }
  void stop(int signal) {
    process_->signal(signal);
    EXPECT_EQ(process_->wait(), signal == SIGKILL ? 128 + SIGKILL : 0);
  }

  /// The rows of expected.tsv: a question, and the answer of 0.1.0.
  std::vector<std::pair<std::string, std::string>> expected() const {
    std::vector<std::pair<std::string, std::string>> rows;
    std::ifstream in{directory_ / "expected.tsv"};
    for (std::string ask, answer; std::getline(in, ask, '\t') && std::getline(in, answer);) {
      rows.emplace_back(ask, answer);
    }
    EXPECT_FALSE(rows.empty());
    return rows;
  }

  /// The reply to a Redis command, as expected.tsv writes it. Repeats it after an error.
  std::string ask(const std::string& node, const std::string& command) {
    using Kind = torture::RespReply::Kind;
    std::istringstream in{command};
    const std::vector<std::string> arguments{std::istream_iterator<std::string>{in}, {}};
    constexpr std::chrono::seconds patience{20};
    torture::RespReply reply;
    eventually([&] {
      torture::RespClient client;
      if (client.connect(resp_.at(node), patience)) reply = client.commands({arguments}, patience);
      return reply.kind != Kind::Broken && reply.kind != Kind::Failure;
    });
    if (reply.kind == Kind::Nil) return "(nil)";
    return reply.kind == Kind::Integer ? std::to_string(reply.integer) : reply.text;
  }

  /// Checks the rows of expected.tsv against the Redis port of a node.
  void expect_keys(const std::string& node, bool with_versions = true) {
    for (const auto& [command, reply] : expected()) {
      if (!with_versions && command.starts_with("PARLEY.VERSION")) continue;
      EXPECT_EQ(ask(node, command), reply) << command << " at " << node;
    }
  }

 private:
  std::optional<Process> process_;
};

/// The names of the recorded key-value stores.
inline std::vector<std::string> recorded_kv_stores() {
  std::vector<std::string> names;
  for (const std::string backend :
       {"multi_paxos", "caspaxos", "chain", "primary_backup", "vertical_paxos"}) {
    for (const char* rest :
         {"_journal_log", "_journal_snapshot", "_rocksdb_log", "_rocksdb_snapshot"}) {
      names.push_back("kv_" + backend + rest);
    }
  }
  return names;
}

}  // namespace parley::e2e
