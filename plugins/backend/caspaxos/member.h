// SPDX-License-Identifier: Apache-2.0
//
// One node's registers: their acceptor, their proposer and their log, under the present View.
// A Member begins no round by itself. Callers and Chores do that.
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
#include "plugins/backend/caspaxos/records.h"
#include "plugins/backend/caspaxos/review_queue.h"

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

class Member {
 public:
  struct Caller {
    RequestId request;
    bool with_state;
  };

  /// `initial` outlives the member.
  Member(const Object& initial, const Options& options) : initial_(initial), options_(options) {}

  void use_rules(std::shared_ptr<const PartitionRules> rules) { rules_ = std::move(rules); }
  void on_start(const Start& start, Effects& effects);
  /// Precondition: the statement is about one register, and its issuer is a member in this era.
  void on_statement(const Deliver& deliver, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  void set_upkeep(const Upkeep& upkeep);

  // Rounds.
  void enqueue(const Partition& partition, Caller caller, Effects& effects);
  bool on_invoke(const Submit& submit, Effects& effects);
  bool on_push(const Submit& submit, Effects& effects);
  bool is_open(Branch branch) const { return branches_.contains(branch); }
  bool is_proposing(std::string_view partition) const { return proposers_.contains(partition); }
  /// Whether a pull of the partition would begin with phase 1. Counts as a use of the register.
  bool needs_preparing(const Partition& partition);
  void keep_branches_open(Effects& effects);
  void abort_proposers(Effects& effects);
  Branch new_branch(Effects& effects);

  // Steps on the open branch of a partition.
  std::optional<Vote> base_of(const Partition& partition) const;
  void invoke_on(const Partition& partition, RequestId request, ByteView method, Effects& effects);
  void push_invoked(const Partition& partition, RequestId request, Effects& effects);
  /// Without a value, this confirms like a read that the register has none.
  void push_value(const Partition& partition, RequestId request,
                  const std::optional<SharedBytes>& value, Effects& effects);
  void close_branch(const Partition& partition, Effects& effects);

  // Changes of registers outside a round.
  bool hold_committed(const Partition& partition, const ListedVote& vote, Effects& effects);
  void copy_votes(const ListedVotes& votes);
  void remove_tombstones(const Ballots& tombstones, Effects& effects);
  void erase_register(Registers::iterator at, Effects& effects);
  void erase_all_registers(Effects& effects);
  void raise_floor(Ballot floor, Effects& effects);
  void store_residue(const Residue& residue, Effects& effects);
  /// Takes over what a peer keeps of removed registers, without persisting it.
  void inherit_removals(Ballot removed, const Residue& residue);
  void mark_rewritten(Effects& effects);

  // Views.
  std::optional<View> later_view_in(const std::optional<Vote>& vote) const;
  /// The next view, once after this member has learned that it was committed.
  std::optional<View> take_chosen_view() { return std::exchange(chosen_view_, std::nullopt); }
  void adopt_view(const View& view, Effects& effects);
  void gossip(const PrincipalSet& recipients, Effects& effects) const;
  bool shares_era(PrincipalId issuer, Era era, Effects& effects) const;

  // The store.
  /// Stops voting and compacting, and leaves out so many records of branches.
  void abstain(std::uint64_t skipped_records);
  void resume() { abstains_ = false; }
  void write_snapshot(Effects& effects);
  void compact_if_due(Effects& effects);
  void on_checkpoint(RequestId request, Effects& effects);
  std::optional<PartitionStates> stored_states(const Recovered& log) const;

  PrincipalId self() const { return self_; }
  const View& view() const { return view_; }
  std::optional<std::uint64_t> rank() const { return rank_; }
  std::size_t members() const { return view_.membership->order.size(); }
  PrincipalSet peers() const;
  bool votes() const { return rank_ && !abstains_; }
  bool owns(PrincipalId issuer, Ballot ballot) const {
    return view_.membership->order[ballot % members()] == issuer;
  }
  const Options& options() const { return options_; }
  const PartitionRules* rules() const { return rules_.get(); }
  const Upkeep& upkeep() const { return upkeep_; }
  const Floors& floors() const { return floors_; }
  Ballot highest() const { return highest_; }
  std::uint64_t digest() const { return digest_; }
  const Registers& registers() const { return registers_; }
  /// Only the fields for reviews may be changed through this.
  Registers& reviewed_registers() { return registers_; }
  ReviewQueue& reviews() { return reviews_; }
  std::size_t proposers_count() const { return proposers_.size(); }
  std::optional<SharedBytes> local_state(std::string_view partition) const;
  std::uint64_t partitions_bytes() const {
    return upkeep_.is_upgraded ? voted_bytes_
                               : registers_bytes_ + register_charge * registers_.size();
  }
  void encode(StateWriter& out) const;
  void encode_upkeep(StateWriter& out) const;

 private:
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

  bool set_view(const View& view, Effects& effects);
  void announce_view(Effects& effects) const;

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
  Entry& entry(Partition partition);
  void set_vote(Entry& at, std::optional<Vote> vote, Origin origin);
  void erase_tombstones(const Ballots& tombstones, Effects& effects);
  void raise_promise(Register& reg, Ballot ballot);

  // The proposer: from the call to the election (pull.cc).
  bool begin(Entry& at, Proposer& proposer, Caller caller, Effects& effects);
  void on_promise(PrincipalId issuer, Promise promise, Effects& effects);
  void on_promise_of_copy(PrincipalId issuer, Promise promise, Effects& effects);
  void count_promise(PrincipalId issuer, Promise promise, bool is_copy, Effects& effects);
  void elect_if_quorum(Entry& at, Proposer& proposer, Effects& effects);
  void open(const Entry& at, Proposer& proposer, Open role, Caller caller, Effects& effects);
  void end_role(Entry& at, Proposer& proposer, Effects& effects);
  void yield_to(Entry& at, Ballot later, Effects& effects);
  void refuse_waiting(Proposer& proposer, OutcomeKind kind, Effects& effects);
  Duration transfer_time(const Proposer& proposer) const;
  void start_timer(Proposer& proposer, Effects& effects);
  void stop_timer(Proposer& proposer, Effects& effects);
  Proposer& add_proposer(const Partition& partition);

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

  // The log (durability.cc).
  void persist(const Record& record, Effects& effects);
  void persist_vote(const Entry& at, Effects& effects);
  void compact(Effects& effects);
  bool recover(const Recovered& recovered);
  void apply(Record record);

  static void encode_proposer(StateWriter& out, const Proposer& proposer);
  static void encode_voters_heard(StateWriter& out, const Preparing& role);

  Proposer* proposer_at(std::string_view partition);
  Proposer* proposer_of(Branch branch);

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

  std::optional<View> chosen_view_;
  bool abstains_ = false;
  Upkeep upkeep_;  ///< The latest one.
  ReviewQueue reviews_;
};

// Helpers of more than one file.

/// What notes call the partition: 0 is the whole object.
std::uint64_t tree_of(std::string_view partition);
Position position_of(const std::optional<Vote>& base);
void reply(RequestId request, const Outcome& outcome, Effects& effects);
/// Precondition: `value` is an encoded Value.
SharedBytes state_in(ByteView value);
std::optional<Era> era_in(ByteView record);
Note dropped(const Deliver& deliver);
Note note_of_view(const View& view, Ballot floor);
void write_numbers(StateWriter& out, std::initializer_list<std::uint64_t> numbers);

/// Decodes the statement for the handler, or drops it.
template <class Part, class Message>
void handle(const Deliver& deliver, Part& part,
            void (Part::*handler)(PrincipalId, Message, Effects&), Effects& effects) {
  auto message = decode<std::remove_cvref_t<Message>>(deliver.record);
  if (!message) return effects.push_back(dropped(deliver));
  (part.*handler)(deliver.issuer, std::move(*message), effects);
}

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
