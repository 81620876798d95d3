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

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "plugins/backend/chain/facts.h"
#include "plugins/backend/chain/messages.h"
#include "plugins/backend/chain/mutation.h"
#include "plugins/backend/chain/options.h"
#include "plugins/kit/backend/epoch_backend.h"

namespace parley::chain {

using mastered::beats_per_look;
using mastered::Loss;
using mastered::timer_heartbeat;
using mastered::timer_watch;
using mastered::window_bytes;

class Chain final : public mastered::EpochBackend {
 public:
  /// `initial` outlives the machine.
  Chain(const Object& initial, const Options& options);

  void step(const Input& input, Effects& effects) override;
  /// The order of members decides who does what, so members are not
  /// interchangeable under a renaming.
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Chain>(*this); }

 private:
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
  struct Head : mastered::Leadership {
    std::map<PrincipalId, Listener> members{};  ///< The others.
    std::map<PrincipalId, Listener> joiners{};  ///< No members yet; being caught up.
  };
  /// How a member of a chain reaches its neighbours.
  struct Paths {
    PrincipalSet detoured{};     ///< Messages to these travel through the head.
    bool awaits_answer = false;  ///< The successor has owed one since the watch timer last fired.
  };

  // Dispatch and start (chain.cc).
  void on_start(ByteView kept, Effects& effects) override;
  void on_message(const Deliver& deliver, Effects& effects) override;
  void dispatch(const Deliver& deliver, Effects& effects);
  void on_timer(TimerId timer, Effects& effects) override;
  bool current(PrincipalId issuer, Time epoch, Effects& effects);

  // What is durable, beside the log and the state (chain.cc).
  void remember() override;
  std::optional<Index> needed_entries() const override {
    return needed_to_catch_up(feeds_, log().base());
  }

  // Who is who in the epoch (roles.cc).
  const Membership& membership() const override { return facts_.epoch.membership; }
  Time completed() const override { return facts_.epoch.completed; }
  Head* leadership() override { return head_ ? &*head_ : nullptr; }
  const Head* leadership() const override { return head_ ? &*head_ : nullptr; }
  bool links_members() const { return shape_ == Shape::Chain; }
  /// Whether members conclude from their place in the chain that an entry is committed.
  bool infers_commit() const { return links_members() && !facts_.epoch.early; }
  PrincipalId upstream() const;
  std::optional<PrincipalId> successor() const;
  void begin_feeds();
  Index stable() const;

  // Epochs (epochs.cc).
  void propose_order(std::vector<PrincipalId> order, const PrincipalSet& suspects,
                     Effects& effects);
  void propose_as_in_old_trace(const PrincipalSet& suspects, Effects& effects);
  void propose_without(const PrincipalSet& suspects, Effects& effects);
  void on_decided(const std::vector<Membership>& decided, Effects& effects) override;
  void adopt(EpochFacts facts, Effects& effects);
  void lead(Effects& effects);
  void stand_down(Effects& effects) override;
  void take_over(Effects& effects);
  void on_hello(PrincipalId issuer, Hello message, Effects& effects);

  // Which members have every committed entry (holders.cc).
  bool was_sent_all() const;
  bool holds_state() const { return loss() == Loss::None && !abstains() && was_sent_all(); }
  PrincipalSet known_holders() const;
  void ask_log_ends(const PrincipalSet& members, Effects& effects) const;
  void on_ask_log_end(PrincipalId issuer, AskLogEnd message, Effects& effects);
  void on_log_end(PrincipalId issuer, LogEnd message, Effects& effects);
  void check_last_append(const std::vector<Membership>& decided, Effects& effects);

  // Bypassing a cut link between neighbours (detours.cc).
  Send through_head(const Send& send) const;
  void check_path(Effects& effects);
  void note_path(const Deliver& deliver, bool is_detour, Effects& effects);
  void on_detour(PrincipalId issuer, Detour message, Effects& effects);
  void take_detours(std::size_t first, Effects& effects) const;

  // Failure detection (suspicion.cc).
  void on_watch_timer(Effects& effects);
  void act_on_suspicion(Effects& effects);
  bool is_silent(PrincipalId node, const Listener& listener) const;
  PrincipalSet silent_members() const override;
  bool is_isolated() const override;
  void count_silence(Effects& effects);

  // The head (head.cc).
  void on_heartbeat_timer(Effects& effects);
  void replicate(Effects& effects) override;
  std::uint64_t acknowledged_round() const override;
  void begin_round(Effects& effects) override;
  void send_heartbeats(Effects& effects);
  void on_heartbeat_answer(PrincipalId issuer, HeartbeatAnswer message, Effects& effects);
  void add_ready_joiners(std::vector<PrincipalId>& order) const;
  void improve_epoch(Effects& effects);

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
  void on_heartbeat(PrincipalId issuer, Heartbeat message, Effects& effects);

  // Writes and votes (durability.cc).
  void begin_early();
  bool writes_in_background() const override { return facts_.epoch.early; }
  void on_durable(Effects& effects);

  // Images on their way (transfer.cc).
  void begin_transfer(PrincipalId to, Feed& feed, Effects& effects);
  auto parts_to(PrincipalId to, Effects& effects) const;
  void tick_transfers(Effects& effects);
  void on_took_part(PrincipalId issuer, TookPart message, Effects& effects);
  void on_send_part(PrincipalId issuer, SendPart message, Effects& effects);
  void take_part(PrincipalId issuer, const SendPart& message, Effects& effects);

  // The state as bytes (state.cc).
  void encode_feeds(StateWriter& out) const;
  void encode_head(StateWriter& out) const;

  Shape shape_;
  const Notes* own_notes_;
  Facts facts_;

  // Volatile.
  std::map<PrincipalId, Feed> feeds_;
  std::optional<Head> head_;
  /// The last epoch without this node since the completed one. 0: none, or it is not known.
  Time absent_in_ = 0;
  std::map<PrincipalId, LogEnd> log_ends_;  ///< The answers in this epoch.
  Paths paths_;
};

/// A file that constructs the machine itself also compiles all inline code of EpochBackend.
std::unique_ptr<Machine> make_machine(const BackendSpec& spec, Shape shape);

}  // namespace parley::chain
