// SPDX-License-Identifier: Apache-2.0
//
// An archive of tests/fixtures/format_N, unpacked into a temporary folder and given free ports.
// All nodes of its deployment run in one process.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <fstream>
#include <iostream>
#include <map>
#include <optional>
#include <regex>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e {

inline std::string text_of_file(const std::filesystem::path& path) {
  std::ifstream in{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

class RecordedCluster {
 public:
  explicit RecordedCluster(const std::string& name, int format = 1) {
    std::string made = (std::filesystem::temp_directory_path() / "parley_fixture.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) folder_ = made;
    const Finished unpacked =
        run_shell("tar --no-same-owner -xJf " + source_root() + "/tests/fixtures/format_" +
                  std::to_string(format) + "/" + name + ".tar.xz -C " + folder_.string());
    EXPECT_EQ(unpacked.status, 0) << unpacked.output;
    std::string rest = text_of_file(file());
    std::string text;
    const std::regex address{"127\\.0\\.0\\.1:[0-9]+"};
    for (std::smatch found; std::regex_search(rest, found, address); rest = found.suffix().str()) {
      text += found.prefix().str() + free_address();
    }
    text += rest;
    std::ofstream{file()} << text
                          << "[plugins]\ndirectories = [\"" + build_root() + "/plugins\"]\n";
    const std::regex line{"(\\w+) += .*metrics = \"([0-9.:]+)\"(, resp = \"([0-9.:]+)\")?"};
    for (std::sregex_iterator found{text.begin(), text.end(), line}, end; found != end; ++found) {
      metrics_[(*found)[1].str()] = (*found)[2].str();
      resp_[(*found)[1].str()] = (*found)[4].str();
    }
  }
  ~RecordedCluster() {
    if (process_ && testing::Test::HasFailure()) std::cerr << process_->output();
    process_.reset();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  RecordedCluster(const RecordedCluster&) = delete;
  RecordedCluster& operator=(const RecordedCluster&) = delete;

  const std::filesystem::path& folder() const { return folder_; }
  std::string file() const { return (folder_ / "deployment.toml").string(); }
  /// The HTTP address of each node.
  const std::map<std::string, std::string>& metrics() const { return metrics_; }

  /// Whether all nodes become ready.
  bool start() {
    process_.emplace(std::vector<std::string>{"run", file()}, folder_ / "all.log");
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
    std::ifstream in{folder_ / "expected.tsv"};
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
  std::filesystem::path folder_;
  std::map<std::string, std::string> metrics_;
  std::map<std::string, std::string> resp_;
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
