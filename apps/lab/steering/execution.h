// SPDX-License-Identifier: Apache-2.0
//
// One execution of a program in an asynchronous network: its nodes, all statements so far, and the
// state of its properties. It performs the adversary's actions and makes no choice of its own.
// Copies are cheap, because they share a node until one of them changes it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "apps/lab/byzantine/record_forger.h"
#include "apps/lab/program/property_monitor.h"
#include "apps/lab/run/program_narrator.h"
#include "apps/lab/steering/steered_node.h"

namespace parley::steering {

/// A node has the id of its principal. The second twins of the Byzantine members follow those ids.
using NodeId = PrincipalId;
using NodeSet = PrincipalSet;

/// What all executions of one search share.
struct Context {
  explicit Context(const Setting& given);
  /// The nodes that run under these identities.
  NodeSet nodes_of(const PrincipalSet& members) const;

  const Setting& setting;
  Prng prng;
  PrincipalSet faulty;
  NodeSet nodes;                        ///< Empty if the program cannot be steered.
  NodeSet clients;                      ///< The trusted clients of an object.
  NodeSet correct;                      ///< Without the clients.
  std::vector<PrincipalId> identities;  ///< By node.
  std::map<PrincipalId, RoleMachine> initial;
  std::vector<bool> forms_quorums;          ///< By record type: some pattern counts its issuers.
  std::optional<ProgramNarrator> narrator;  ///< With Setting::keeps_story.
  std::uint64_t machine_steps = 0;
  std::uint64_t firings = 0;
  std::uint64_t inputs_offered = 0;
};

struct Statement {
  PrincipalId issuer{};
  std::optional<NodeId> sender{};  ///< nullopt: the adversary made it up.
  TypedRecord record{};
  SharedBytes bytes{};
  PrincipalSet verifiers{};
  PrincipalSet audience{};  ///< Its verifiers and auditors.
  Certificates certificates{};

  bool has_record_of(const Statement& other) const {
    return record.type == other.record.type && bytes == other.bytes;
  }
};

/// Whether a replica has sent it to a group that includes itself, and it is no vote. Leaders do so.
bool is_proposal(const Context& context, const Statement& statement);

struct Message {
  std::shared_ptr<const Statement> statement;
  NodeSet due{};   ///< The adversary has yet to deliver or delay it for these nodes.
  NodeSet held{};  ///< It is delayed for these.
  NodeSet received{};
};

struct Action {
  enum class Kind : std::uint8_t { Deliver, Input, Timeout, Restart };
  Kind kind = Kind::Deliver;
  NodeSet nodes{};
  std::size_t number = 0;  ///< Of the message, the port or the timer.
  SharedBytes arguments{};
};

/// A step of a node that follows the program.
struct NodeEvent {
  NodeId node{};
  std::optional<ProgramNarrator::Firing> firing{};  ///< nullopt: a crash.
};

class Execution {
 public:
  /// Starts all nodes. `context` outlives the execution and its copies.
  explicit Execution(Context& context);

  /// Does nothing after a violation.
  void perform(const Action& action);
  void delay(std::size_t message, const NodeSet& nodes);
  /// Makes the statement due at its verifiers, and returns the number of its message.
  std::size_t publish(Statement statement);
  /// Delivers the statement to a copy of a correct node, and returns whether a transition fired.
  bool provokes(const Statement& statement, SteeredNode& copy) const;

  const SteeredNode& node(NodeId id) const { return *nodes_[id.value]; }
  const std::vector<Message>& messages() const { return messages_; }
  const std::vector<Action>& actions() const { return actions_; }
  /// Up to the violation. They are kept only with Setting::keeps_story.
  const std::vector<std::shared_ptr<const NodeEvent>>& events() const { return events_; }
  /// Set if the latest action delivered a lie, other than a vote, that made a correct node write.
  std::optional<StatementType> believed_lie() const { return believed_lie_; }
  const ProgramState& state() const { return monitor_.state(); }
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  void perform_at(NodeId id, const Action& action);
  void take_effects(NodeId id, Effects& effects);
  void keep_firings(NodeId id, const Effects& effects);
  void check(NodeId id, const Effects& effects);
  void check_executed_calls(NodeId id);
  void sign(Certificate& certificate);
  Deliver delivery_of(const Statement& statement) const;

  Context& context_;
  std::vector<std::shared_ptr<SteeredNode>> nodes_;
  std::vector<Message> messages_;
  std::vector<Action> actions_;
  std::vector<std::shared_ptr<const NodeEvent>> events_;
  PropertyMonitor monitor_;
  std::vector<std::pair<NodeId, SharedBytes>> executed_;  ///< Who executed each call first.
  std::optional<StatementType> believed_lie_;
  std::optional<Violation> violation_;
};

}  // namespace parley::steering
