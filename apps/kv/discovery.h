// SPDX-License-Identifier: Apache-2.0
//
// The commands with which clients find a healthy node: SENTINEL, CLUSTER, ROLE and WAIT. Every
// node acts as a Sentinel, and in cluster mode also as a node of a cluster with one shard. It
// directs clients to the leader, although all nodes accept all commands. A node that is not ready
// names no master. Pure.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <algorithm>
#include "apps/kv/request_parser.h"
#include "core/api/command.h"
#include "core/base/duration.h"

namespace parley::resp {

/// The members that have a Redis port, as one node sees them.
struct ClusterView {
  struct Node {
    std::string name{};
    std::string host{};      ///< As clients reach it.
    std::uint16_t port = 0;  ///< Only this node can have none.
    bool available = false;
  };

  std::string deployment{};
  std::vector<Node> nodes{};  ///< In the order of the deployment, and with this node.
  std::size_t self = 0;
  std::optional<std::size_t> leader{};
  std::string unready_because{};  ///< Empty: this node can serve.
  std::size_t members_count = 1;  ///< With those that have no port.
  bool is_durable = false;        ///< The object's store survives a power failure.
  std::uint64_t term = 0;
  std::uint64_t offset = 0;    ///< The log entries that this node has applied.
  bool all_primaries = false;  ///< CLUSTER gives each available follower one slot.

  bool is_ready() const { return unready_because.empty(); }
  /// Where clients should go: to the leader, or else to the first available node. Null while this
  /// node is not ready.
  const Node* master() const;
  /// While there is no master, a Sentinel reports this node as one that is down.
  const Node& master_or_stand_in() const;
  std::size_t replicas_count() const;
  /// The error for a command that covers all keys, if another primary answers for the same keys.
  std::optional<CommandReply> refusal_of_all_keys() const;
  /// The names under which SENTINEL knows the master.
  std::vector<std::string> master_names() const;
  /// Forty hexadecimal digits that every node derives in the same way.
  std::string id_of(const Node& node) const;
};

/// Finds the changes of master that a Sentinel has to announce.
class MasterWatch {
 public:
  struct Switch {
    Duration due;
    std::uint64_t audience;  ///< Stands for the subscriptions that existed at the change.
    ClusterView::Node from;
    ClusterView::Node to;
  };

  /// To be called when the first client listens.
  void begin(const ClusterView& view);
  /// Returns the changes that are due now.
  std::vector<Switch> follow(const ClusterView& view, Duration now,
                             const std::function<std::uint64_t()>& audience);

 private:
  std::optional<ClusterView::Node> master_;  ///< As last seen.
  std::deque<Switch> switches_;
};

/// The channels and messages that announce the change, with the addresses of `view`.
std::vector<std::pair<std::string, std::string>> switch_announcements(
    const ClusterView& view, const MasterWatch::Switch& change);

/// Whether a SUBSCRIBE is one to a Sentinel. Its messages come from this node and not from the log,
/// and its client needs them most while there is no quorum.
template <class Range>
bool subscribes_to_sentinel(const Range& words) {
  return std::ranges::contains(words, std::string_view{"+switch-master"});
}

inline constexpr std::uint64_t cluster_slots_count = 16'384;
std::uint64_t cluster_slot_of(std::string_view key);

// Precondition: the words have the command's arity.
/// `sentinels` has the addresses at which the nodes answer this command.
CommandReply answer_sentinel(const ClusterView& view, const ClusterView& sentinels,
                             const Words& words);
CommandReply answer_cluster(const ClusterView& view, const Words& words);
/// CLUSTER as a standalone server answers it.
CommandReply answer_cluster_disabled(const Words& words, bool like_valkey);
/// The error of a standalone server. Client libraries compare its text.
CommandReply cluster_support_disabled();
CommandReply answer_role(const ClusterView& view);
CommandReply answer_wait(const ClusterView& view, const Words& words);
CommandReply answer_waitaof(const ClusterView& view, const Words& words);

}  // namespace parley::resp
