// SPDX-License-Identifier: Apache-2.0
//
// Plays random rounds on an execution. A round delivers the due statements of one record type,
// which is one phase of most protocols, or it makes something else happen: an input, a timeout, a
// late delivery, a lie or a crash. As in Twins (Bano et al., 2021) and ByzzFuzz (Winter et al.,
// 2023), faults apply to whole rounds, so that a few choices leave a quorum half informed.
// After a change to its odds, run `./dev campaign byzantine`, which must still find every mistake.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "apps/lab/steering/forger.h"

namespace parley::steering {

/// An execution, and what the adversary must remember to continue it.
struct Position {
  explicit Position(Context& context);

  Execution execution;
  std::uint64_t rounds = 0;
  NodeSet isolated;  ///< One side of the partition. The clients of an object reach both sides.
  std::vector<std::pair<NodeId, const ProgramInput*>> inputs;  ///< Those that are left.
  std::uint64_t calls = 0;
  /// The timers that have been running since the start or have only restarted themselves.
  std::set<std::pair<NodeId, TimerId>> heartbeats;
  /// The others that restarted themselves when they last fired.
  std::set<std::pair<NodeId, TimerId>> retries;
};

class Adversary {
 public:
  /// Draws how often it delays and lies. Both arguments outlive it.
  Adversary(Context& context, Position& position);

  void play_round();

 private:
  bool one_in(std::uint64_t count) { return count > 0 && prng_.below(count) == 0; }
  NodeId any_of(const NodeSet& nodes);
  NodeSet some_of(const NodeSet& nodes);
  NodeSet reachable(const Statement& statement) const;
  std::vector<std::size_t> due_messages(StatementType type);

  void play_phase(StatementType type);
  void add_lies(const std::vector<std::size_t>& phase);
  void partition();
  /// These return false if there was nothing to do.
  bool cause_event();
  bool give_inputs();
  bool call_object();
  bool fire_timers();
  bool deliver_late();
  bool invent();
  bool restart();

  Context& context_;
  Position& position_;
  Execution& execution_ = position_.execution;
  Prng& prng_ = context_.prng;
  Forger forger_{context_, execution_};
  bool is_calm_ = true;
  std::uint64_t phases_per_delay_ = 0;  ///< For this and the next, 0 means never.
  std::uint64_t statements_per_lie_ = 0;
  bool seconds_votes_ = true;      ///< Byzantine members repeat every vote of a correct node.
  bool hears_both_twins_ = false;  ///< Their statements cross the partition.
  std::vector<std::pair<bool (Adversary::*)(), std::uint64_t>> events_;  ///< With their weights.
  std::uint64_t first_round_ = position_.rounds + 1;
};

}  // namespace parley::steering
