// SPDX-License-Identifier: Apache-2.0
//
// A scratch directory for the tests of `parley monitor`, and access to the files that it writes.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e {

class MonitorTest : public testing::Test {
 public:
  MonitorTest() {
    std::string made = (std::filesystem::temp_directory_path() / "parley_e2e.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) scratch_ = made;
  }
  ~MonitorTest() override {
    std::error_code ignored;
    std::filesystem::remove_all(scratch_, ignored);
  }
  MonitorTest(const MonitorTest&) = delete;
  MonitorTest& operator=(const MonitorTest&) = delete;

 protected:
  void SetUp() override {
    if (!has_program("prometheus"))
      GTEST_SKIP() << "there is no prometheus; ./dev test --all installs it";
  }

  std::string path(const std::string& name) const { return (scratch_ / name).string(); }

  static std::string contents(const std::string& file) {
    std::ifstream in{file};
    return {std::istreambuf_iterator<char>{in}, {}};
  }
  static nlohmann::json json_in(const std::string& file) {
    return nlohmann::json::parse(contents(file));
  }
  static std::string shipped(const std::string& name) {
    return source_root() + "/configs/" + name + ".toml";
  }

  /// The body of a page, after redirects. It is empty unless the status is 200.
  static std::string fetch(const std::string& url) {
    return run_shell("curl -fsL --noproxy 127.0.0.1 \"" + url + '"').output;
  }

  /// Waits for `parley monitor up` to print its addresses, and returns the one with this label.
  static std::string printed(const Process& monitor, const std::string& label) {
    if (!eventually([&] { return monitor.output().contains("  Files "); })) {
      ADD_FAILURE() << monitor.output();
      return {};
    }
    const std::string output = monitor.output();
    const std::size_t begin =
        output.find_first_not_of(' ', output.find("  " + label) + 2 + label.size());
    return output.substr(begin, output.find('\n', begin) - begin);
  }

 private:
  std::filesystem::path scratch_;
};

}  // namespace parley::e2e
