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

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "core/api/checkpoint.h"
#include "core/api/machine.h"
#include "core/api/managed_object.h"
#include "core/api/object.h"
#include "core/api/preparing_object.h"
#include "core/base/duration.h"
#include "plugins/backend/caspaxos/batcher.h"
#include "plugins/backend/caspaxos/records.h"
#include "plugins/backend/caspaxos/tasks.h"

namespace parley::caspaxos {

/// Pulls of one partition that wait on one member; more are answered Preempted.
inline constexpr std::size_t waiting_max = 1'024;
/// So many branches are made durable at a time.
inline constexpr Branch branches_per_record = 4'096;
/// What a register counts against the quota besides its name and its value.
inline constexpr std::uint64_t register_charge = 256;

struct Options {
  Duration call_timeout{};
  bool one_round_trip = true;
  /// The log becomes a snapshot after so many bytes, or the registers' if they are more.
  std::uint64_t snapshot_after = std::uint64_t{4} << 20;
};

class CasPaxos final : public Machine,
                       public ObservableBackend,
                       public CheckpointBackend,
                       public PartitionedBackend {
 public:
  /// `initial` outlives the machine.
  CasPaxos(const Object& initial, const Options& options) : initial_(initial), options_(options) {}

  void step(const Input& input, Effects& effects) override;
  /// Ballots carry the rank of their proposer, so members that propose are not
  /// interchangeable under a renaming; those that only accept are.
  void encode(StateWriter& out) const override;
  std::uint64_t partitions_bytes() const override {
    return upkeep_.is_upgraded ? voted_bytes_
                               : registers_bytes_ + register_charge * registers_.size();
  }
  std::unique_ptr<Machine> clone() const override { return std::make_unique<CasPaxos>(*this); }

  void use_rules(std::shared_ptr<const PartitionRules> rules) override {
    rules_ = std::move(rules);
  }
  std::optional<SharedBytes> local_state(std::string_view partition) const override;
  std::optional<PartitionStates> stored_states(const Recovered& log) const override;
  std::optional<std::uint64_t> charge_for(std::size_t name_size,
                                          std::size_t state_size) const override;

  std::size_t registers_count() const { return registers_.size(); }
  /// Partitions on which this member has a call under way.
  std::size_t proposers_count() const { return proposers_.size(); }

 private:
  enum class Origin : std::uint8_t { Voted, CommittedCopy, Copy };
  struct Register {
    Ballot promised = 0;
    std::optional<Vote> accepted{};
    Origin origin = Origin::Voted;  ///< Of `accepted`.
    // What follows is forgotten in a crash.
    Ballot seen = 0;            ///< The latest promise that a refusal told of.
    Ballot committed = 0;       ///< The latest ballot whose value is known to be committed.
    std::uint64_t decided = 0;  ///< Position of this life's last Decide; 0: none yet.
    /// Who promised `promised` to this member, where the next pull need not ask:
    /// they elect it, `accepted` is the base and committed, nothing is invoked yet.
    PrincipalSet holders{};
    bool announced = false;       ///< That election was noted.
    std::uint64_t review_ms = 0;  ///< Of its entry in reviews_; 0: none.
    std::uint64_t used_ms = 0;
    std::optional<std::uint64_t> vacant_from_ms{};  ///< Of `accepted`, once it was reviewed.
  };
  using Registers = std::map<Partition, Register, std::less<>>;
  using Entry = Registers::value_type;

  struct Caller {
    RequestId request;
    bool with_state;
  };
  /// What a voter said of itself.
  struct Heard {
    Ballot accepted;
    bool decided;
    bool is_copy = false;
  };

  // What this member does on one partition as a proposer. A role names its ballot
  // and its branch: answers to any other are late, calls on any other stale.
  struct Preparing {
    Ballot ballot;
    Branch branch;
    Caller caller;
    std::map<PrincipalId, Heard> voters;
    std::optional<Vote> base;  ///< The latest vote among the voters'.
  };
  struct Open {
    Ballot ballot;
    Branch branch;
    bool with_state;
    std::optional<Vote> base;
    bool committed;  ///< The base is known to be; none is.
  };
  struct Invoked {
    Ballot ballot;
    Branch branch;
    bool with_state;
    std::optional<SharedBytes> proposal;  ///< None: the method changes nothing.
    Ballot committed;                     ///< Of the base, if it is known to be; else 0.
    SharedBytes result;
  };
  struct Accepting {
    Ballot ballot;
    Branch branch;
    std::optional<RequestId> request;  ///< None: the value is written back for nobody.
    std::optional<SharedBytes> proposal;
    Ballot next;  ///< Promised together with the votes; 0: none.
    SharedBytes result;
    PrincipalSet voters;
    PrincipalSet refusers;
  };
  using Role = std::variant<std::monostate, Preparing, Open, Invoked, Accepting>;

  struct Proposer {
    TimerId timer{};
    bool timed = false;
    Role role{};
    std::deque<Caller> waiting{};
    std::uint64_t opened_ms = 0;
  };

  /// A method after its local application.
  struct Applied {
    Bytes result{};
    std::optional<Bytes> state{};        ///< None: it is unchanged.
    std::optional<Bytes> replacement{};  ///< As Prepared::method.
  };

  void dispatch(const Input& input, Effects& effects);
  void on_start(const Start& start, Effects& effects);
  void on_submit(const Submit& submit, Effects& effects);
  void on_pull(const Submit& submit, Effects& effects);
  bool on_invoke(const Submit& submit, Effects& effects);
  bool on_push(const Submit& submit, Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  void on_batch(const Deliver& deliver, Effects& effects);
  void on_register_statement(const Deliver& deliver, Effects& effects);
  template <class Message>
  void handle(const Deliver& deliver, void (CasPaxos::*handler)(PrincipalId, Message, Effects&),
              Effects& effects);
  void on_timer(TimerId timer, Effects& effects);

  // The acceptor (acceptor.cc).
  void on_prepare(PrincipalId issuer, const Prepare& prepare, Effects& effects);
  void on_accept(PrincipalId issuer, const Accept& accept, Effects& effects);
  void on_confirm(PrincipalId issuer, const Confirm& confirm, Effects& effects);
  void on_committed(PrincipalId issuer, const Committed& committed, Effects& effects);
  void on_learn(PrincipalId issuer, const Learn& learn, Effects& effects);
  void promise(Entry& at, Ballot ballot, PrincipalId candidate, Effects& effects);
  void vote(Entry& at, const Vote& vote, Ballot next, PrincipalId candidate, Effects& effects);
  void refuse(PrincipalId issuer, const Entry& at, Ballot ballot, Effects& effects);
  bool learn(Entry& at, const Vote& vote, Effects& effects);
  bool refuse_below_floor(PrincipalId issuer, const Entry& at, Ballot ballot,
                          Effects& effects) const;
  void raise_floor(Ballot floor, Effects& effects);
  Entry& entry(Partition partition);
  void set_vote(Entry& at, std::optional<Vote> vote, Origin origin);
  void raise_promise(Register& reg, Ballot ballot);
  void erase_register(Registers::iterator at, Effects& effects);
  void erase_all_registers(Effects& effects);

  // The proposer: from the call to the election (pull.cc).
  bool begin(Entry& at, Proposer& proposer, Caller caller, Effects& effects);
  void on_promise(PrincipalId issuer, Promise promise, Effects& effects);
  void on_promise_of_copy(PrincipalId issuer, Promise promise, Effects& effects);
  void count_promise(PrincipalId issuer, Promise promise, bool is_copy, Effects& effects);
  void enqueue(const Partition& partition, Caller caller, Effects& effects);
  void abort_proposers(Effects& effects);
  void elect_if_quorum(Entry& at, Proposer& proposer, Effects& effects);
  void open(const Entry& at, Proposer& proposer, Open role, Caller caller, Effects& effects);
  void end_role(Entry& at, Proposer& proposer, Effects& effects);
  void yield_to(Entry& at, Ballot later, Effects& effects);
  void refuse_waiting(Proposer& proposer, OutcomeKind kind, Effects& effects);
  void start_timer(Proposer& proposer, Effects& effects);
  void stop_timer(Proposer& proposer, Effects& effects);
  Proposer& add_proposer(const Partition& partition);
  Branch new_branch(Effects& effects);

  // From the method to its commit (push.cc).
  void invoke(Entry& at, Proposer& proposer, RequestId request, ByteView method, Effects& effects);
  std::optional<Applied> apply_method(const Partition& partition, const std::optional<Value>& base,
                                      ByteView method);
  void propose(Entry& at, Proposer& proposer, const Invoked& invoked,
               std::optional<RequestId> request, Effects& effects);
  void on_accepted(PrincipalId issuer, const Accepted& accepted, Effects& effects);
  void on_confirmed(PrincipalId issuer, const Confirmed& confirmed, Effects& effects);
  void on_refused(PrincipalId issuer, const Refused& refused, Effects& effects);
  void commit_if_quorum(Entry& at, Proposer& proposer, Effects& effects);
  void tell_committed(const Entry& at, const Vote& vote, bool peers_too, Effects& effects) const;

  // The member's own rounds (chores.cc).
  void on_expect_partitions(const Submit& submit, Effects& effects);
  void begin_chore(const Chore& chore, Effects& effects);
  void on_chore_reply(const Reply& answer, Effects& effects);
  void run_chore(RequestId request, Chore& chore, Proposer& proposer, Effects& effects);
  void end_chore(RequestId request, bool succeeded, Effects& effects);

  // Passes over all registers (sweeps.cc).
  void on_read_partitions(const Submit& submit, Effects& effects);
  void begin_page(Sweep sweep, Effects& effects);
  void ask_silent(const Sweep& sweep, Effects& effects) const;
  void on_list(PrincipalId issuer, const List& list, Effects& effects);
  Listing listing_for(const List& list) const;
  void on_listing(PrincipalId issuer, Listing listing, Effects& effects);
  void advance_sweep(Sweep& sweep, Effects& effects);
  bool has_enough_answers(const Sweep& sweep) const;
  ListedVotes latest_votes(Sweep& sweep) const;
  bool hold_committed(const Partition& partition, const ListedVote& vote, Effects& effects);
  void end_page(std::uint64_t id, Effects& effects);
  void abandon_sweep(std::uint64_t id, Effects& effects);
  bool sweeps_for(Sweep::Purpose purpose) const;
  void keep_tasks_timer(Effects& effects);
  void on_tasks_timer(Effects& effects);
  void abort_tasks(Effects& effects);

  // Membership changes (eras.cc).
  void on_reconfigure(const Submit& submit, Effects& effects);
  void advance_change(Effects& effects);
  void rewrite_registers(Effects& effects);
  void on_rewritten(Era era, Effects& effects);
  void end_change(OutcomeKind kind, Effects& effects);
  void gossip(const PrincipalSet& recipients, Effects& effects) const;
  void on_gossip(PrincipalId issuer, const Gossip& message, Effects& effects);
  bool shares_era(PrincipalId issuer, Era era, Effects& effects) const;
  void adopt_view(const View& view, Effects& effects);
  bool set_view(const View& view, Effects& effects);
  void announce_view(Effects& effects) const;
  std::optional<View> later_view_in(const std::optional<Vote>& vote) const;

  // After a loss of data (recovery.cc).
  void on_recovery_request(const Submit& submit, Effects& effects);
  void probe_for_recovery(Effects& effects);
  void ping_earlier_release(Effects& effects);
  void describe_for_recovery(Listing& listing) const;
  bool may_recover_from(Sweep& sweep, Effects& effects) const;
  void on_recovery_probed(const Sweep& sweep, Effects& effects);
  void copy_votes(const ListedVotes& votes);
  void finish_recovery(Effects& effects);

  // Periodic work, and the removal of registers (removal.cc).
  void on_upkeep(const Submit& submit, Effects& effects);
  void keep_branches_open(Effects& effects);
  void schedule_review(Entry& at);
  void review_registers(std::uint64_t elapsed_ms, Effects& effects);
  std::size_t review(Registers::iterator at, Retire& retire, Effects& effects);
  void store_residue(const Residue& residue, Effects& effects);
  bool is_idle(const Entry& at, std::uint64_t for_ms) const;
  void on_retire(PrincipalId issuer, const Retire& retire, Effects& effects);
  void on_retired(PrincipalId issuer, const Retired& retired, Effects& effects);
  void on_remove(PrincipalId issuer, const Remove& remove, Effects& effects);
  void erase_tombstones(const Ballots& tombstones, Effects& effects);

  // The log (durability.cc).
  void persist(const Record& record, Effects& effects);
  void persist_vote(const Entry& at, Effects& effects);
  void compact_if_due(Effects& effects);
  void compact(Effects& effects);
  void on_checkpoint(RequestId request, Effects& effects);
  bool recover(const Recovered& recovered);
  void apply(Record record);

  void encode_upkeep(StateWriter& out) const;
  void encode_tasks(StateWriter& out) const;
  static void encode_proposer(StateWriter& out, const Proposer& proposer);
  static void encode_voters_heard(StateWriter& out, const Preparing& role);

  Proposer* proposer_at(std::string_view partition);
  Proposer* proposer_of(Branch branch);
  std::size_t members() const { return view_.membership->order.size(); }
  PrincipalSet peers() const;
  bool votes() const { return rank_ && !recovery_; }
  bool owns(PrincipalId issuer, Ballot ballot) const {
    return view_.membership->order[ballot % members()] == issuer;
  }

  const Object& initial_;
  Options options_;
  std::shared_ptr<const PartitionRules> rules_;  ///< Null: no tombstone is removed.
  View view_;
  PrincipalId self_{};
  std::optional<std::uint64_t> rank_;  ///< None: not a member.

  Registers registers_;
  std::uint64_t registers_bytes_ = 0;  ///< Of partitions and values.
  std::uint64_t voted_bytes_ = 0;      ///< What the registers with a value are charged.
  std::uint64_t digest_ = 0;           ///< Of the partitions and ballots of all votes.
  Floors floors_;
  Ballot highest_ = 0;  ///< Of all promises and floors.
  Ballot recent_ = 0;   ///< New ballots exceed it, so that they pass the floors of the peers.
  LogIndex last_index_{};
  std::uint64_t log_bytes_ = 0;  ///< Appended since the last snapshot.
  Branch next_branch_ = 1;
  Branch branch_limit_ = 1;  ///< Later lives begin here.

  std::map<Partition, Proposer, std::less<>> proposers_;
  // Found in proposers_ as well; kept for the way back.
  std::map<Branch, Partition> branches_;
  std::map<TimerId, Partition> timers_;
  PreparationCache preparations_;
  Batcher batcher_;
  Effects unrouted_;  ///< Empty between steps.

  std::map<RequestId, Chore> chores_;
  std::uint64_t chores_begun_ = 0;
  std::map<std::uint64_t, Sweep> sweeps_;  ///< By List::id.
  bool tasks_timer_runs_ = false;
  std::optional<Change> change_;
  std::optional<View> chosen_view_;  ///< Adopted at the end of the step.
  std::uint64_t era_began_ms_ = 0;   ///< Or when this incarnation began its upkeep.
  std::optional<Recovery> recovery_;
  std::optional<Removal> removal_;

  Upkeep upkeep_;  ///< The latest one.
  std::uint64_t next_gossip_ms_ = 0;
  std::uint64_t next_catch_up_ms_ = 0;
  std::deque<std::pair<std::uint64_t, Partition>> reviews_;  ///< By Upkeep::steady_ms.
  std::set<std::pair<std::uint64_t, Partition>> expiries_;   ///< By Upkeep::agreed_ms.
};

// Helpers of more than one file.

/// What notes call the partition: 0 is the whole object.
std::uint64_t tree_of(std::string_view partition);
Position position_of(const std::optional<Vote>& base);
void reply(RequestId request, const Outcome& outcome, Effects& effects);
/// Precondition: `value` is an encoded Value.
SharedBytes state_in(ByteView value);

template <class Message>
void send_to_each(const PrincipalSet& recipients, const Message& message, Effects& effects) {
  const SharedBytes record = parley::encode(message);
  recipients.for_each([&](PrincipalId to) {
    effects.emplace_back(Send{to, Message::type, record});
  });
}

inline PublicationId publication_of(Branch branch) {
  return PublicationId{branch};
}

}  // namespace parley::caspaxos
