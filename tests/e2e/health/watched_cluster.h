// SPDX-License-Identifier: Apache-2.0
//
// A cluster of real processes, and what its nodes report about their health.
#pragma once

#include "tests/e2e/objects/shipped_cluster.h"

namespace parley::e2e {

inline const std::vector<std::string> replicas = {"r1", "r2", "r3"};

inline std::size_t occurrences(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

class WatchedCluster : public ShippedCluster {
 public:
  using ShippedCluster::ShippedCluster;

  /// The value of the sample with this name and these labels; -1: there is none.
  double metric(const std::string& node, const std::string& sample) const {
    const std::string text = "\n" + http(metrics(node), "GET", "/metrics").body;
    const std::size_t at = text.find("\n" + sample + " ");
    return at == std::string::npos ? -1 : std::stod(text.substr(at + sample.size() + 2));
  }
  double of_kv(const std::string& node, const std::string& name) const {
    return metric(node, name + "{instance=\"kv\"}");
  }

  /// Waits for one of these nodes to lead the object; empty if none does.
  std::string leader(const std::vector<std::string>& among = replicas) const {
    std::string found;
    eventually([&] {
      for (const std::string& node : among) {
        if (of_kv(node, "parley_is_leader") == 1) found = node;
      }
      return !found.empty();
    });
    return found;
  }
  static std::vector<std::string> others(const std::string& node) {
    std::vector<std::string> rest = replicas;
    std::erase(rest, node);
    return rest;
  }

  /// Waits for /readyz to answer 503 with this in its reason.
  bool is_unready(const std::string& node, const std::string& reason) const {
    return eventually([&] {
      const HttpReply reply = http(metrics(node), "GET", "/readyz");
      return reply.status == 503 && reply.body.contains(reason);
    });
  }

  /// Sends inline commands, and returns their replies.
  std::string redis(const std::string& node, const std::string& commands) const {
    return throw_bytes(resp(node), commands + "\r\nQUIT\r\n");
  }
  bool writes(const std::string& node) const {
    return eventually([&] { return redis(node, "SET key value") == "+OK\r\n+OK\r\n"; });
  }
};

}  // namespace parley::e2e
