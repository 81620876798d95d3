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

/// The texts of a reply with spaces between them, or "nil", or "no reply".
std::string reply_text(const FlatReply& reply);

class ScenarioRun {
 public:
  /// The references outlive it.
  ScenarioRun(Cluster& cluster, const Layout& layout, const Capabilities& capabilities)
      : cluster_(cluster), layout_(layout), capabilities_(capabilities) {}

  Cluster& cluster() const { return cluster_; }
  const Layout& layout() const { return layout_; }
  bool has_master() const;

  bool is_decided() const { return cell_.has_value(); }
  void decide(Verdict verdict, const std::string& detail);
  /// Each decides the cell if it is given an error, and returns whether the run continues.
  bool accept(const std::string& what, const FlatReply& reply);
  bool accept(const std::string& what, const Status& status);
  Cell finish();

  /// Starts the nodes, or all of them, and waits until the store serves.
  void begin(const Nodes& nodes = {});
  void start(const Nodes& nodes);
  void stop(const Nodes& nodes, Stop how = Stop::Kill);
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

  std::vector<FlatReply> pipeline(NodeIndex node, const std::vector<Words>& commands);
  FlatReply call(NodeIndex node, const Words& command) { return pipeline(node, {command}).front(); }
  /// Repeats an idempotent command until it succeeds.
  FlatReply insist(NodeIndex node, const Words& command);
  void expect_reply(const std::string& what, const FlatReply& reply, std::string_view wanted);
  /// Sends the command once, to the next port.
  void expect(const Words& command, std::string_view wanted);

  /// Writes new keys one at a time, and remembers them.
  void write(std::size_t count, std::optional<NodeIndex> through = {});
  void remember(const std::string& key, const std::string& value) { written_[key] = value; }
  const std::map<std::string, std::string>& written() const { return written_; }

  /// Every running port takes a write.
  void expect_service();
  /// Every running port returns every remembered write.
  void expect_intact();
  /// The nodes, or all running ones, become ready.
  void expect_ready(const Nodes& nodes = {});
  /// All nodes become ready, and a configuration master has taken every member back.
  void expect_whole();

 private:
  void check_exits();

  Cluster& cluster_;
  const Layout& layout_;
  const Capabilities& capabilities_;
  std::optional<Cell> cell_;
  std::string last_event_;
  std::set<NodeIndex> running_;
  std::map<std::string, std::string> written_;
  std::size_t turn_ = 0;
};

}  // namespace parley::matrix
