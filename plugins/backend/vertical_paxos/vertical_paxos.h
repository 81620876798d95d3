// SPDX-License-Identifier: Apache-2.0
//
// Vertical Paxos I (Lamport, Malkhi, Zhou 2009): a replicated log in epochs that a
// configuration master decides. Each epoch is one ballot with one leader, the first
// of its order; a write quorum of its members commits. The leader of a new epoch
// first asks a read quorum of every epoch since the last completed one, goes on
// with the greatest log among them, and tells the master when a write quorum of
// its own epoch has all of it.
//
// Assumes crash faults and a log that remembers what it said it did. No clock is
// trusted: a read asks a write quorum whether the epoch is still theirs.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "core/api/machine.h"
#include "core/api/managed_object.h"
#include "core/api/node_delays.h"
#include "core/api/replica_status.h"
#include "plugins/backend/vertical_paxos/messages.h"
#include "plugins/backend/vertical_paxos/mutation.h"
#include "plugins/backend/vertical_paxos/options.h"
#include "plugins/kit/backend/branches.h"
#include "plugins/kit/backend/log_replica.h"
#include "plugins/kit/backend/master_client.h"
#include "plugins/kit/backend/pending_calls.h"

namespace parley::vertical_paxos {

inline constexpr TimerId timer_beat{1};   ///< The leader's.
inline constexpr TimerId timer_watch{2};  ///< Everybody else's.
inline constexpr TimerId timer_calls{3};
inline constexpr TimerId timer_reads{4};

/// Bytes on their way to one node, beyond which it is sent no more entries.
inline constexpr std::uint64_t window_bytes = std::uint64_t{1} << 20;
/// A joiner may become a member once it lacks no more than this of what is committed.
inline constexpr std::uint64_t join_lag_bytes_max = std::uint64_t{256} << 10;
/// Entries that are not committed, beyond which pushes are refused.
inline constexpr std::uint64_t uncommitted_bytes_max = std::uint64_t{64} << 20;
/// An epoch this far in its versions is followed by one of the same members.
inline constexpr std::uint32_t version_max = 0xF000'0000;
/// Heartbeats after which a leader asks the master, though nothing is wrong: somebody
/// else may have proposed an epoch.
inline constexpr std::uint32_t beats_per_look = 64;

class VerticalPaxos final : public Machine,
                            public ReplicaReporter,
                            public CheckpointBackend,
                            public ObservableBackend,
                            public DirectBackend {
 public:
  /// `initial` outlives the machine.
  VerticalPaxos(const Object& initial, const Options& options);

  void step(const Input& input, Effects& effects) override;
  /// The order of members decides who leads, so members are not interchangeable
  /// under a renaming.
  void encode(StateWriter& out) const override;
  const Object* committed_state() const override { return &replica_.state(); }
  std::unique_ptr<Machine> clone() const override { return std::make_unique<VerticalPaxos>(*this); }
  ReplicaStatus replica_status() const override;
  bool takes_calls() const override;
  void step_call(DirectCall call, Effects& effects) override;

 private:
  /// A call that waits, and whether timer_calls saw it before.
  using Push = PendingPush;
  using Read = PendingRead;
  /// What the leader knows of another member, a learner, or a node that is to join.
  struct Peer {
    Index match = 0;      ///< The logs agree up to here.
    Index next = 0;       ///< The first entry not sent to it yet.
    bool probing = true;  ///< A heartbeat must tell first where the logs agree.
    Index commit_told = 0;
    std::uint64_t round = 0;   ///< The latest that it confirmed.
    std::uint32_t silent = 0;  ///< Heartbeats since it was heard of.
    std::optional<ImageTransfer> transfer{};
    bool had_image = false;
  };
  struct Follower {
    /// The image that a new leader fetches from this node.
    std::optional<ImageTransfer> transfer;
  };
  /// The end of the greatest log. It is installed as a whole, together with the image that it
  /// follows, so that this node's log never becomes less than what it promised with.
  struct Suffix {
    Index after = 0;
    Index last = 0;
    Index asked = 0;  ///< The entries after this one were asked for last.
    std::vector<LogEntry> entries{};

    Index have() const { return after + entries.size(); }
  };
  /// Leader of an epoch by the master's word, not yet by its log.
  struct Gathering {
    std::map<PrincipalId, Position> votes{};  ///< Who promised the epoch, and where its log ends.
    std::optional<PrincipalId> source{};      ///< Whose log is being fetched.
    std::optional<Suffix> suffix{};           ///< What has arrived of it.
    std::uint32_t stalled = 0;  ///< Heartbeats since any of it came, or any promise before that.
  };
  struct Leader {
    Index first = 0;  ///< Of its own epoch.
    std::map<PrincipalId, Peer> peers{};
    std::uint64_t round = 0;  ///< Of heartbeats, the latest begun.
    std::uint64_t confirmed = 0;
    std::uint32_t beats = 0;   ///< Since the master was asked.
    bool closed = false;       ///< It has restarted after sending early, and appends nothing.
    std::deque<Read> reads{};  ///< Neither indices nor rounds fall.
  };
  using Role = std::variant<Follower, Gathering, Leader>;

  // Dispatch and start (vertical_paxos.cc).
  void on_start(const Start& start, Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  bool current(PrincipalId issuer, Time epoch, Effects& effects);
  void malformed(PrincipalId issuer, StatementType type, Effects& effects) const;
  void late(PrincipalId issuer, StatementType type, Effects& effects) const;

  // What is durable (vertical_paxos.cc).
  const ReplicatedLog& log() const { return replica_.log(); }
  Index commit() const { return replica_.commit(); }
  void commit_to(Index index, Effects& effects);
  void remember();

  // Who is who (epochs.cc).
  Time epoch() const { return membership().epoch.value; }
  const Membership& membership() const { return history_.latest(); }
  PrincipalId leader_id() const { return membership().order.front(); }
  bool is_member() const { return membership().members.contains(self_); }
  bool follows() const { return std::holds_alternative<Follower>(role_); }
  Leader* leading() { return std::get_if<Leader>(&role_); }
  PrincipalSet members_since(Time epoch) const;
  bool reads_all(const PrincipalSet& present, std::size_t epochs_count) const;

  // Epochs and the master (epochs.cc).
  void ask_master(ConfigurationCall call, Effects& effects);
  void look_for_epoch(Effects& effects);
  void propose(const PrincipalSet& suspects, std::vector<PrincipalId> order, Effects& effects);
  void on_answered(const Answered& answered, Effects& effects);
  void learn(History history, Effects& effects);
  void adopt(History history, Effects& effects);
  void note_promise(Effects& effects) const;
  void give_up_reads(Effects& effects);
  void give_up_pushes(Effects& effects);
  void announce_members(Effects& effects) const;
  void on_epochs(PrincipalId issuer, Epochs message, Effects& effects);
  void on_hello(PrincipalId issuer, Hello message, Effects& effects);

  // Failure detection (suspicion.cc).
  void watch(Effects& effects);
  void on_watch_timer(Effects& effects);
  void on_delay(PrincipalId node, ByteView record, Effects& effects);
  void suspect(Effects& effects);
  void act_on_suspicion(Effects& effects);
  bool is_silent(PrincipalId node, const Peer& peer) const;
  PrincipalSet silent_members() const;
  bool is_isolated() const;
  void count_silence(Effects& effects);

  // Becoming the leader (gathering.cc).
  void begin_gathering(Effects& effects);
  void ask_promises(const Gathering& gathering, Effects& effects) const;
  void on_promise(PrincipalId issuer, Promise message, Effects& effects);
  void try_to_lead(Effects& effects);
  void on_gathering_beat(Effects& effects);
  void take_over(const Gathering& gathering, Effects& effects);
  Leader& lead(Index first, Effects& effects);

  // Leading (leader.cc).
  Index append_own(EntryKind kind, const std::vector<SharedBytes>& methods, Effects& effects);
  void on_beat_timer(Effects& effects);
  void begin_round(Effects& effects);
  void heartbeats(Effects& effects);
  void heartbeat(PrincipalId to, Peer& peer, Effects& effects);
  void serve(PrincipalId to, Peer& peer, Effects& effects);
  void serve_all(Effects& effects);
  void send_entries(PrincipalId to, Peer& peer, Effects& effects);
  Index end_of_message(Index previous, Index last) const;
  void on_mismatch(PrincipalId issuer, Peer& peer, Effects& effects);
  void on_accepted(PrincipalId issuer, Accepted message, Effects& effects);
  void confirm_rounds(Effects& effects);
  void advance_commit(Effects& effects);
  bool may_join(PrincipalId joiner, const Peer& peer) const;
  bool is_exhausted() const {
    return log().tip().version > version_max || std::get<Leader>(role_).closed;
  }
  void improve_epoch(const PrincipalSet& silent, Effects& effects);
  template <class Value>
  Value held_by_write_quorum(Value own, Value Peer::*field) const;

  // Following (follower.cc).
  void on_accept(PrincipalId issuer, Accept message, Effects& effects);
  bool take_entries(PrincipalId issuer, Index previous, std::vector<LogEntry>& entries,
                    Effects& effects);
  void note_place(Time voted, Effects& effects) const;

  // Writes and votes (durability.cc).
  void begin_early();
  bool wants_early() const;
  void write_log(Effects& effects);
  Index held() const;
  void on_durable(Effects& effects);
  void await_writes(Effects& effects);
  void note_recovered_vote(Effects& effects);

  // Images on their way (transfer.cc).
  auto parts_to(PrincipalId to, Effects& effects) const;
  void send_parts(PrincipalId to, std::optional<ImageTransfer>& transfer, Effects& effects);
  void tick_transfer(PrincipalId to, std::optional<ImageTransfer>& transfer, Effects& effects);
  void on_took_part(PrincipalId issuer, TookPart message, Effects& effects);
  void on_send_part(PrincipalId issuer, SendPart message, Effects& effects);
  bool take_part(PrincipalId issuer, const ImagePart& part, Effects& effects);

  // A new leader fetches the greatest log (fetch.cc).
  void ask_suffix(Gathering& gathering, Index have, Effects& effects) const;
  void on_fetch_beat(Gathering& gathering, Effects& effects);
  void on_fetch(PrincipalId issuer, Fetch message, Effects& effects);
  void on_fetched(PrincipalId issuer, Fetched message, Effects& effects);
  void on_fetched_part(PrincipalId issuer, const ImagePart& part, Effects& effects);
  void install_suffix(Gathering& gathering, Effects& effects);

  // Calls (calls.cc).
  void on_submit(const Submit& submit, Effects& effects);
  void on_pull(const Submit& submit, Effects& effects);
  void on_push(const Submit& submit, Effects& effects);
  Branch open_branch(Leader& leader, Effects& effects);
  void push_methods(RequestId request, Branches::Pushed& pushed, Effects& effects);
  void push_read(Leader& leader, RequestId request, const Branches::Pushed& pushed,
                 Effects& effects);
  void answer_reads(Leader& leader, Effects& effects);
  void expect_calls(Effects& effects);
  void on_calls_timer(Effects& effects);
  static void reply(RequestId request, const Outcome& outcome, Effects& effects);

  // The state as bytes (state.cc).
  void encode_calls(StateWriter& out) const;
  static void encode_role(StateWriter& out, const Gathering& role);
  static void encode_role(StateWriter& out, const Leader& role);

  Options options_;
  PrincipalId self_{};
  SharedMembership first_;  ///< Those that the deployment named at first, the first epoch.

  // Durable.
  History history_;
  std::uint64_t life_ = 0;  ///< Of those that opened branches.
  bool early_ = false;  ///< As leader, it may have sent entries of this epoch before their sync.
  LogReplica replica_;

  // Volatile.
  Role role_;
  bool leader_heard_ = false;  ///< Since the watch timer was set.
  Index verified_ = 0;         ///< The log agrees with the leader's up to here.
  MasterClient master_;
  std::deque<Push> pushes_{};  ///< Ascending indices.
  bool suspecting_ = false;    ///< A removal waits for the master's next answer.
  NodeDelays delays_;
  Extension watch_extension_;
  Branches branches_;
  std::uint64_t branches_opened_ = 0;  ///< In this life.
  bool calls_timer_runs_ = false;
};

/// A message to one node.
template <class Message>
Send message_to(PrincipalId to, const Message& message) {
  return {to, Message::type, encode(message)};
}

}  // namespace parley::vertical_paxos
