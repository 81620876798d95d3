// SPDX-License-Identifier: Apache-2.0
//
// Three kv nodes whose deployment file a test edits, and Redis clients that count every failure.
#pragma once

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "tests/e2e/kv/kv_cluster.h"
#include "tests/support/directories.h"

namespace parley::e2e {

using ::testing::HasSubstr;
using ::testing::Not;

inline std::string text_in(const std::filesystem::path& file) {
  std::ifstream in{file, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

/// One connection per address, each of which sends INCR after INCR and never reconnects.
class IncrementLoad {
 public:
  explicit IncrementLoad(const std::map<std::string, std::string>& addresses)
      : counts_(addresses.size()) {
    for (const auto& entry : addresses) {
      threads_.emplace_back([this, address = entry.second, &count = counts_[threads_.size()]] {
        run(address, count);
      });
    }
  }
  ~IncrementLoad() { stop(); }

  /// Waits until every connection has had a few more requests acknowledged.
  bool progresses() const {
    return std::ranges::all_of(counts_, [&](const std::atomic<int>& count) {
      const int wanted = count + 5;
      return eventually([&] { return count >= wanted || failed_; }) && !failed_;
    });
  }
  /// Returns the number of acknowledged increments.
  int stop() {
    stopping_ = true;
    int total = 0;
    for (std::thread& thread : std::exchange(threads_, {})) thread.join();
    for (const std::atomic<int>& count : counts_) total += count;
    return total;
  }

 private:
  void run(const std::string& address, std::atomic<int>& count) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port =
        htons(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
    constexpr std::string_view request = "INCR counter\r\n";
    while (!stopping_) {
      ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
      std::string reply;
      for (char byte = 0; byte != '\n' && ::recv(fd, &byte, 1, 0) == 1;) reply += byte;
      if (!reply.starts_with(':')) {
        ADD_FAILURE() << "a request to " << address << " failed: " << reply;
        failed_ = true;
        break;
      }
      ++count;
    }
    ::close(fd);
  }

  std::vector<std::atomic<int>> counts_;
  std::atomic<bool> stopping_ = false;
  std::atomic<bool> failed_ = false;
  std::vector<std::thread> threads_;
};

class LoadedCluster : public KvCluster {
 protected:
  LoadedCluster() {
    std::filesystem::create_directory(directory_ / "plugins");
    // Each program that parley_for() returns finds the built-in plugins of its own build.
    edit(build_root() + "/plugins", "plugins");
  }

  static void edit(const std::filesystem::path& file, const std::string& from,
                   const std::string& to) {
    std::string text = text_in(file);
    const std::size_t at = text.find(from);
    ASSERT_NE(at, std::string::npos) << from;
    std::ofstream{file} << text.replace(at, from.size(), to);
  }
  void edit(const std::string& from, const std::string& to) const { edit(file(), from, to); }
  void append(const std::string& text) const { std::ofstream{file(), std::ios::app} << text; }

  Finished reload(const std::string& options = {}) const {
    return run_parley("reload " + file() + ' ' + options);
  }
  /// Reloads one node at a time, and lets the load run on the mixed cluster after each.
  void roll(const IncrementLoad& load) const {
    for (const std::string& node : names) {
      const Finished done = reload("--node " + node);
      ASSERT_EQ(done.status, 0) << done.output;
      ASSERT_TRUE(load.progresses()) << node;
    }
  }

  std::string metrics(const std::string& node) const {
    return http(metrics_.at(node), "GET", "/metrics").body;
  }
  bool shows(const std::string& node, const std::string& sample) const {
    return eventually([&] { return metrics(node).contains('\n' + sample); });
  }

  /// Stops the load. Every increment must have counted once, and no frame may have been rejected.
  void expect_nothing_lost(IncrementLoad& load) const {
    const int total = load.stop();
    EXPECT_EQ(cli("r1", "GET counter").output, std::to_string(total) + '\n');
    for (const std::string& node : names) {
      EXPECT_THAT(metrics(node), HasSubstr("_evidence_rejected_total{instance=\"kernel\"} 0\n"))
          << node;
    }
  }
};

}  // namespace parley::e2e
