// SPDX-License-Identifier: Apache-2.0
//
// CASPaxos: one register per partition of the object, each agreed on by itself,
// without a log. A register's value is the object's part of that partition; a
// pull is phase 1 at a quorum, a push is phase 2 with the changed value. With
// `one_round_trip` a vote also promises the proposer its next ballot, so that a
// member that changes a register again and again asks only once each time.
//
// Assumes crash faults, and a node that reports any loss of its log. Safe for any
// delay, loss, duplication and reordering; live while a quorum answers and callers
// back off when they are preempted.
#pragma once

#include "plugins/backend/caspaxos/batcher.h"
#include "plugins/backend/caspaxos/eras.h"
#include "plugins/backend/caspaxos/removal.h"

namespace parley::caspaxos {

/// Routes each input to one of its parts. A part calls only parts that are declared before it.
class CasPaxos final : public Machine,
                       public ObservableBackend,
                       public CheckpointBackend,
                       public PartitionedBackend {
 public:
  /// `initial` outlives the machine.
  CasPaxos(const Object& initial, const Options& options) : member_(initial, options) {}
  CasPaxos(const CasPaxos& other);

  void step(const Input& input, Effects& effects) override;
  /// Ballots carry the rank of their proposer, so members that propose are not
  /// interchangeable under a renaming; those that only accept are.
  void encode(StateWriter& out) const override;
  std::uint64_t partitions_bytes() const override { return member_.partitions_bytes(); }
  std::unique_ptr<Machine> clone() const override { return std::make_unique<CasPaxos>(*this); }

  void use_rules(std::shared_ptr<const PartitionRules> rules) override {
    member_.use_rules(std::move(rules));
  }
  std::optional<SharedBytes> local_state(std::string_view partition) const override {
    return member_.local_state(partition);
  }
  std::optional<PartitionStates> stored_states(const Recovered& log) const override {
    return member_.stored_states(log);
  }
  std::optional<std::uint64_t> charge_for(std::size_t name_size,
                                          std::size_t state_size) const override;

  std::size_t registers_count() const { return member_.registers().size(); }
  /// Partitions on which this member has a call under way.
  std::size_t proposers_count() const { return member_.proposers_count(); }

 private:
  void dispatch(const Input& input, Effects& effects);
  void on_submit(const Submit& submit, Effects& effects);
  void on_pull(const Submit& submit, Effects& effects);
  void on_upkeep(const Submit& submit, Effects& effects);
  void on_recovery_request(const Submit& submit, Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  void on_batch(const Deliver& deliver, Effects& effects);
  void on_register_statement(const Deliver& deliver, Effects& effects);
  void on_gossip(PrincipalId issuer, const Gossip& message, Effects& effects);
  void on_list(PrincipalId issuer, const List& list, Effects& effects);
  void on_listing(PrincipalId issuer, Listing listing, Effects& effects);
  void on_chore_reply(const Reply& answer, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  void adopt_view(const View& view, Effects& effects);
  void abort_tasks(Effects& effects);

  Member member_;
  Chores chores_{member_};
  Removal removal_{member_, chores_};
  Recovery recovery_{member_};
  Sweeps sweeps_{member_, chores_, recovery_};
  Eras eras_{member_, chores_, sweeps_};
  Batcher batcher_;
  Effects unrouted_;  ///< Empty between steps.
};

}  // namespace parley::caspaxos
