// SPDX-License-Identifier: Apache-2.0
//
// A deployment with a program as real processes: a shipped file with ports and a data folder of
// the test's own.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <regex>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e {

class ProgramTest : public testing::Test {
 protected:
  explicit ProgramTest(std::string program = "primary_backup",
                       const std::string& folder = source_root() + "/configs/")
      : program_(std::move(program)) {
    std::string made = (std::filesystem::temp_directory_path() / "parley_e2e.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
    std::ifstream in{folder + program_ + ".toml"};
    std::string text{std::istreambuf_iterator<char>{in}, {}};
    const std::regex address{"127\\.0\\.0\\.1:[0-9]+"};
    std::string own;
    for (std::smatch found; std::regex_search(text, found, address); text = found.suffix().str()) {
      own += found.prefix().str() + free_address();
    }
    text = own + text;
    text = std::regex_replace(text, std::regex{"\\.\\./var"}, "var");
    text = std::regex_replace(text, std::regex{"\\.\\./apps"}, source_root() + "/apps");
    text =
        std::regex_replace(text, std::regex{"\\.\\./fixtures"}, source_root() + "/tests/fixtures");
    std::ofstream{file()} << text
                          << "[plugins]\ndirectories = [\"" + build_root() + "/plugins\", \"" +
                                 build_root() + "/fixtures/component_obliging\"]\n";
    const std::regex line{"(\\w+) += .*metrics = \"([0-9.:]+)\""};
    for (std::sregex_iterator found{text.begin(), text.end(), line}, end; found != end; ++found) {
      metrics_[(*found)[1].str()] = (*found)[2].str();
    }
    const std::string source = folder + program_ + ".mommie";
    if (std::filesystem::exists(source)) {
      std::filesystem::copy_file(source, directory_ / (program_ + ".mommie"));
    }
    const Finished keys = run_parley("keys gen " + file());
    EXPECT_EQ(keys.status, 0) << keys.output;
  }
  ~ProgramTest() override {
    processes_.clear();
    for (const auto& entry : std::filesystem::directory_iterator{directory_}) {
      if (!HasFailure() || entry.path().extension() != ".log") continue;
      std::ifstream log{entry.path()};
      std::cerr << entry.path().filename().string() << ":\n" << log.rdbuf() << "\n";
    }
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  std::string file() const { return (directory_ / "deployment.toml").string(); }

  void start(const std::string& node) {
    processes_.insert_or_assign(
        node, Process{{"run", file(), "--node", node}, directory_ / (node + ".log")});
  }
  bool is_ready(const std::string& node) {
    return eventually([&] { return http(metrics_[node], "GET", "/readyz").status == 200; });
  }
  void kill_hard(const std::string& node) {
    processes_.at(node).signal(SIGKILL);
    EXPECT_EQ(processes_.at(node).wait(), 128 + SIGKILL);
    processes_.erase(node);
  }

  Finished submit(const std::string& input, const std::string& node = "c1") const {
    return run_parley("submit " + file() + " --node " + node + " '" + input + "'");
  }
  /// All that the node remembers of its present life.
  std::string events(const std::string& node = "c1") {
    return http(metrics_[node], "GET", "/programs/" + program_ + "/events?after=0").body;
  }
  bool hears(const std::string& event, const std::string& node = "c1") {
    return eventually([&] { return events(node).find(event) != std::string::npos; });
  }

  std::string program_;
  std::filesystem::path directory_;
  std::map<std::string, std::string> metrics_;  ///< By node.
  std::map<std::string, Process> processes_;
};

}  // namespace parley::e2e
