// SPDX-License-Identifier: Apache-2.0
//
// The deployment under torture: its file, its nodes as processes, and what they
// did that nobody asked for.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "tests/torture/child.h"
#include "tests/torture/network.h"
#include "tests/torture/options.h"

namespace parley::torture {

class Cluster {
 public:
  /// `folder` is for this cluster alone. Effect: none but the addresses taken.
  Cluster(const Options& options, std::filesystem::path folder, Network& network);
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  /// `resp_keys` are further lines of [resp].
  Status write_deployment(const std::filesystem::path& file, const std::string& backend,
                          const std::string& resp_keys = "") const;
  /// Gives each host its file and keys, mounts the small disk, starts every node.
  Status start_all();
  /// Whether every node answers a read in time.
  Status await_serving();
  /// Notes replicas that differ now, or that did during the campaign. Returns the result as text.
  std::string compare_states();
  /// Asks every node to end and waits. Effect: unexpected statuses are noted.
  void stop_all();

  /// Whether `parley config check` says that the backend cannot repair a disk.
  bool lacks_repair() const;
  std::size_t size() const { return nodes_.size(); }
  /// The Redis ports of the nodes that are not retired.
  std::vector<std::string> addresses() const;

  void start(std::size_t node);
  bool running(std::size_t node) const { return nodes_[node].process.running(); }
  void kill(std::size_t node);
  /// Kills every node before it waits for any.
  void kill_all();
  /// Stops the node cleanly, and notes any status but 0.
  void stop(std::size_t node);
  /// Leaves the node down for the rest of the campaign.
  void retire(std::size_t node);
  void pause(std::size_t node);
  void resume(std::size_t node);
  /// Waits for an exit with 74 that says why in one message, and notes anything else.
  void expect_disk_failure(std::size_t node);
  /// Notes a node that exits, or does not say that it waits for disk space.
  void expect_wait_for_space(std::size_t node);
  /// Notes nodes that ended by themselves, and starts them again.
  void look_after();

  struct Readiness {
    bool ready = false;
    std::optional<int> status{};  ///< The node has exited with it.
  };
  /// Waits until /readyz is 200, the node exits, or a minute has passed.
  Readiness await_ready(std::size_t node, const std::atomic<bool>& stopping);
  /// Why the node is not ready, with the end of its log.
  std::string describe(std::size_t node, const Readiness& found) const;
  /// The process of each node; -1 for one that is not running.
  std::vector<pid_t> processes() const;
  const std::filesystem::path& folder() const { return folder_; }
  /// The node's own folder, with its torture.toml, its keys and its data.
  std::filesystem::path host_of(std::size_t node) const;
  std::filesystem::path disk_of(std::size_t node) const;
  /// What the node has logged since its latest start.
  std::string log_of_life(std::size_t node) const;

  /// Control files of the faulty store; an empty text takes the file away.
  void set_store_faults(std::size_t node, const std::string& faults) const;
  /// The node whose disk is small; none: it could not be mounted.
  bool has_small_disk() const { return small_disk_why_not_.empty(); }
  const std::string& small_disk_why_not() const { return small_disk_why_not_; }
  std::size_t small_disk_node() const { return nodes_.size() - 1; }
  /// Takes all the space that is left on it. A store may free some later.
  void fill_small_disk() const;
  void empty_small_disk() const;
  /// Whether clocks can be moved, and by how many seconds one is.
  bool has_clocks() const { return has_clocks_; }
  void set_clock(std::size_t node, long seconds) const;

  const std::vector<std::string>& unexpected() const { return unexpected_; }
  void note(const std::string& what) { unexpected_.push_back(what); }

 private:
  struct Node {
    std::string name;
    std::string address;
    std::string metrics;
    std::string resp;
    Child process{};
    std::uintmax_t log_begin = 0;  ///< Of the log of this life.
    bool retired = false;
  };

  std::string placement_text(const std::string& backend) const;
  Status install(std::size_t node) const;
  void mount_small_disk();
  std::filesystem::path log_of(std::size_t node) const;
  void await_clean_exit(std::size_t node);
  std::filesystem::path clock_of(std::size_t node) const;
  std::string log_tail(std::size_t node) const;

  const Options& options_;
  std::filesystem::path folder_;
  Network& network_;
  std::vector<Node> nodes_;
  std::vector<std::string> unexpected_;
  std::string small_disk_why_not_ = "not requested";
  bool has_clocks_ = false;
};

}  // namespace parley::torture
