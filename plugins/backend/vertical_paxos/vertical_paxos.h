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

#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "plugins/backend/vertical_paxos/messages.h"
#include "plugins/backend/vertical_paxos/mutation.h"
#include "plugins/backend/vertical_paxos/options.h"
#include "plugins/kit/backend/epoch_backend.h"

namespace parley::vertical_paxos {

using mastered::beats_per_look;
using mastered::Loss;
using mastered::timer_heartbeat;
using mastered::timer_watch;
using mastered::window_bytes;

class VerticalPaxos final : public mastered::EpochBackend {
 public:
  /// `initial` outlives the machine.
  VerticalPaxos(const Object& initial, const Options& options);

  /// The order of members decides who leads, so members are not interchangeable
  /// under a renaming.
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<VerticalPaxos>(*this); }

 private:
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
    PrincipalSet damaged{};                   ///< The voters that may have lost data,
    PrincipalSet lost{};  ///< and those of them that may have lost more than the last append.
    std::optional<PrincipalId> source{};  ///< Whose log is being fetched.
    std::optional<Suffix> suffix{};       ///< What has arrived of it.
    std::uint32_t stalled = 0;  ///< Heartbeats since any of it came, or any promise before that.
  };
  struct Leader : mastered::Leadership {
    std::map<PrincipalId, Peer> peers{};
  };
  using Role = std::variant<Follower, Gathering, Leader>;

  // Dispatch and start (vertical_paxos.cc).
  void on_start(ByteView kept, Effects& effects) override;
  void on_message(const Deliver& deliver, Effects& effects) override;
  void on_timer(TimerId timer, Effects& effects) override;
  bool current(PrincipalId issuer, Time epoch, Effects& effects);

  // What is durable (vertical_paxos.cc).
  void remember() override;
  std::optional<Index> needed_entries() const override;

  // Who is who (epochs.cc).
  const Membership& membership() const override { return history_.latest(); }
  bool follows() const { return std::holds_alternative<Follower>(role_); }
  Time completed() const override { return history_.completed(); }
  Leader* leadership() override { return std::get_if<Leader>(&role_); }
  const Leader* leadership() const override { return std::get_if<Leader>(&role_); }
  void stand_down(Effects& effects) override;
  PrincipalSet joiners() const;
  bool can_begin_without(const PrincipalSet& suspects) const;
  PrincipalSet members_since(Time epoch) const;
  bool reads_all(const PrincipalSet& present, std::size_t epochs_count) const;

  // Epochs and the master (epochs.cc).
  void propose_if_viable(const PrincipalSet& suspects, std::vector<PrincipalId> order,
                         Effects& effects);
  void send_promise(Effects& effects) const;
  void on_decided(const std::vector<Membership>& decided, Effects& effects) override;
  void learn(History history, Effects& effects);
  void adopt(History history, Effects& effects);
  void on_epochs(PrincipalId issuer, Epochs message, Effects& effects);
  void on_hello(PrincipalId issuer, Hello message, Effects& effects);

  // Failure detection (suspicion.cc).
  void on_watch_timer(Effects& effects);
  void act_on_suspicion(Effects& effects);
  bool is_silent(PrincipalId node, const Peer& peer) const;
  PrincipalSet silent_members() const override;
  bool is_isolated() const override;
  void count_silence(Effects& effects);

  // Becoming the leader (gathering.cc).
  void begin_gathering(Effects& effects);
  void ask_promises(const Gathering& gathering, Effects& effects) const;
  void on_promise(PrincipalId issuer, Promise message, Effects& effects);
  void on_promise_after_loss(PrincipalId issuer, PromiseAfterLoss message, Effects& effects);
  bool covers_losses(const Gathering& gathering, const PrincipalSet& voters) const;
  void try_to_lead(Effects& effects);
  void on_gathering_beat(Effects& effects);
  void take_over(const Gathering& gathering, Effects& effects);
  Leader& lead(Index first, Effects& effects);

  // Leading (leader.cc).
  void on_beat_timer(Effects& effects);
  void replicate(Effects& effects) override;
  std::uint64_t acknowledged_round() const override;
  void begin_round(Effects& effects) override;
  void heartbeats(Effects& effects);
  void heartbeat(PrincipalId to, Peer& peer, Effects& effects);
  void serve(PrincipalId to, Peer& peer, Effects& effects);
  void serve_all(Effects& effects);
  void send_entries(PrincipalId to, Peer& peer, Effects& effects);
  void on_mismatch(PrincipalId issuer, Peer& peer, Effects& effects);
  void on_accepted(PrincipalId issuer, Accepted message, Effects& effects);
  void advance_commit(Effects& effects);
  void add_ready_joiners(std::vector<PrincipalId>& order) const;
  std::size_t copies_needed() const;
  void improve_epoch(const PrincipalSet& silent, Effects& effects);
  template <class Value>
  Value held_by_write_quorum(Value own, Value Peer::*field) const;

  // Following (follower.cc).
  void on_accept(PrincipalId issuer, Accept message, Effects& effects);

  // Writes and votes (durability.cc).
  void begin_early();
  bool writes_in_background() const override { return early_ || follows(); }
  bool wants_early() const;
  void on_durable(Effects& effects);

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

  // The state as bytes (state.cc).
  static void encode_role(StateWriter& out, const Gathering& role);
  static void encode_role(StateWriter& out, const Leader& role);

  WriteQuorum write_quorum_;
  bool write_quorum_known_;

  // Durable.
  History history_;
  bool early_ = false;  ///< As leader, it may have sent entries of this epoch before their sync.

  // Volatile.
  Role role_;
};

/// A file that constructs the machine itself also compiles all inline code of EpochBackend.
std::unique_ptr<Machine> make_machine(const BackendSpec& spec);

}  // namespace parley::vertical_paxos
