// SPDX-License-Identifier: Apache-2.0
//
// The network of a campaign: a namespace for each node, joined by a bridge, so
// that links can be cut. It belongs to this process and is gone with it. Without
// the rights or the tools for that, nodes share the loopback and nothing is cut.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace parley::torture {

class Network {
 public:
  /// With no nodes, none is made. Precondition: the program has one thread.
  /// `folder` is for files of its own.
  Network(std::size_t nodes, std::filesystem::path folder);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  bool can_cut() const { return why_not_.empty(); }
  /// What is missing to cut links; empty: nothing.
  const std::string& why_not() const { return why_not_; }

  /// Of a node, from 0, for `Command::network`; -1: it shares ours.
  int space_of(std::size_t node) const { return can_cut() ? spaces_[node] : -1; }
  /// An address of the node that nobody else has; each call gives another.
  std::string new_address(std::size_t node);

  using Pair = std::pair<std::size_t, std::size_t>;  ///< From, to.
  /// Effect: packets of these pairs are dropped where they arrive.
  void cut(const std::vector<Pair>& pairs);
  /// Drops only packets with data. Acknowledgements pass, so the other direction keeps working.
  void cut_data(const std::vector<Pair>& pairs);
  /// Drops every packet of the connections that are now open between the nodes, whose processes
  /// are given. Neither end gets a reset, and new connections work.
  void black_hole(const std::vector<pid_t>& processes);
  /// What is missing to limit bandwidth; empty: nothing.
  std::string limit_why_not();
  /// Limits what the node receives. False: the kernel refused.
  bool limit(std::size_t node, unsigned kilobytes_per_second);
  /// Effect: nobody reaches the node at all.
  void unplug(std::size_t node);
  /// Effect: everything arrives.
  void heal();
  /// Why a fault since the last call could not be injected; empty: all were.
  std::string take_failure() { return std::exchange(failure_, {}); }

 private:
  std::string build(std::size_t nodes);
  bool add_node(std::size_t node, int own_space);
  /// Drops the packets that arrive at the node and match one of the nftables expressions.
  void drop(std::size_t node, const std::vector<std::string>& matches);
  void cut_matching(const std::vector<Pair>& pairs, const std::string& match);

  std::filesystem::path folder_;
  std::vector<int> spaces_;  ///< Descriptors of namespaces.
  std::vector<int> held_;    ///< Sockets that keep loopback ports from others.
  std::string why_not_;
  std::string failure_;
  std::vector<std::size_t> limited_;  ///< Nodes whose bandwidth is limited.
  int next_port_ = 7'000;
};

/// The program's full path; empty if it is not installed.
std::string find_program(const std::string& name);

}  // namespace parley::torture
