// SPDX-License-Identifier: Apache-2.0
//
// Replication by all members of an epoch: methods enter at the head, the first in
// order, and are committed when every member has them. In a chain each member
// feeds the next, in a star the head feeds all. A configuration master outside
// decides the epochs; whoever misses a member proposes the next one without it.
//
//   Vertical Paxos I with write quorums of all and read quorums of one: any member
//   of the epochs since the last completed one has all that can be committed, so
//   the head of a new epoch goes on with its own log. Its first entry, the barrier,
//   commits what it inherited.
//
// Assumes crash faults and a log that remembers what it said it did. No clock is
// trusted: a read asks every member whether the epoch is still theirs.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/api/configuration.h"
#include "core/api/machine.h"
#include "core/api/managed_object.h"
#include "core/api/node_delays.h"
#include "core/api/replica_status.h"
#include "plugins/backend/chain/facts.h"
#include "plugins/backend/chain/messages.h"
#include "plugins/backend/chain/mutation.h"
#include "plugins/backend/chain/options.h"
#include "plugins/kit/backend/branches.h"
#include "plugins/kit/backend/log_replica.h"
#include "plugins/kit/backend/master_client.h"
#include "plugins/kit/backend/pending_calls.h"

namespace parley::chain {

inline constexpr TimerId timer_heartbeat{1};  ///< The head's.
inline constexpr TimerId timer_watch{2};      ///< Everybody else's.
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
/// Heartbeats after which the head asks the master whether anybody else proposed an epoch.
inline constexpr std::uint32_t beats_per_look = 64;

class Chain final : public Machine,
                    public ReplicaReporter,
                    public CheckpointBackend,
                    public ObservableBackend,
                    public DirectBackend {
 public:
  /// `initial` outlives the machine.
  Chain(const Object& initial, const Options& options);

  void step(const Input& input, Effects& effects) override;
  /// The order of members decides who does what, so members are not
  /// interchangeable under a renaming.
  void encode(StateWriter& out) const override;
  const Object* committed_state() const override { return &replica_.state(); }
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Chain>(*this); }
  ReplicaStatus replica_status() const override;
  bool takes_calls() const override;
  void step_call(DirectCall call, Effects& effects) override;

 private:
  /// A call that waits, and whether timer_calls saw it before.
  using Push = PendingPush;
  using Read = PendingRead;
  /// A node that this one sends its log to.
  struct Feed {
    Index match = 0;       ///< The logs agree up to here.
    Index stable = 0;      ///< All that it feeds in turn have it up to here.
    Index next = 0;        ///< The first entry not sent to it yet.
    bool probing = true;   ///< Where the logs agree is being searched for, a message at a time.
    bool answered = true;  ///< Since the last chance to send again.
    Index commit_told = 0;
    std::optional<ImageTransfer> transfer{};
    bool had_image = false;
  };
  /// A node that the head hears of.
  struct Listener {
    std::uint64_t round = 0;   ///< The latest that it confirmed.
    std::uint32_t silent = 0;  ///< Heartbeats since it was heard of.
  };
  struct Head {
    Index first = 0;                            ///< Of its own epoch.
    std::map<PrincipalId, Listener> members{};  ///< The others.
    std::map<PrincipalId, Listener> joiners{};  ///< No members yet; being caught up.
    std::uint64_t round = 0;                    ///< Of heartbeats, the latest begun.
    std::uint64_t confirmed = 0;
    std::uint32_t beats = 0;    ///< Since the master was asked for news.
    bool closed = false;        ///< It has restarted in an early epoch, and appends nothing.
    std::deque<Push> pushes{};  ///< Ascending indices.
    std::deque<Read> reads{};   ///< Neither indices nor rounds fall.
  };
  // Dispatch and start (chain.cc).
  void on_start(const Start& start, Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  void malformed(PrincipalId issuer, StatementType type, Effects& effects) const;
  void late(PrincipalId issuer, StatementType type, Effects& effects) const;
  bool current(PrincipalId issuer, Time epoch, Effects& effects);

  // What is durable, beside the log and the state (chain.cc).
  const ReplicatedLog& log() const { return replica_.log(); }
  Index commit() const { return replica_.commit(); }
  void commit_to(Index index, Effects& effects);

  // Who is who in the epoch (roles.cc).
  Time epoch() const { return facts_.epoch.membership.epoch.value; }
  const Membership& membership() const { return facts_.epoch.membership; }
  PrincipalId head_id() const { return membership().order.front(); }
  bool is_member() const { return membership().members.contains(self_); }
  bool links_members() const { return options_.shape == Shape::Chain; }
  /// Whether members conclude from their place in the chain that an entry is committed.
  bool infers_commit() const { return links_members() && !facts_.epoch.early; }
  PrincipalId upstream() const;
  std::optional<PrincipalId> successor() const;
  void begin_feeds();
  Index stable() const;

  // Epochs (epochs.cc).
  void ask_master(ConfigurationCall call, Effects& effects);
  void look_for_epoch(Effects& effects);
  bool propose(std::vector<PrincipalId> order, Effects& effects);
  void propose_without(const PrincipalSet& suspects, Effects& effects);
  void on_answered(const Answered& answered, Effects& effects);
  void adopt(EpochFacts facts, Effects& effects);
  void take_over(Effects& effects);
  void note_promise(Effects& effects) const;
  void give_up_calls(bool still_head, Effects& effects);
  void announce_members(Effects& effects) const;
  void on_hello(PrincipalId issuer, Hello message, Effects& effects);

  // Failure detection (suspicion.cc).
  void watch(Effects& effects);
  void on_watch_timer(Effects& effects);
  void on_delay(PrincipalId node, ByteView record, Effects& effects);
  void suspect(Effects& effects);
  void act_on_suspicion(Effects& effects);
  bool is_silent(PrincipalId node, const Listener& listener) const;
  PrincipalSet silent_members() const;
  bool is_isolated() const;
  void count_silence(Effects& effects);

  // The head (head.cc).
  void on_heartbeat_timer(Effects& effects);
  void begin_round(Effects& effects);
  void send_heartbeats(Effects& effects);
  void on_heartbeat_answer(PrincipalId issuer, HeartbeatAnswer message, Effects& effects);
  void confirm_rounds(Effects& effects);
  bool may_join(PrincipalId joiner, const Listener& listener) const;
  bool is_exhausted() const { return log().tip().version > version_max || head_->closed; }
  void improve_epoch(Effects& effects);
  Index append_own(EntryKind kind, const std::vector<SharedBytes>& methods, Effects& effects);

  // Sending the log on (feeds.cc).
  void serve(PrincipalId to, Feed& feed, Effects& effects);
  void serve_all(Effects& effects);
  void send_entries(PrincipalId to, Feed& feed, Index last, Effects& effects);
  Send entries_to(PrincipalId to, const Entries& message) const;
  void probe_feeds(Effects& effects);
  void on_mismatch(PrincipalId issuer, Feed& feed, Index hint, Effects& effects);
  void on_received(PrincipalId issuer, Received message, Effects& effects);
  void advance(Index stable_before, Effects& effects);

  // Receiving it (follower.cc).
  void on_early_entries(PrincipalId issuer, Entries message, Effects& effects);
  void on_entries(PrincipalId issuer, Entries message, Effects& effects);
  bool take_entries(PrincipalId issuer, Entries& message, Effects& effects);
  void on_heartbeat(PrincipalId issuer, Heartbeat message, Effects& effects);
  void note_place(Time voted, Effects& effects) const;

  // Writes and votes (durability.cc).
  void begin_early();
  void write_log(Time voted, Effects& effects);
  Index held() const;
  void on_durable(Effects& effects);
  void await_writes(Effects& effects);
  void note_recovered_vote(Effects& effects);

  // Images on their way (transfer.cc).
  void begin_transfer(PrincipalId to, Feed& feed, Effects& effects);
  auto parts_to(PrincipalId to, Effects& effects) const;
  void tick_transfers(Effects& effects);
  void on_took_part(PrincipalId issuer, TookPart message, Effects& effects);
  void on_send_part(PrincipalId issuer, SendPart message, Effects& effects);
  void take_part(PrincipalId issuer, const SendPart& message, Effects& effects);

  // Calls (calls.cc).
  void on_submit(const Submit& submit, Effects& effects);
  void on_pull(const Submit& submit, Effects& effects);
  void on_push(const Submit& submit, Effects& effects);
  Branch open_branch(Effects& effects);
  void push_methods(RequestId request, Branches::Pushed& pushed, Effects& effects);
  void push_read(RequestId request, const Branches::Pushed& pushed, Effects& effects);
  void answer_reads(Effects& effects);
  void expect_calls(Effects& effects);
  void on_calls_timer(Effects& effects);
  static void reply(RequestId request, const Outcome& outcome, Effects& effects);

  // The state as bytes (state.cc).
  void encode_feeds(StateWriter& out) const;
  void encode_head(StateWriter& out) const;

  Options options_;
  PrincipalId self_{};
  SharedMembership first_;  ///< Those that the deployment named at first, which is epoch 1.
  Facts facts_;
  LogReplica replica_;

  // Volatile.
  Index verified_ = 0;  ///< The log agrees with the head's up to here.
  std::map<PrincipalId, Feed> feeds_;
  std::optional<Head> head_;
  bool head_heard_ = false;  ///< Since the watch timer was set.
  bool suspecting_ = false;  ///< A removal waits for the master's next answer.
  NodeDelays delays_;
  Extension watch_extension_;
  MasterClient master_;
  Branches branches_;
  std::uint64_t branches_opened_ = 0;  ///< In this life.
  bool calls_timer_runs_ = false;
};

/// A message to one node.
template <class Message>
Send message_to(PrincipalId to, const Message& message) {
  return {to, Message::type, encode(message)};
}

}  // namespace parley::chain
