// SPDX-License-Identifier: Apache-2.0
//
// Agrees on the sequence of revisions. The voters of each version choose the next one by
// single-decree Paxos, and a node that lags skips to the latest. The registry is not an object,
// because it must work before any instance is added, and while one is damaged.
//
// Each phase needs a majority, and waits a while for all live voters. That covers many losses that
// no node has noticed. A voter that knows of its loss abstains (abstention.h).
#pragma once

#include <utility>

#include "apps/control/revision/electorate.h"

namespace parley::revision {

class Registry {
 public:
  using Outbox = std::vector<std::pair<PrincipalId, RegistryMessage>>;
  struct Output {
    std::optional<RegistryState> state{};  ///< Must be durable before the messages are sent.
    Outbox messages{};                     ///< Some are for this node.
  };

  /// A phase that has a majority waits for so many retries. A voter may be able to send, but not to
  /// receive.
  static constexpr unsigned patient_retries = 30;

  explicit Registry(RegistryState stored);

  const SharedRevision& decided() const { return decided_; }
  std::uint64_t version() const { return decided_->version; }
  const RegistryState& state() const { return state_; }

  /// Begins a new ballot for the next version. Another value may be chosen.
  void propose(Bytes value, std::uint64_t nonce, const Electorate& electorate);
  /// Repeats the messages of the ballot that are still unanswered. The ballot ends if the voters
  /// have changed, which happens only before the first decision.
  void retry(const Electorate& electorate);
  /// False once a version is decided, or a higher ballot is seen.
  bool is_proposing() const { return attempt_.has_value(); }
  void abandon() { attempt_.reset(); }
  void on_message(PrincipalId from, const RegistryMessage& message, const Electorate& electorate);
  /// Sends the latest version to a node that lags.
  void inform(PrincipalId node);
  Output take_output();

 private:
  struct Attempt {
    RegistryBallot ballot;
    Bytes value;
    PrincipalSet voters;
    std::uint64_t basis;
    bool is_prepared = false;
    RegistryBallot highest_accepted{};
    PrincipalSet answered{};
    unsigned retries = 0;
  };

  void on_request(PrincipalId from, const RegistryMessage& message);
  void on_answer(PrincipalId from, const RegistryMessage& message, const Electorate& electorate);
  void on_decided(PrincipalId from, const Bytes& value, const Electorate& electorate);
  bool has_majority(const Electorate& electorate) const;
  bool has_quorum(const Electorate& electorate) const;
  bool learn(Bytes value);

  RegistryState state_;
  SharedRevision decided_ = revision_zero();
  std::optional<Attempt> attempt_;
  std::uint64_t highest_round_ = 0;
  std::map<PrincipalId, Bytes> claims_;  ///< The decisions that untrusted nodes have announced.
  bool is_dirty_ = false;
  Outbox outbox_;
};

}  // namespace parley::revision
