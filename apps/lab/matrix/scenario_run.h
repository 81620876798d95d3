// SPDX-License-Identifier: Apache-2.0
//
// The steps and checks that cluster scenarios are made of. The first check that does not hold
// decides the cell. Every later step then returns at once, so a scenario is a plain list of steps.
#pragma once

#include <map>
#include <set>

#include "apps/lab/matrix/client.h"
#include "apps/lab/matrix/scenarios.h"

namespace parley::matrix {

/// How long the store may take to serve or to become ready after a fault.
inline constexpr Duration patience = 15s;
/// How long a scenario waits for a reply that need not come.
inline constexpr Duration brief_patience = 2s;

/// The texts of a reply with spaces between them, or "nil", or "no reply".
std::string reply_text(const FlatReply& reply);

class ScenarioRun {
 public:
  /// The references outlive it.
  ScenarioRun(Cluster& cluster, const Layout& layout, const Capabilities& capabilities,
              Capability needed)
      : cluster_(cluster),
        layout_(layout),
        capabilities_(capabilities),
        is_capable_(capabilities.has(needed)) {}

  Cluster& cluster() const { return cluster_; }
  const Layout& layout() const { return layout_; }
  const Capabilities& capabilities() const { return capabilities_; }
  bool has_master() const;
  /// Whether the backend has the capability that the scenario needs.
  bool is_capable() const { return is_capable_; }

  bool is_decided() const { return cell_.has_value(); }
  void decide(Verdict verdict, const std::string& detail);
  /// Each decides the cell if it is given an error, and returns whether the run continues.
  bool accept(const std::string& what, const FlatReply& reply);
  bool accept(const std::string& what, const Status& status);
  /// Sets the detail of a cell that works.
  void remark(std::string text) { remark_ = std::move(text); }
  Cell finish();

  /// Starts the nodes, or all of them, and waits until the store serves.
  void begin(const Nodes& nodes = {});
  void start(const Nodes& nodes);
  void stop(const Nodes& nodes, Stop how = Stop::Kill);
  /// Whether the node has ended by itself. The reason that it gave then decides the cell.
  bool accept_exit(NodeIndex node);
  /// Waits for the renewal that repairs a damaged member, if its backend cannot recover.
  void renew(NodeIndex damaged);
  void sleep(Duration time);
  /// For conditions that are costly to test.
  bool eventually(const std::function<bool()>& condition, Duration within = patience);

  Nodes running(Nodes among) const;
  /// The running member that leads, or else the first one. It is never `except`.
  NodeIndex leader(std::optional<NodeIndex> except = {});
  /// The last member that does not lead.
  NodeIndex follower();
  /// The running nodes with a Redis port, in turn.
  NodeIndex next_port();
  /// As Cluster::members, sorted.
  Words members(const Words& change = {}, const std::string& object = store_object);

  /// Waits up to `within` for each reply.
  std::vector<FlatReply> pipeline(NodeIndex node, const std::vector<Words>& commands,
                                  Duration within = patience);
  FlatReply call(NodeIndex node, const Words& command, Duration within = patience) {
    return pipeline(node, {command}, within).front();
  }
  /// Repeats an idempotent command until it succeeds.
  FlatReply insist(NodeIndex node, const Words& command);
  void expect_reply(const std::string& what, const FlatReply& reply, std::string_view wanted);
  /// Sends the command once, to the next port.
  void expect(const Words& command, std::string_view wanted);
  /// Each command is refused with a reason.
  void expect_refusals(const std::vector<Words>& commands);

  /// Writes new keys one at a time, and remembers them.
  void write(std::size_t count, std::optional<NodeIndex> through = {});
  void remember(const std::string& key, const std::string& value) {
    written_[key] = value;
    last_key_ = key;
  }
  const std::string& last_value() const { return written_.at(last_key_); }
  const std::map<std::string, std::string>& written() const { return written_; }

  /// Every running port takes a write.
  void expect_service();
  /// Every running port returns every remembered write.
  void expect_intact();
  /// No running port returns another value for the last remembered write, but reads may fail.
  void expect_no_stale_read();
  /// The node's disk comes to hold every remembered value.
  void expect_on_disk(NodeIndex node);
  /// The nodes, or all running ones, become ready.
  void expect_ready(const Nodes& nodes = {});
  /// All nodes become ready, and a configuration master has taken every member back.
  void expect_whole();

 private:
  void check_exits();

  Cluster& cluster_;
  const Layout& layout_;
  const Capabilities& capabilities_;
  bool is_capable_;
  std::optional<Cell> cell_;
  std::string remark_;
  std::string last_event_;
  std::set<NodeIndex> running_;
  std::map<std::string, std::string> written_;
  std::string last_key_;
  std::size_t turn_ = 0;
};

}  // namespace parley::matrix
